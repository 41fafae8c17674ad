/**
 * Contents of simulated buckets: the shipped rules, trees, deltas and encryption, over one map of blocks that
 * all nodes share. Where the blocks are stored is simulated separately (`register.ts`).
 */
import {
  applyChanges,
  type Block,
  type BucketSnapshot,
  cidOf,
  createMemoryTables,
  emptyBucket,
  emptyEncryptedBucket,
  linked,
  type ObjectChange,
  openPart,
  type RequestedChange,
  SECRET_BYTES,
  sealBucket,
  sealFile,
  transact,
  writeBucket
} from '@cairn/blocks'
import type { LogEntry, OpenLog, PreparedCommit } from '@cairn/core'
import type { KeyChange } from './model.ts'

export type Cid = Block['cid']
export type Request = readonly RequestedChange[]

export interface Tree {
  readonly root: Cid
  /** The requests that it applies. */
  readonly requests: readonly Request[]
}

/** `large`: a plain bucket that has enough internal keys for a tree of two levels, and so gets deltas. */
export type BucketKind = 'plain' | 'large' | 'encrypted'

type Entries = readonly LogEntry<readonly ObjectChange[]>[]

export interface Version {
  readonly root: Cid
  readonly log?: OpenLog<readonly ObjectChange[]>
}

const NO_LOG = { name: '', id: '', folded: 0, entries: [] }

export interface Content {
  readonly empty: Tree
  /** The root with these bytes, as a record has it. */
  rootOf(bytes: Uint8Array): Cid
  snapshot(version: Version): BucketSnapshot
  requestOf(changes: readonly KeyChange[]): Request
  prepare(root: Cid, requests: readonly Request[], nowMs: number): Promise<PreparedCommit<Tree>>
  decide(
    version: Version,
    requests: readonly Request[],
    nowMs: number
  ): Promise<PreparedCommit<readonly ObjectChange[]>>
  fold(root: Cid, entries: Entries): Promise<Tree | 'same'>
}

const SECRET = new Uint8Array(SECRET_BYTES).fill(7)
const FILLER_KEYS = 60
/** Small limits, so that a few dozen commits merge runs and fold them. */
const LIMITS = {
  logs: 3,
  logBytes: 4_096,
  leafBytes: 256,
  fanout: 2,
  runBytes: 4_096,
  foldCountMin: 8,
  foldCountMax: 8,
  foldRuns: 4,
  foldRemovals: 8,
  stepLeaves: 1,
  stepCount: 2
}
const ETAG_CHARS = 32

const etagOf = (value: string): string => (value === '*' ? value : value.padStart(ETAG_CHARS, '0'))
export const valueOfEtag = (etag: string): string => etag.replace(/^0+/, '')

export async function createContent(kind: BucketKind): Promise<Content> {
  /** Decrypted, for an encrypted bucket. */
  const blocks = new Map<string, Block>()
  const idOf = (bytes: Uint8Array) => String.fromCharCode(...bytes)
  const blockAt = (bytes: Uint8Array) => blocks.get(idOf(bytes)) as Block
  const getBlock = async (cid: Cid) => blockAt(cid.bytes).bytes
  const store = async (created: { root: Cid; blocks: readonly Block[] }): Promise<Cid> => {
    for (const { cid, bytes } of created.blocks) {
      const opened = kind === 'encrypted' ? await openPart([SECRET], cid, bytes) : undefined
      blocks.set(idOf(cid.bytes), { cid, bytes: opened?.bytes ?? bytes })
    }
    return created.root
  }
  const write = async (root: Cid, changes: readonly ObjectChange[]): Promise<Cid> =>
    store(
      await (kind === 'encrypted'
        ? sealBucket(SECRET, await applyChanges(root, changes.map(linked), getBlock))
        : writeBucket(root, changes, getBlock, { pace: 'defer', limits: LIMITS }))
    )
  const file = await fileFor(kind)
  const objectOf = (value: string) => ({ cid: file, size: 1, etag: etagOf(value), modifiedMs: 1 })
  const plain = { root: emptyBucket().cid, blocks: [emptyBucket()] }
  const first = await store(kind === 'encrypted' ? await emptyEncryptedBucket(SECRET) : plain)
  const filler = Array.from({ length: FILLER_KEYS }, (_, i) => ({
    key: `\0filler${i}`,
    object: objectOf('1')
  }))
  const snapshotWith = createMemoryTables()
  const snapshot = ({ root, log = NO_LOG }: Version) => snapshotWith(log, root, getBlock)
  return {
    empty: { root: kind === 'large' ? await write(first, filler) : first, requests: [] },
    rootOf: (bytes) => blockAt(bytes).cid,
    snapshot,
    requestOf: (changes) =>
      changes.map(({ value, ifMatch, ...rest }) => ({
        ...rest,
        ...(value === undefined ? {} : { object: objectOf(value) }),
        ...(ifMatch === undefined ? {} : { ifMatch: etagOf(ifMatch) })
      })),
    async decide(version, requests, nowMs) {
      const { changes, outcomes: refused } = await transact(snapshot(version), requests, nowMs)
      return { refused, update: changes.length === 0 ? undefined : changes }
    },
    async fold(before, entries) {
      const root = await write(
        before,
        entries.flatMap(({ changes }) => changes)
      )
      return root.equals(before) ? 'same' : { root, requests: [] }
    },
    async prepare(before, requests, nowMs) {
      const { changes, outcomes: refused } = await transact(snapshot({ root: before }), requests, nowMs)
      const root = await write(before, changes)
      const applied = requests.filter((_, i) => typeof refused[i] !== 'object')
      return { refused, update: root.equals(before) ? undefined : { root, requests: applied } }
    }
  }
}

/** The one file that all objects link to. */
async function fileFor(kind: BucketKind): Promise<Cid> {
  const bytes = Uint8Array.of(1)
  const cid = cidOf(bytes)
  if (kind !== 'encrypted') return cid
  const sealing = sealFile(
    SECRET,
    (async function* () {
      yield { cid, bytes }
      return { cid, size: 1, dagSize: 1 }
    })()
  )
  for (;;) {
    const step = await sealing.next()
    if (step.done === true) return step.value.cid
  }
}
