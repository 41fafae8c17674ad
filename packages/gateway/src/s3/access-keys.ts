/**
 * S3 access keys, in the credential store. A shared key is encrypted with the network
 * secret and works on every node. A private key is also encrypted with the owner's encryption key: only nodes
 * with that key can read, create or accept it, so only private keys may open encrypted buckets.
 */
import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { CairnError, hasOneOwner, isUnreadable, omitUndefined } from '@cairn/core'
import {
  type Buckets,
  type CairnNode,
  CREDENTIALS_MAX,
  type CredentialStoreOptions,
  type CredentialWrite,
  createCredentialStore,
  type GetOptions,
  isInMajority,
  type NodeClock
} from '@cairn/node'
import { canonicalBucket } from './address.ts'
import { S3Error } from './errors.ts'
import {
  type AccessKey,
  ENTRY_PREFIXES,
  encodeKey,
  entryNameOf,
  entryNamesOf,
  KEY_ID,
  type OwnerSealers,
  readKey
} from './key-entries.ts'
import { keyStatements, limitsOf } from './key-statements.ts'
import { parseNewPolicy } from './new-policy.ts'
import type { Keys } from './signature-v4.ts'

/** Marker that a first key was created, so that no node creates another. */
const INITIALIZED = 'begun'
/** Length limits of an imported secret. MinIO's minimum, and more than any server generates. */
export const KEY_SECRET = /^\P{Cc}{8,256}$/u

export type { AccessKey }

export interface KeyRequest extends Partial<Pick<AccessKey, Limit | 'private' | 'label'>> {
  lifetimeMs?: number
  /** With `secret`, imports an existing key instead of generating one. */
  id?: string
  secret?: string
}

type Limit = 'buckets' | 'readOnly' | 'noDelete' | 'prefix' | 'objectsOnly' | 'policy'

export interface KeyRing extends Keys {
  /**
   * Importing the same key again changes nothing.
   * @throws NOT_FOUND if a named bucket does not exist, BAD_REQUEST for too many keys or a taken id
   */
  add(options?: KeyRequest): Promise<AccessKey>
  /** Makes a shared key private, keeping its id and secret. @throws NOT_FOUND, WRONG_SECRET */
  makePrivate(id: string): Promise<AccessKey>
  /** @throws NOT_FOUND */
  setLabel(id: string, label: string): Promise<AccessKey>
  /** Oldest first. */
  list(): Promise<AccessKey[]>
  /** Returns false if the key does not exist. */
  remove(id: string): Promise<boolean>
  /** Whether a key with this id was ever removed. It may have been imported again since. */
  wasRevoked(id: string): Promise<boolean>
  /** Creates the network's first key, unless there ever was one. Of concurrent callers, one creates it. */
  begin(options?: { private?: boolean }): Promise<void>
}

export interface KeyRingOptions extends CredentialStoreOptions {
  ownerSealers?: OwnerSealers
  /** Ms since 1970. */
  now?: () => number
  /** Without it, `now` is trusted. */
  clock?: Pick<NodeClock, 'check'>
  /** Whether other nodes can read shared keys. */
  hasOtherReaders?: () => boolean
}

export function keyRingOf(node: CairnNode): KeyRing {
  const { files, buckets, seal, unseal, ownerSealers } = node
  return createKeyRing({
    files,
    buckets,
    seal,
    open: unseal,
    ownerSealers,
    clock: node.clock,
    hasOtherReaders: () => hasOneOwner(node.network) && node.peers().length > 1,
    isInMajority: () => isInMajority(node.peers())
  })
}

