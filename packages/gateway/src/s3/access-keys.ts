/**
 * S3 access keys, stored as encrypted objects of a hidden bucket. A shared key is encrypted with the network
 * secret and works on every node. A private key is also encrypted with the owner's encryption key: only nodes
 * with that key can read, create or accept it, so only private keys may open encrypted buckets.
 */
import { randomBytes } from 'node:crypto'
import { CairnError, createLru, KEYS_BUCKET } from '@cairn/core'
import type { Buckets, CairnNode, Files, GetOptions } from '@cairn/node'
import type { Access, Keys } from './signature-v4.ts'

/** The bucket itself is not encrypted, because each key is. */
const SEALED = { encrypt: false }
/** Cache age and refresh interval of keys, ms. A removed key stops working within twice this time. */
const KNOWN_MS = 5_000
/** After this long without a quorum, ms, a minority rejects all keys: some may have been removed. */
const UNHEARD_MS = 3_600_000
/** Size of the key cache. */
const KNOWN_MAX = 1_000
/** Limit on the keys of a network. A guess: one per application and machine. */
const KEYS_MAX = 1_000
/** Marker that a first key was created, so that no node creates another. */
const BEGUN = 'begun'
/** Prefix of the entries of private keys. Nodes of 0.1.0 do not look there. */
const PRIVATE = 'private/'
const ID = /^CK[0-9A-F]{18}$/

export interface AccessKey extends Access {
  id: string
  createdMs: number
  private?: boolean
}

export interface KeyRing extends Keys {
  /** @throws NOT_FOUND if a named bucket does not exist, BAD_REQUEST if there are too many keys */
  add(options?: { buckets?: readonly string[]; readOnly?: boolean; private?: boolean }): Promise<AccessKey>
  /** Makes a shared key private, keeping its id and secret. @throws NOT_FOUND, WRONG_SECRET */
  makePrivate(id: string): Promise<AccessKey>
  /** Oldest first. */
  list(): Promise<AccessKey[]>
  /** Returns false if the key does not exist. */
  remove(id: string): Promise<boolean>
  /** Creates the network's first key, unless there ever was one. Of concurrent callers, one creates it. */
  begin(options?: { private?: boolean }): Promise<void>
}

export interface KeyRingOptions {
  files: Files
  buckets: Buckets
  /** Encrypts with the network secret. */
  seal(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** @throws if the bytes were not encrypted in this network */
  open(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** Ms since 1970. */
  now?: () => number
  /** The clock of cache ages, ms. */
  monotonicMs?: () => number
  ownerSealers?: CairnNode['ownerSealers'] | undefined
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
    max: KNOWN_MAX,
    ttl: { ms: KNOWN_MS, nowMs: monotonicMs }
  })
  const confirm = createConfirmation(options, monotonicMs)

