/**
 * S3 access keys, stored as encrypted objects of a hidden bucket. A shared key is encrypted with the network
 * secret and works on every node. A private key is also encrypted with the owner's encryption key: only nodes
 * with that key can read, create or accept it, so only private keys may open encrypted buckets.
 */
import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { CairnError, createLru, isUnreadable, KEYS_BUCKET, omitUndefined } from '@cairn/core'
import type { Buckets, CairnNode } from '@cairn/node'
import {
  type AccessKey,
  encryptKey,
  entryNameOf,
  entryNamesOf,
  entryOf,
  KEY_ID,
  type KeyStore,
  readKey,
  VERSION_2
} from './key-entries.ts'
import type { Keys } from './signature-v4.ts'

/** The bucket itself is not encrypted, because each key is. */
const UNENCRYPTED = { encrypt: false }
/** Cache age and refresh interval of keys, ms. A removed key stops working within twice this time. */
const CACHE_MS = 5_000
/** After this long without a quorum, ms, a minority rejects all keys: some may have been removed. */
const UNCONFIRMED_MS_MAX = 3_600_000
const CACHED_KEYS_MAX = 1_000
/** Limit on the keys of a network. A guess: one per application and machine. */
const KEYS_MAX = 1_000
/** Marker that a first key was created, so that no node creates another. */
const INITIALIZED = 'begun'
/** Length limits of an imported secret. MinIO's minimum, and more than any server generates. */
const SECRET = /^\P{Cc}{8,256}$/u

export type { AccessKey }

export interface KeyRequest extends Partial<Pick<AccessKey, Limit | 'private'>> {
  /** With `secret`, imports an existing key instead of generating one. */
  id?: string
  secret?: string
}

type Limit = 'buckets' | 'readOnly' | 'noDelete' | 'prefix'

export interface KeyRing extends Keys {
  /**
   * Importing the same key again changes nothing.
   * @throws NOT_FOUND if a named bucket does not exist, BAD_REQUEST for too many keys or a taken id
   */
  add(options?: KeyRequest): Promise<AccessKey>
  /** Makes a shared key private, keeping its id and secret. @throws NOT_FOUND, WRONG_SECRET */
  makePrivate(id: string): Promise<AccessKey>
  /** Oldest first. */
  list(): Promise<AccessKey[]>
  /** Returns false if the key does not exist. */
  remove(id: string): Promise<boolean>
  /** Creates the network's first key, unless there ever was one. Of concurrent callers, one creates it. */
  begin(options?: { private?: boolean }): Promise<void>
}

export interface KeyRingOptions extends KeyStore {
  /** Ms since 1970. */
  now?: () => number
  /** The clock of cache ages, ms. */
  monotonicMs?: () => number
  /** Whether other nodes can read shared keys. */
  hasOtherReaders?: () => boolean
  /** Whether a majority of all nodes is online, so that this node is not the one that is cut off. */
  isInMajority?: () => boolean
}

export function keyRingOf(node: CairnNode): KeyRing {
  const { files, buckets, seal, unseal, ownerSealers } = node
  return createKeyRing({
    ...{ files, buckets, seal, open: unseal, ownerSealers },
    hasOtherReaders: () => !node.network.open && node.peers().length > 1,
    isInMajority() {
      const peers = node.peers().filter(({ state }) => state !== 'left')
      return 2 * peers.filter(({ state }) => state === 'alive').length > peers.length
    }
  })
}