export function createKeyRing(options: KeyRingOptions): KeyRing {
  const { buckets, ownerSealers, clock, now = Date.now } = options
  const store = createCredentialStore(options)
  const read = (entry: string, source?: GetOptions) => readKey({ store, ownerSealers }, entry, source)

  /** Stores the key, and removes its other entries. */
  const write = async (
    key: AccessKey,
    conditions: Pick<CredentialWrite, 'mustBeAbsent' | 'mustExist'>
  ): Promise<void> => {
    const bytes = await encodeKey(key, ownerSealers)
    const [set, remove] = [[entryNameOf(key), INITIALIZED], entryNamesOf(key.id)]
    await store.write({ bytes, createdMs: key.createdMs, set, remove, ...conditions })
  }
  const list = async (): Promise<AccessKey[]> => {
    const entries = (await Promise.all(ENTRY_PREFIXES.map(store.entries))).flat()
    const keys = await Promise.all(entries.flatMap((entry) => (entry === INITIALIZED ? [] : read(entry))))
    return keys.filter((key) => key !== undefined).sort((a, b) => a.createdMs - b.createdMs)
  }
  const lookUp = async (id: string, source: GetOptions): Promise<AccessKey | undefined> => {
    const keys = await Promise.all(entryNamesOf(id).map((entry) => read(entry, source)))
    const key = keys.find((each) => each !== undefined)
    return key && !key.private && options.hasOtherReaders?.() ? { ...key, exposed: true } : key
  }
  const cache = store.cache(lookUp)
  const unlessExpired = async (key: AccessKey | undefined): Promise<AccessKey | undefined> => {
    if (key?.expiresMs !== undefined) await clock?.check('tell whether the access key has expired')
    return checkExpiry(key, now())
  }
  const update = async (id: string, fields: Pick<AccessKey, 'private' | 'label'>): Promise<AccessKey> => {
    const found = (await list()).find((key) => key.id === id)
    if (found === undefined) throw noSuchKey(id)
    const key = { ...found, ...fields }
    await write(key, { mustExist: [entryNameOf(found)] }).catch((error: unknown) => {
      throw CairnError.is(error, 'PRECONDITION_FAILED') ? noSuchKey(id) : error
    })
    cache.invalidate(id)
    return key
  }
  return {
    list,
    wasRevoked: store.wasRevoked,
    findLastKnown: async (id) => await unlessExpired(await lookUp(id, { known: true })),
    find: async (id) => (KEY_ID.test(id) ? await unlessExpired(await cache.find(id)) : undefined),
    async add(request = {}) {
      if (request.lifetimeMs !== undefined) await clock?.check('create an access key that expires')
      const key = createKey(now(), request)
      await store.create()
      const keys = await list()
      const same = keys.find(
        (other) => isSameKey(other, key) && (request.private ?? !!other.private) === !!other.private
      )
      if (same !== undefined) return same
      if (keys.length >= CREDENTIALS_MAX)
        throw new CairnError('BAD_REQUEST', `the limit of ${CREDENTIALS_MAX} S3 keys is reached`, {
          hint: 'remove an unused key'
        })
      for (const name of key.buckets ?? []) await buckets.page(name, { limit: 1, ignoreLost: true })
      if (request.private ?? (options.hasOtherReaders?.() && (await coversEncrypted(buckets, key))))
        key.private = true
      await write(key, { mustBeAbsent: entryNamesOf(key.id) }).catch((cause: unknown) => {
        if (!CairnError.is(cause, 'PRECONDITION_FAILED')) throw cause
        throw new CairnError(
          'BAD_REQUEST',
          `the S3 key ${key.id} exists with another secret, label or limit`,
          {
            cause,
            hint: 'remove that key first'
          }
        )
      })
      return key
    },
    makePrivate: (id) => update(id, { private: true }),
    setLabel: (id, label) => update(id, { label }),
    remove: (id) => store.remove(entryNamesOf(id)).finally(() => cache.invalidate(id)),
    async begin({ private: isPrivate = false } = {}) {
      await store.create()
      if (await store.has(INITIALIZED)) return
      try {
        const key = { ...createKey(now(), {}), ...(isPrivate ? { private: true } : {}) }
        await write(key, { mustBeAbsent: [INITIALIZED] })
      } catch (error) {
        if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error // another node was faster
      }
    }
  }
}