  const keep = async (key: AccessKey, first: boolean): Promise<void> => {
    const file = await options.files.put(once(await encrypt(options, key)))
    try {
      const { cid, size, md5 } = file
      const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: key.createdMs }
      const begun = { key: BEGUN, object, ...(first ? { ifNoneMatch: '*' } : {}) }
      const entries = key.private
        ? [{ key: PRIVATE + key.id, object }, { key: key.id }]
        : [{ key: key.id, object }]
      await buckets.change(KEYS_BUCKET, [...entries, begun])
    } finally {
      await file.release()
    }
  }
  const list = async (): Promise<AccessKey[]> => {
    const page = await buckets.page(KEYS_BUCKET, { limit: KEYS_MAX + 1 }).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error // without a quorum there may be keys
    })
    if (page === undefined) return []
    const ids = page.entries.flatMap((entry) => ('key' in entry && entry.key !== BEGUN ? [entry.key] : []))
    const keys = await Promise.all(ids.map((id) => read(options, id)))
    return keys.filter((key) => key !== undefined).sort((a, b) => a.createdMs - b.createdMs)
  }
  return {
    list,
    async find(id) {
      if (!ID.test(id)) return undefined
      const last = known.get(id)
      if (last !== undefined) return last
      const key = confirm().then(async () => {
        const found = await readKnown(options, id)
        return found && !found.private && options.hasOtherReaders?.() ? { ...found, exposed: true } : found
      })
      known.set(id, key)
      // Misses are not cached, so a new key works at once.
      const found = await key.catch((error: unknown) => {
        known.delete(id)
        throw error
      })
      if (found === undefined) known.delete(id)
      return found
    },
    async add({ buckets: only, readOnly = false, private: isPrivate } = {}) {
      await buckets.create(KEYS_BUCKET, SEALED)
      if ((await list()).length >= KEYS_MAX)
        throw new CairnError('BAD_REQUEST', `the limit of ${KEYS_MAX} S3 keys is reached`, {
          hint: 'remove an unused key'
        })
      for (const name of only ?? []) await buckets.page(name, { limit: 1 })
      const key = createKey(now(), { readOnly, ...(only === undefined ? {} : { buckets: only }) })
      if (isPrivate ?? (options.hasOtherReaders?.() && (await coversEncrypted(buckets, only))))
        key.private = true
      await keep(key, false)
      return key
    },
    async makePrivate(id) {
      const found = (await list()).find((key) => key.id === id)
      if (found === undefined)
        throw new CairnError('NOT_FOUND', `there is no S3 key ${id}`, { hint: 'cairn s3 keys ls' })
      const key = { ...found, private: true }
      await keep(key, false)
      known.delete(id)
      return key
    },
    async remove(id) {
      known.delete(id)
      if (!ID.test(id)) return false
      if (((await entryOf(buckets, id)) ?? (await entryOf(buckets, PRIVATE + id))) === undefined) return false
      await buckets.change(KEYS_BUCKET, [{ key: id }, { key: PRIVATE + id }])
      return true
    },
    async begin({ private: isPrivate = false } = {}) {
      await buckets.create(KEYS_BUCKET, SEALED)
      if ((await buckets.get(KEYS_BUCKET, BEGUN)) !== undefined) return
      try {
        await keep(
          { ...createKey(now(), { readOnly: false }), ...(isPrivate ? { private: true } : {}) },
          true
        )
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
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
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
      await entryOf(buckets, BEGUN)
      confirmedMs = nowMs()
      failure = undefined
    } catch (error) {
      failure = error
    }
    nextMs = nowMs() + KNOWN_MS
    refreshing = undefined
  }
  const isTrusted = (): boolean =>
    nowMs() - confirmedMs < UNHEARD_MS || (failure !== undefined && isInMajority?.() === true)
  return async () => {
    if (nowMs() >= nextMs || !isTrusted()) refreshing ??= refresh()
    if (!isTrusted()) await refreshing
    if (failure !== undefined && (!isTrusted() || !CairnError.is(failure))) throw failure
  }
}

/** Tries the local copy first. A key that was just created may be known only to the quorum. */
async function readKnown(options: KeyRingOptions, id: string): Promise<AccessKey | undefined> {
  for (const known of [true, false]) {
    const key = (await read(options, id, { known })) ?? (await read(options, PRIVATE + id, { known }))
    if (key !== undefined) return key
  }
  return undefined
}

function createKey(createdMs: number, access: Omit<Access, 'secret'>): AccessKey {
  const id = `CK${randomBytes(9).toString('hex').toUpperCase()}`
  return { id, secret: randomBytes(20).toString('hex'), createdMs, ...access }
}

async function entryOf(buckets: Buckets, entry: string, options: GetOptions = {}) {
  try {
    return await buckets.get(KEYS_BUCKET, entry, options)
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined // no key was ever created
    throw error
  }
}

async function encrypt({ seal, ownerSealers }: KeyRingOptions, key: AccessKey): Promise<Uint8Array> {
  const json = Buffer.from(JSON.stringify(key))
  if (!key.private) return await seal(json)
  const [owner] = (await ownerSealers?.()) ?? []
  if (owner !== undefined) return await seal(owner.seal(json))
  throw new CairnError('WRONG_SECRET', 'a private S3 key needs an encryption key, and this node has none', {
    hint: 'cairn key phrase'
  })
}

/** Undefined also for another owner's private key. The entry, never the JSON, decides what is private. */
async function read(
  { files, buckets, open, ownerSealers }: KeyRingOptions,
  entry: string,
  options: GetOptions = {}
): Promise<AccessKey | undefined> {
  const object = await entryOf(buckets, entry, options)
  if (object === undefined) return undefined
  const parts: Uint8Array[] = []
  for await (const part of files.get(object.cid)) parts.push(Uint8Array.from(part))
  const bytes = await open(Buffer.concat(parts))
  const parse = (json: Uint8Array): AccessKey | undefined => {
    const key = JSON.parse(Buffer.from(json).toString()) as AccessKey
    return (key.private ? PRIVATE : '') + key.id === entry ? key : undefined
  }
  if (!entry.startsWith(PRIVATE)) return parse(bytes)
  for (const owner of (await ownerSealers?.()) ?? []) {
    try {
      return parse(owner.unseal(bytes))
    } catch (error) {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
    }
  }
  return undefined
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
