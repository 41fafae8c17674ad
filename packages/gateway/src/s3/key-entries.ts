/**
 * Storage format of S3 access keys: encrypted objects of a hidden bucket. A key with a limit that 0.1.0 does
 * not know is stored under an internal entry, which such a node neither reads nor lists, so it rejects the
 * key instead of ignoring the limit. A further kind of limit needs another entry prefix for the same reason.
 */
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import type { Buckets, CairnNode, Files, GetOptions, StoredObject } from '@cairn/node'
import type { Access } from './signature-v4.ts'

/** Prefix of the entries of private keys. Nodes of 0.1.0 do not look there. */
const PRIVATE = 'private/'
/** Prefix of the entries of version 2: keys with `noDelete` or `prefix`, and those with foreign ids. */
export const VERSION_2 = '\0key2\0'
const OWN_ID = /^CK[0-9A-F]{18}$/
/** Printable ASCII, without the characters that delimit a signature's credential. */
export const KEY_ID = /^(?!.*[/,=])[!-~]{3,128}$/

export interface AccessKey extends Access {
  id: string
  createdMs: number
  private?: boolean
}

export interface KeyStore {
  files: Files
  buckets: Buckets
  /** Encrypts with the network secret. */
  seal(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** @throws if the bytes were not encrypted in this network */
  open(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  ownerSealers?: CairnNode['ownerSealers'] | undefined
}

export function entryNameOf({ id, noDelete, prefix, private: isPrivate }: AccessKey): string {
  const isVersion1 = OWN_ID.test(id) && !noDelete && prefix === undefined
  return (isVersion1 ? '' : VERSION_2) + (isPrivate ? PRIVATE : '') + id
}

/** Every entry under which a key with this id could be stored. */
export function entryNamesOf(id: string): string[] {
  if (!KEY_ID.test(id)) return []
  const versions = OWN_ID.test(id) ? ['', VERSION_2] : [VERSION_2]
  return versions.flatMap((version) => [version + id, version + PRIVATE + id])
}

export async function entryOf(
  { buckets }: Pick<KeyStore, 'buckets'>,
  entry: string,
  options: GetOptions = {}
): Promise<StoredObject | undefined> {
  try {
    return await buckets.get(KEYS_BUCKET, entry, options)
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined // no key was ever created
    throw error
  }
}

export async function encryptKey({ seal, ownerSealers }: KeyStore, key: AccessKey): Promise<Uint8Array> {
  const json = Buffer.from(JSON.stringify(key))
  if (!key.private) return await seal(json)
  const [owner] = (await ownerSealers?.()) ?? []
  if (owner !== undefined) return await seal(owner.seal(json))
  throw new CairnError('WRONG_SECRET', 'a private S3 key needs an encryption key, and this node has none', {
    hint: 'cairn key phrase'
  })
}

/** Undefined also for another owner's private key. The entry, never the JSON, decides what is private. */
export async function readKey(
  { files, buckets, open, ownerSealers }: KeyStore,
  entry: string,
  options: GetOptions = {}
): Promise<AccessKey | undefined> {
  const object = await entryOf({ buckets }, entry, options)
  if (object === undefined) return undefined
  const parts: Uint8Array[] = []
  for await (const part of files.get(object.cid)) parts.push(Uint8Array.from(part))
  const bytes = await open(Buffer.concat(parts))
  const parse = (json: Uint8Array): AccessKey | undefined => {
    const key = JSON.parse(Buffer.from(json).toString()) as AccessKey
    return entryNameOf(key) === entry ? key : undefined
  }
  if (!entry.replace(VERSION_2, '').startsWith(PRIVATE)) return parse(bytes)
  for (const owner of (await ownerSealers?.()) ?? []) {
    try {
      return parse(owner.unseal(bytes))
    } catch (error) {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
    }
  }
  return undefined
}