/** Whether one of the key's buckets is encrypted with a key that this node has. */
async function coversEncrypted(buckets: Buckets, key: AccessKey): Promise<boolean> {
  const grants = keyStatements(key).filter(({ effect }) => effect === 'allow')
  for (const name of key.buckets ?? (await buckets.list()).map((bucket) => bucket.name)) {
    if (!grants.some(({ mayReach }) => mayReach(canonicalBucket(name)))) continue
    try {
      if ((await buckets.encrypted(name)) !== undefined) return true
    } catch (error) {
      // A name that has lost its root must not prevent new keys. A shared key cannot read encrypted data.
      if (!CairnError.is(error, 'WRONG_SECRET') && !isUnreadable(error)) throw error
    }
  }
  return false
}

export function noSuchKey(id: string): CairnError {
  return new CairnError('NOT_FOUND', `there is no S3 key ${id}`, { hint: 'cairn s3 keys ls lists them' })
}

/** @throws S3Error InvalidAccessKeyId */
function checkExpiry(key: AccessKey | undefined, nowMs: number): AccessKey | undefined {
  if (key?.expiresMs === undefined || key.expiresMs > nowMs) return key
  const message = `The access key expired at ${new Date(key.expiresMs).toISOString()}.`
  throw new S3Error('InvalidAccessKeyId', `${message} Create another with \`cairn s3 keys add\`.`, {
    AWSAccessKeyId: key.id
  })
}

/** @throws BAD_REQUEST */
function createKey(createdMs: number, request: KeyRequest): AccessKey {
  const { buckets, readOnly = false, noDelete, prefix, objectsOnly, policy, label, lifetimeMs } = request
  const { id = `CK${randomBytes(9).toString('hex').toUpperCase()}` } = request
  const { secret = randomBytes(20).toString('hex') } = request
  const refuse = (message: string, hint: string) => new CairnError('BAD_REQUEST', message, { hint })
  if ((request.id === undefined) !== (request.secret === undefined))
    throw refuse('an imported key needs both its id and its secret', 'give both, or neither for a new key')
  if (!KEY_ID.test(id))
    throw refuse(
      `${JSON.stringify(id)} is not a valid access key id`,
      'it has 3 to 128 ASCII characters, without spaces, commas, equals signs or a leading private/'
    )
  if (!KEY_SECRET.test(secret))
    throw refuse('the secret is not valid', 'it has 8 to 256 characters on one line')
  if (prefix !== undefined && !/^(?!\/)[^\0*]+$/.test(prefix))
    throw refuse(
      `${JSON.stringify(prefix)} is not a valid prefix`,
      'write the start of the keys, without the bucket, a leading slash or a wildcard: logs/'
    )
  const expiresMs = lifetimeMs === undefined ? undefined : createdMs + lifetimeMs
  const flags = { noDelete: noDelete || undefined, objectsOnly: objectsOnly || undefined }
  const key = {
    id,
    secret,
    createdMs,
    readOnly,
    ...omitUndefined({ buckets, prefix, ...flags, label, expiresMs })
  }
  if (policy === undefined) return key
  if (limitsOf(key).length > 0)
    throw refuse('a key with a policy cannot have other limits', 'write those limits into the policy')
  try {
    parseNewPolicy(policy, undefined)
  } catch (error) {
    throw error instanceof S3Error ? refuse(error.message, 'no key was created; correct the policy') : error
  }
  return { ...key, policy }
}

/** A repeated import does not extend the lifetime. */
function isSameKey(stored: AccessKey, key: AccessKey): boolean {
  const fields = [
    'id',
    'secret',
    'buckets',
    'readOnly',
    'noDelete',
    'prefix',
    'objectsOnly',
    'policy'
  ] as const
  const lifetimeOf = ({ createdMs, expiresMs }: AccessKey) => expiresMs && expiresMs - createdMs
  return (
    fields.every((field) => isDeepStrictEqual(stored[field], key[field])) &&
    lifetimeOf(stored) === lifetimeOf(key) &&
    (key.label ?? stored.label) === stored.label
  )
}