export function createKeyRing(options: KeyRingOptions): KeyRing {
  const { buckets, now = Date.now, monotonicMs = () => performance.now() } = options
  const known = createLru<string, Promise<AccessKey | undefined>>({
    max: CACHED_KEYS_MAX,
    ttl: { ms: CACHE_MS, nowMs: monotonicMs }
  })
  const confirm = createConfirmation(options, monotonicMs)

  /** Stores the key, and removes its other entries. */
  const store = async (key: AccessKey, mustBeAbsent: readonly string[] = []): Promise<void> => {
    const file = await options.files.put(once(await encryptKey(options, key)))
    try {
      const { cid, size, md5 } = file
      const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: key.createdMs }
      const changes = [...entryNamesOf(key.id), INITIALIZED].map((entry) => ({
        key: entry,
        ...(entry === INITIALIZED || entry === entryNameOf(key) ? { object } : {}),
        ...(mustBeAbsent.includes(entry) ? { ifNoneMatch: '*' } : {})
      }))
      await buckets.change(KEYS_BUCKET, changes)
    } finally {
      await file.release()
    }
  }
  const entriesAt = async (prefix: string): Promise<string[]> => {
    const page = await buckets.page(KEYS_BUCKET, { prefix, limit: KEYS_MAX + 1 }).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error // without a quorum there may be keys
    })
    return (page?.entries ?? []).flatMap((entry) =>
      'key' in entry && entry.key !== INITIALIZED ? [entry.key] : []
    )
  }
  const list = async (): Promise<AccessKey[]> => {
    const entries = await Promise.all(['', VERSION_2].map(entriesAt))
    const keys = await Promise.all(entries.flat().map((entry) => readKey(options, entry)))
    return keys.filter((key) => key !== undefined).sort((a, b) => a.createdMs - b.createdMs)
  }
  /** `sources`: the local copy (true), and the quorum, which alone may know a key that was just created. */
  const lookUp = async (id: string, sources: readonly boolean[]): Promise<AccessKey | undefined> => {
    for (const known of sources) {
      const keys = await Promise.all(entryNamesOf(id).map((entry) => readKey(options, entry, { known })))
      const key = keys.find((each) => each !== undefined)
      if (key !== undefined)
        return !key.private && options.hasOtherReaders?.() ? { ...key, exposed: true } : key
    }
  }
  return {
    list,
    findLastKnown: (id) => lookUp(id, [true]),
    async find(id) {
      if (!KEY_ID.test(id)) return undefined
      const last = known.get(id)
      if (last !== undefined) return last
      const key = confirm().then(() => lookUp(id, [true, false]))
      known.set(id, key)
      // Misses are not cached, so a new key works at once.
      const found = await key.catch((error: unknown) => {
        known.delete(id)
        throw error
      })
      if (found === undefined) known.delete(id)
      return found
    },
    async add(request = {}) {
      const key = createKey(now(), request)
      await buckets.create(KEYS_BUCKET, UNENCRYPTED)
      const keys = await list()
      const same = keys.find(
        (other) => isSameKey(other, key) && (request.private ?? !!other.private) === !!other.private
      )
      if (same !== undefined) return same
      if (keys.length >= KEYS_MAX)
        throw new CairnError('BAD_REQUEST', `the limit of ${KEYS_MAX} S3 keys is reached`, {
          hint: 'remove an unused key'
        })
      for (const name of key.buckets ?? []) await buckets.page(name, { limit: 1, ignoreLost: true })
      if (request.private ?? (options.hasOtherReaders?.() && (await coversEncrypted(buckets, key.buckets))))
        key.private = true
      await store(key, entryNamesOf(key.id)).catch((cause: unknown) => {
        if (!CairnError.is(cause, 'PRECONDITION_FAILED')) throw cause
        throw new CairnError(
          'BAD_REQUEST',
          `the S3 key ${key.id} exists with another secret or other limits`,
          {
            cause,
            hint: 'remove that key first'
          }
        )
      })
      return key
    },
    async makePrivate(id) {
      const found = (await list()).find((key) => key.id === id)
      if (found === undefined)
        throw new CairnError('NOT_FOUND', `there is no S3 key ${id}`, { hint: 'cairn s3 keys ls' })
      const key = { ...found, private: true }
      await store(key)
      known.delete(id)
      return key
    },
    async remove(id) {
      known.delete(id)
      const entries = entryNamesOf(id)
      const found = await Promise.all(entries.map((entry) => entryOf(options, entry)))
      if (found.every((object) => object === undefined)) return false
      await buckets.change(
        KEYS_BUCKET,
        entries.map((key) => ({ key }))
      )
      return true
    },
    async begin({ private: isPrivate = false } = {}) {
      await buckets.create(KEYS_BUCKET, UNENCRYPTED)
      if ((await buckets.get(KEYS_BUCKET, INITIALIZED)) !== undefined) return
      try {
        await store({ ...createKey(now(), {}), ...(isPrivate ? { private: true } : {}) }, [INITIALIZED])
      } catch (error) {
        if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error // another node was faster
      }
    }
  }
}

