/** In-memory files and buckets with a node's interfaces, for fast S3 tests. */
import { createHash } from 'node:crypto'
import {
  type Applied,
  type BucketSnapshot,
  bucketRulesOf,
  cidOf,
  decodeSettings,
  encodeSettings,
  SETTINGS_KEY,
  transact,
  USAGE_KEY,
  VERSIONS_PREFIX
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Buckets, Change, Files, Page, StoredObject } from '@cairn/node'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

const RAW = 0x55
const SHA256 = 0x12

export interface MemoryFiles extends Files {
  /** Files that have not been released yet. */
  held(): number
}

export function createMemoryFiles(): MemoryFiles {
  const files = new Map<string, Buffer>()
  let held = 0
  const retain = (bytes: Buffer, md5: Uint8Array) => {
    const digest = createHash('sha256').update(bytes).digest()
    const cid = CID.createV1(RAW, Digest.create(SHA256, digest))
    files.set(cid.toString(), bytes)
    held++
    const release = async (): Promise<void> => {
      held--
    }
    return { cid, size: bytes.length, md5, release }
  }
  const bytesOf = (cid: CID): Buffer => {
    const bytes = files.get(cid.toString())
    if (bytes !== undefined) return bytes
    throw new CairnError('NO_PROVIDER', `nobody has ${cid}`)
  }
  return {
    held: () => held,
    async put(source, { onChunk } = {}) {
      const parts: Uint8Array[] = []
      for await (const part of source) parts.push(Uint8Array.from(part))
      const bytes = Buffer.concat(parts)
      await onChunk?.(bytes)
      return retain(bytes, createHash('md5').update(bytes).digest())
    },
    join: async (parts) => retain(Buffer.concat(parts.map(({ cid }) => bytesOf(cid))), new Uint8Array(0)),
    async *get(cid, { range, signal } = {}) {
      const bytes = bytesOf(cid)
      const end = range === undefined ? bytes.length : range.end + 1
      for (let at = range?.start ?? 0; at < end; at += 256 * 1024) {
        signal?.throwIfAborted()
        yield bytes.subarray(at, Math.min(end, at + 256 * 1024))
      }
    }
  }
}

interface MemoryBucket {
  createdMs: number
  objects: Map<string, StoredObject>
  /** The keys in byte order. Undefined until sorted. */
  sorted: string[] | undefined
}

export function createMemoryBuckets(now = () => Date.now()): Buckets {
  let commits: Promise<unknown> = Promise.resolve()
  const buckets = new Map<string, MemoryBucket>()
  const at = (name: string): MemoryBucket => {
    const bucket = buckets.get(name)
    if (bucket !== undefined) return bucket
    throw new CairnError('NOT_FOUND', `there is no bucket ${name}`)
  }
  const api: Buckets = {
    list: async () => [...buckets].map(([name, { createdMs }]) => ({ name, createdMs })),
    async create(name) {
      if (buckets.has(name)) return false
      buckets.set(name, { createdMs: Date.now(), objects: new Map(), sorted: undefined })
      return true
    },
    encrypted: async () => undefined,
    async remove(name) {
      if (
        [...at(name).objects.keys()].some((key) => !key.startsWith('\0') || key.startsWith(VERSIONS_PREFIX))
      )
        throw new CairnError('NOT_EMPTY', `${name} has objects`)
      buckets.delete(name)
    },
    get: async (name, key) => at(name).objects.get(key),
    page: async (name, options) => pageOf(at(name), options),
    async snapshot(name) {
      const copy = { ...at(name), objects: new Map(at(name).objects) }
      return {
        encrypted: undefined,
        settings: async () => decodeSettings(copy.objects.get(SETTINGS_KEY)),
        get: async (key) => copy.objects.get(key),
        page: async (options) => pageOf(copy, options)
      }
    },
    async updateSettings(name, update) {
      const attributes = encodeSettings(
        update(decodeSettings(at(name).objects.get(SETTINGS_KEY))),
        Date.now()
      )
      if (bucketRulesOf(decodeSettings(attributes)) !== undefined)
        await api.change(name, [{ key: USAGE_KEY }])
      await api.change(name, [
        { key: SETTINGS_KEY, object: { ...attributes, cid: cidOf(new Uint8Array(0)), size: 0 } }
      ])
      return decodeSettings(attributes)
    },
    change(name, changes) {
      const committing = commits.then(() => commit(at(name), changes, now()))
      commits = committing.catch(() => {}) // the caller gets the error
      return committing
    }
  }
  return api
}

/** Runs the real rules. */
async function commit(bucket: MemoryBucket, requested: readonly Change[], nowMs: number): Promise<Applied> {
  const time = { earliestMs: nowMs, latestMs: nowMs }
  const snapshot: BucketSnapshot = {
    get: async (key) => bucket.objects.get(key),
    page: async (options) => pageOf(bucket, options)
  }
  const {
    changes,
    outcomes: [outcome]
  } = await transact(snapshot, [requested.map((change) => ({ ...change, time }))], nowMs)
  if (CairnError.is(outcome)) throw outcome
  for (const { key, object } of changes) {
    if (object === undefined) bucket.objects.delete(key)
    else bucket.objects.set(key, { ...object, key })
  }
  bucket.sorted = undefined
  return outcome === undefined ? {} : { versioning: outcome }
}

function pageOf(bucket: MemoryBucket, options: Parameters<Buckets['page']>[1]): Page {
  const { prefix = '', delimiter = '', after = '', limit } = options
  bucket.sorted ??= [...bucket.objects.keys()].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
  const commonOf = (key: string): string | undefined => {
    const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length)
    return end < 0 ? undefined : key.slice(0, end + delimiter.length)
  }
  const entries: (StoredObject | { prefix: string })[] = []
  let last: string | undefined
  for (const key of bucket.sorted) {
    if (!key.startsWith(prefix) || (key.startsWith('\0') && !prefix.startsWith('\0'))) continue
    if (Buffer.compare(Buffer.from(key), Buffer.from(after)) <= 0) continue
    const common = commonOf(key)
    if (common !== undefined && (common === last || after.startsWith(common))) continue
    if (entries.length === limit) return { entries, more: true }
    last = common
    entries.push(common === undefined ? (bucket.objects.get(key) as StoredObject) : { prefix: common })
  }
  return { entries, more: false }
}
