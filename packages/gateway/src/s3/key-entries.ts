/**
 * Storage format of S3 access keys in the credential store. A key with a limit that an earlier Cairn version
 * does not know is stored under an internal entry, which such a node neither reads nor lists, so it rejects
 * the key instead of ignoring the limit. A further kind of limit needs another entry prefix for the same
 * reason.
 */
import { CairnError } from '@cairn/core'
import type { CairnNode, CredentialStore, GetOptions } from '@cairn/node'
import type { Access } from './signature-v4.ts'

/** Prefix of the entries of private keys. */
const PRIVATE = 'private/'
/** Prefix of the entries of version 2: keys with `noDelete` or `prefix`, and those with foreign ids. */
const VERSION_2 = '\0key2\0'
/** Prefix of the entries of version 3: keys that expire. */
const VERSION_3 = '\0key3\0'
/** Prefix of the entries of version 4: keys with `objectsOnly` or `policy`. */
const VERSION_4 = '\0key4\0'
export const ENTRY_PREFIXES = ['', VERSION_2, VERSION_3, VERSION_4]
const OWN_ID = /^CK[0-9A-F]{18}$/
/** Printable ASCII, without the delimiters of a signature, and not like the entry of another key. */
export const KEY_ID = /^(?!private\/)(?!.*[,=])[!-~]{3,128}$/

export interface AccessKey extends Access {
  id: string
  createdMs: number
  private?: boolean
  label?: string
  /** Ms since 1970. Absent if the key does not expire. */
  expiresMs?: number
}

export type OwnerSealers = CairnNode['ownerSealers'] | undefined

export function entryNameOf(key: AccessKey): string {
  return versionOf(key) + (key.private ? PRIVATE : '') + key.id
}

function versionOf({ id, noDelete, prefix, expiresMs, objectsOnly, policy }: AccessKey): string {
  if (objectsOnly || policy !== undefined) return VERSION_4
  if (expiresMs !== undefined) return VERSION_3
  return OWN_ID.test(id) && !noDelete && prefix === undefined ? '' : VERSION_2
}

/** Every entry under which a key with this id could be stored. */
export function entryNamesOf(id: string): string[] {
  if (!KEY_ID.test(id)) return []
  const versions = OWN_ID.test(id) ? ENTRY_PREFIXES : ENTRY_PREFIXES.slice(1)
  return versions.flatMap((version) => [version + id, version + PRIVATE + id])
}

export async function encodeKey(key: AccessKey, ownerSealers: OwnerSealers): Promise<Uint8Array> {
  const json = Buffer.from(JSON.stringify(key))
  if (!key.private) return json
  const [owner] = (await ownerSealers?.()) ?? []
  if (owner !== undefined) return owner.seal(json)
  throw new CairnError('WRONG_SECRET', 'a private S3 key needs an encryption key, and this node has none', {
    hint: 'cairn key phrase'
  })
}

/** Undefined also for another owner's private key. The entry, never the JSON, decides what is private. */
export async function readKey(
  { store, ownerSealers }: { store: CredentialStore; ownerSealers: OwnerSealers },
  entry: string,
  source?: GetOptions
): Promise<AccessKey | undefined> {
  const bytes = await store.read(entry, source)
  if (bytes === undefined) return undefined
  const parse = (json: Uint8Array): AccessKey | undefined => {
    const key = JSON.parse(Buffer.from(json).toString()) as AccessKey
    return entryNameOf(key) === entry ? key : undefined
  }
  if (!ENTRY_PREFIXES.some((version) => entry.startsWith(version + PRIVATE))) return parse(bytes)
  for (const owner of (await ownerSealers?.()) ?? []) {
    try {
      return parse(owner.unseal(bytes))
    } catch (error) {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
    }
  }
  return undefined
}