/** Whether one of these buckets, or of all, is encrypted with a key that this node has. */
async function coversEncrypted(buckets: Buckets, only: readonly string[] | undefined): Promise<boolean> {
  for (const name of only ?? (await buckets.list()).map((bucket) => bucket.name)) {
    try {
      if ((await buckets.encrypted(name)) !== undefined) return true
    } catch (error) {
      // A name that has lost its root must not prevent new keys. A shared key cannot read encrypted data.
      if (!CairnError.is(error, 'WRONG_SECRET') && !isUnreadable(error)) throw error
    }
  }
  return false
}

/**
 * Refreshes the keys from their quorum in the background. The returned function throws once the local copy
 * cannot be trusted: the node is in a minority, and has reached no quorum in the last hour of this run.
 */
function createConfirmation(
  { buckets, isInMajority }: KeyRingOptions,
  nowMs: () => number
): () => Promise<void> {
  let confirmedMs = Number.NEGATIVE_INFINITY
  let nextMs = Number.NEGATIVE_INFINITY
  let refreshing: Promise<void> | undefined
  let failure: unknown
  const refresh = async (): Promise<void> => {
    try {
      await entryOf({ buckets }, INITIALIZED)
      confirmedMs = nowMs()
      failure = undefined
    } catch (error) {
      failure = error
    }
    nextMs = nowMs() + CACHE_MS
    refreshing = undefined
  }
  const isTrusted = (): boolean =>
    nowMs() - confirmedMs < UNCONFIRMED_MS_MAX || (failure !== undefined && isInMajority?.() === true)
  return async () => {
    if (nowMs() >= nextMs || !isTrusted()) refreshing ??= refresh()
    if (!isTrusted()) await refreshing
    if (failure !== undefined && (!isTrusted() || !CairnError.is(failure))) throw failure
  }
}

/** @throws BAD_REQUEST */
function createKey(createdMs: number, request: KeyRequest): AccessKey {
  const { buckets, readOnly = false, noDelete, prefix } = request
  const { id = `CK${randomBytes(9).toString('hex').toUpperCase()}` } = request
  const { secret = randomBytes(20).toString('hex') } = request
  const refuse = (message: string, hint: string) => new CairnError('BAD_REQUEST', message, { hint })
  if ((request.id === undefined) !== (request.secret === undefined))
    throw refuse('an imported key needs both its id and its secret', 'give both, or neither for a new key')
  if (!KEY_ID.test(id))
    throw refuse(
      `${JSON.stringify(id)} is not a valid access key id`,
      'it has 3 to 128 ASCII characters, without spaces, slashes, commas or equals signs'
    )
  if (!SECRET.test(secret)) throw refuse('the secret is not valid', 'it has 8 to 256 characters on one line')
  if (prefix !== undefined && !/^(?!\/)[^\0*]+$/.test(prefix))
    throw refuse(
      `${JSON.stringify(prefix)} is not a valid prefix`,
      'write the start of the keys, without the bucket, a leading slash or a wildcard: logs/'
    )
  return {
    id,
    secret,
    createdMs,
    readOnly,
    ...omitUndefined({ buckets, prefix, noDelete: noDelete || undefined })
  }
}

function isSameKey(one: AccessKey, other: AccessKey): boolean {
  const fields = ['id', 'secret', 'buckets', 'readOnly', 'noDelete', 'prefix'] as const
  return fields.every((field) => isDeepStrictEqual(one[field], other[field]))
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
