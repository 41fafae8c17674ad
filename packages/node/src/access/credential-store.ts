/**
 * Credentials that all nodes share: S3 keys and API tokens. Each is an object of a hidden bucket, encrypted
 * with the network secret. Lookups use the local copy, which a background quorum read keeps current. A node
 * that may have missed a revocation for too long refuses every shared credential.
 */
import { EMPTY_FILE, NO_ETAG } from '@cairn/blocks'
import {
  CairnError,
  createLru,
  credentialMetadata,
  credentialTombstone,
  credentialTombstonePrefix,
  KEYS_BUCKET
} from '@cairn/core'
import type { Buckets, GetOptions } from '../api/buckets.ts'
import type { Files } from '../api/files.ts'
import type { PeerInfo } from '../api/node.ts'

/** Cache age and refresh interval, ms. A removed credential stops working within twice this time. */
const CACHE_MS = 5_000
/** After this long without a quorum, ms, a minority rejects all credentials: some may have been removed. */
const UNCONFIRMED_MS_MAX = 3_600_000
/** Limit on the S3 keys of a network, and on its tokens. A guess: one per application and machine. */
export const CREDENTIALS_MAX = 1_000

export interface CredentialStoreOptions {
  files: Files
  buckets: Buckets
  /** Encrypts with the network secret. */
  seal(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** @throws if the bytes were not encrypted in this network */
  open(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** The clock of cache ages, ms. */
  monotonicMs?: () => number
  /** Whether a majority of all nodes is online, so that this node is not the one that is cut off. */
  isInMajority?: () => boolean
}

export interface CredentialWrite {
  bytes: Uint8Array
  createdMs: number
  /** The entries that get the bytes. */
  set: readonly string[]
  remove?: readonly string[]
  mustBeAbsent?: readonly string[]
  /** So that an update cannot restore a credential that was revoked meanwhile. */
  mustExist?: readonly string[]
}

export interface CredentialCache<T> {
  /** Misses are not cached, so a new credential works at once. @throws as `confirm` does */
  find(id: string): Promise<T | undefined>
  /** Call after a change, so that it applies to this node at once. */
  invalidate(id: string): void
}

export interface CredentialStore {
  /** Creates the bucket if it is missing. */
  create(): Promise<void>
  has(entry: string): Promise<boolean>
  read(entry: string, options?: GetOptions): Promise<Uint8Array | undefined>
  /** According to a quorum. */
  entries(prefix: string): Promise<string[]>
  /** One commit. @throws PRECONDITION_FAILED */
  write(request: CredentialWrite): Promise<void>
  /** Returns false if none of the entries exists. */
  remove(entries: readonly string[]): Promise<boolean>
  /** Whether a credential with this id was ever revoked, according to a quorum. */
  wasRevoked(id: string): Promise<boolean>
  /**
   * Refreshes the local copy in the background. @throws TOO_FEW_REPLICAS once that copy cannot be trusted:
   * the node is in a minority, and has reached no quorum in the last hour of this run
   */
  confirm(): Promise<void>
  cache<T>(lookUp: (id: string, source: GetOptions) => Promise<T | undefined>): CredentialCache<T>
}

export function isInMajority(peers: readonly Pick<PeerInfo, 'state'>[]): boolean {
  const members = peers.filter(({ state }) => state !== 'left')
  return 2 * members.filter(({ state }) => state === 'alive').length > members.length
}

export function createCredentialStore(options: CredentialStoreOptions): CredentialStore {
  const { files, buckets, monotonicMs = () => performance.now() } = options
  const objectOf = (entry: string, source: GetOptions = {}) =>
    buckets.get(KEYS_BUCKET, entry, source).catch(ignoreMissingBucket)
  const has = async (entry: string): Promise<boolean> => (await objectOf(entry)) !== undefined
  const entries = async (prefix: string): Promise<string[]> => {
    const page = await buckets
      .page(KEYS_BUCKET, { prefix, limit: CREDENTIALS_MAX + 1 })
      .catch(ignoreMissingBucket)
    return (page?.entries ?? []).flatMap((entry) => ('key' in entry ? [entry.key] : []))
  }
  // Any entry will do: the read brings the latest version of the whole bucket.
  const confirm = createConfirmation(() => has('begun'), monotonicMs, options.isInMajority)
  /** Encrypted credentials by CID, so that a lookup in the local copy waits for no other node. */
  const contents = createLru<string, Uint8Array>({ max: CREDENTIALS_MAX })
  return {
    has,
    confirm,
    // The bucket itself is not encrypted, because each credential is.
    create: async () => void (await buckets.create(KEYS_BUCKET, { encrypt: false })),
    async read(entry, source) {
      const object = await objectOf(entry, source)
      if (object === undefined) return undefined
      const id = `${object.cid}`
      const bytes = (source?.known && contents.get(id)) || (await readAll(files.get(object.cid)))
      contents.set(id, bytes)
      return await options.open(bytes)
    },
    entries,
    wasRevoked: async (id) => (await entries(credentialTombstonePrefix(id))).length > 0,
    async write({ bytes, createdMs, set, remove = [], mustBeAbsent = [], mustExist = [] }) {
      const file = await files.put(once(await options.seal(bytes)))
      try {
        const { cid, size, md5 } = file
        const metadata = credentialMetadata(createdMs)
        const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: createdMs, metadata }
        const changes = [...new Set([...remove, ...set])].map((key) => ({
          key,
          ...(set.includes(key) ? { object } : {}),
          ...(mustBeAbsent.includes(key) ? { ifNoneMatch: '*' } : {}),
          ...(mustExist.includes(key) ? { ifMatch: '*' } : {})
        }))
        await buckets.change(KEYS_BUCKET, changes)
      } finally {
        await file.release()
      }
    },
    async remove(keys) {
      const found = await Promise.all(keys.map((key) => objectOf(key)))
      const tombstones = found
        .filter((one) => one !== undefined)
        .map((one) => ({
          key: credentialTombstone(one),
          object: { cid: EMPTY_FILE, size: 0, etag: NO_ETAG, modifiedMs: one.modifiedMs }
        }))
      if (tombstones.length === 0) return false
      const deletes = keys.map((key) => ({ key }))
      await buckets.change(KEYS_BUCKET, [...deletes, ...tombstones]).catch((error: unknown) => {
        // On full disks a leader of `OLDEST_RELEASE` accepts only the deletes, which must not wait.
        if (!CairnError.is(error, 'FULL')) throw error
        return buckets.change(KEYS_BUCKET, deletes)
      })
      return true
    },
    cache: (lookUp) => createCache(lookUp, confirm, monotonicMs)
  }
}

/** No credential was ever created. Without a quorum the error is another one, because there may be some. */
function ignoreMissingBucket(error: unknown): undefined {
  if (!CairnError.is(error, 'NOT_FOUND')) throw error
}

function createCache<T>(
  lookUp: (id: string, source: GetOptions) => Promise<T | undefined>,
  confirm: () => Promise<void>,
  nowMs: () => number
): CredentialCache<T> {
  const lru = <V>() => createLru<string, V>({ max: CREDENTIALS_MAX, ttl: { ms: CACHE_MS, nowMs } })
  const cached = lru<Promise<T | undefined>>()
  /** The local copy may lag behind a change that this node forwarded to the bucket's leader. */
  const changed = lru<true>()
  const load = async (id: string): Promise<T | undefined> => {
    await confirm()
    const local = changed.get(id) ? undefined : await lookUp(id, { known: true })
    return local ?? (await lookUp(id, { known: false })) // only the quorum may know a new credential
  }
  return {
    invalidate(id) {
      cached.delete(id)
      changed.set(id, true)
    },
    async find(id) {
      const last = cached.get(id)
      if (last !== undefined) return await last
      const loading = load(id)
      cached.set(id, loading)
      const found = await loading.catch((error: unknown) => {
        cached.delete(id)
        throw error
      })
      if (found === undefined) cached.delete(id)
      return found
    }
  }
}

function createConfirmation(
  readQuorum: () => Promise<unknown>,
  nowMs: () => number,
  hasMajority: (() => boolean) | undefined
): () => Promise<void> {
  let confirmedMs = Number.NEGATIVE_INFINITY
  let nextMs = Number.NEGATIVE_INFINITY
  let refreshing: Promise<void> | undefined
  let failure: unknown
  const refresh = async (): Promise<void> => {
    try {
      await readQuorum()
      confirmedMs = nowMs()
      failure = undefined
    } catch (error) {
      failure = error
    }
    nextMs = nowMs() + CACHE_MS
    refreshing = undefined
  }
  const isTrusted = (): boolean =>
    nowMs() - confirmedMs < UNCONFIRMED_MS_MAX || (failure !== undefined && hasMajority?.() === true)
  return async () => {
    if (nowMs() >= nextMs || !isTrusted()) refreshing ??= refresh()
    if (!isTrusted()) await refreshing
    if (failure !== undefined && (!isTrusted() || !CairnError.is(failure))) throw failure
  }
}

async function readAll(source: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for await (const part of source) parts.push(Uint8Array.from(part))
  return Buffer.concat(parts)
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
