/**
 * Keys of access, the same on every node: each is a sealed object of a bucket that clients do not see. Disks
 * of holders and exports show how many there are and their ids, never a secret.
 */
import { randomBytes } from 'node:crypto'
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import type { Buckets, CairnNode, Files, GetOptions } from '@cairn/node'
import type { Access, Keys } from './signature-v4.ts'

/** Each key is sealed by itself. */
const SEALED = { encrypt: false }
/**
 * A key is looked up again after this, ms, and others are asked for news as often: one that was removed stops
 * after twice as long at most.
 */
const KNOWN_MS = 5_000
/** A node that no majority told of the keys for so long, ms, opens nothing: some may have been removed. */
const UNHEARD_MS = 3_600_000
/** Keys known at once; beyond them the one that was asked for first is looked up again. */
const KNOWN_MAX = 1_000
/** All keys of a network. A guess: one for each application on each machine. */
const KEYS_MAX = 1_000
/** Says that there was a first key, so that nobody makes another. */
const BEGUN = 'begun'
const ID = /^CK[0-9A-F]{18}$/

export interface AccessKey extends Access {
  id: string
  createdMs: number
}

export interface KeyRing extends Keys {
  /** @throws NOT_FOUND when a named bucket is not there, BAD_REQUEST when there are too many keys */
  add(options?: { buckets?: readonly string[]; readOnly?: boolean }): Promise<AccessKey>
  /** Oldest first. */
  list(): Promise<AccessKey[]>
  /** False: there is no such key. */
  remove(id: string): Promise<boolean>
  /** Makes the network's first key, unless there ever was one. Of nodes that ask at once one makes it. */
  begin(): Promise<void>
}

export interface KeyRingOptions {
  files: Files
  buckets: Buckets
  /** Encrypts by what all nodes of the network know, and nobody else. */
  seal(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** @throws when it was not sealed in this network */
  open(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** Ms since 1970. */
  now?: () => number
}

export function keyRingOf({ files, buckets, seal, unseal }: CairnNode): KeyRing {
  return createKeyRing({ files, buckets, seal, open: unseal })
}

export function createKeyRing(options: KeyRingOptions): KeyRing {
  const { buckets, now = Date.now } = options
  const known = new Map<string, { untilMs: number; key: Promise<AccessKey | undefined> }>()
  const news = createNews(options)

  const keep = async (key: AccessKey, first: boolean): Promise<void> => {
    const file = await options.files.put(once(await options.seal(Buffer.from(JSON.stringify(key)))))
    try {
      const { cid, size, md5 } = file
      const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: key.createdMs }
      const begun = { key: BEGUN, object, ...(first ? { ifNoneMatch: '*' } : {}) }
      await buckets.change(KEYS_BUCKET, [{ key: key.id, object }, begun])
    } finally {
      await file.release()
    }
  }
  const list = async (): Promise<AccessKey[]> => {
    if (!(await buckets.list()).some(({ name }) => name === KEYS_BUCKET)) return []
    const page = await buckets.page(KEYS_BUCKET, { prefix: 'CK', limit: KEYS_MAX })
    const ids = page.entries.flatMap((entry) => ('key' in entry ? [entry.key] : []))
    const keys = await Promise.all(ids.map((id) => read(options, id)))
    return keys.filter((key) => key !== undefined).sort((a, b) => a.createdMs - b.createdMs)
  }
  return {
    list,
    async find(id) {
      if (!ID.test(id)) return undefined
      const last = known.get(id)
      if (last !== undefined && last.untilMs > now()) return last.key
      const key = news.heard().then(() => readKnown(options, id))
      known.delete(id)
      known.set(id, { untilMs: now() + KNOWN_MS, key })
      if (known.size > KNOWN_MAX) known.delete(known.keys().next().value as string)
      // only what is there is remembered: a key that was just made works at once
      const found = await key.catch((error: unknown) => {
        known.delete(id)
        throw error
      })
      if (found === undefined) known.delete(id)
      return found
    },
    async add({ buckets: only, readOnly = false } = {}) {
      await buckets.create(KEYS_BUCKET, SEALED)
      if ((await list()).length >= KEYS_MAX)
        throw new CairnError('BAD_REQUEST', `there are ${KEYS_MAX} keys`, {
          hint: 'remove one that nobody uses'
        })
      for (const name of only ?? []) await buckets.page(name, { limit: 1 })
      const key = createKey(now(), { readOnly, ...(only === undefined ? {} : { buckets: only }) })
      await keep(key, false)
      return key
    },
    async remove(id) {
      known.delete(id)
      if (!ID.test(id) || (await read(options, id)) === undefined) return false
      await buckets.change(KEYS_BUCKET, [{ key: id }])
      return true
    },
    async begin() {
      await buckets.create(KEYS_BUCKET, SEALED)
      if ((await buckets.get(KEYS_BUCKET, BEGUN)) !== undefined) return
      try {
        await keep(createKey(now(), { readOnly: false }), true)
      } catch (error) {
        if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error // another node was faster
      }
    }
  }
}

/**
 * Asks the others for newer keys while requests go on by what this node knows: with nodes away, or much to
 * do, an answer takes long.
 */
function createNews({ buckets, now = Date.now }: KeyRingOptions): { heard(): Promise<void> } {
  let heardMs = now()
  let askAtMs = 0
  /** No member's silence: the next request tells of it. */
  let bug: unknown
  const ask = async (): Promise<void> => {
    await buckets.get(KEYS_BUCKET, BEGUN) // asks a majority, so that this node knows its answer, too
    heardMs = now()
  }
  return {
    /** Waits only where nothing was heard for too long. @throws TOO_FEW_REPLICAS */
    async heard() {
      if (now() - heardMs >= UNHEARD_MS) return await ask()
      if (now() >= askAtMs) {
        askAtMs = now() + KNOWN_MS
        void ask().catch((error: unknown) => {
          if (!CairnError.is(error)) bug = error
        })
      }
      const found = bug
      bug = undefined
      if (found !== undefined) throw found
    }
  }
}

/** By what this node knows. It may not know of a key that was just made: then a majority is asked. */
async function readKnown(options: KeyRingOptions, id: string): Promise<AccessKey | undefined> {
  return (await read(options, id, { known: true })) ?? (await read(options, id))
}

function createKey(createdMs: number, access: Omit<Access, 'secret'>): AccessKey {
  const id = `CK${randomBytes(9).toString('hex').toUpperCase()}`
  return { id, secret: randomBytes(20).toString('hex'), createdMs, ...access }
}

async function read(
  { files, buckets, open }: KeyRingOptions,
  id: string,
  asked: GetOptions = {}
): Promise<AccessKey | undefined> {
  let object: Awaited<ReturnType<Buckets['get']>>
  try {
    object = await buckets.get(KEYS_BUCKET, id, asked)
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined // no key was ever made
    throw error
  }
  if (object === undefined) return undefined
  const parts: Uint8Array[] = []
  for await (const part of files.get(object.cid)) parts.push(Uint8Array.from(part))
  const key = JSON.parse(Buffer.from(await open(Buffer.concat(parts))).toString()) as AccessKey
  return key.id === id ? key : undefined
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
