/** A bucket's ref on a simulated node: quorum reads, and updates that each bring one block. */
import {
  type BucketRegister,
  CairnError,
  type Core,
  noQuorum,
  type RefRecord,
  type RefResult,
  readLatestRef,
  reconfigurationOf,
  refFailure,
  refId,
  type SettledBlock,
  suspend,
  type Task,
  toHex
} from '@cairn/core'
import { freshKeys, put } from '../cluster/cluster.ts'
import { proposeAt, readRefAt, SHARED, setRef } from '../cluster/refs.ts'
import { hash256 } from '../engine/hash.ts'
import type { Cid, Content, Tree } from './content.ts'
import type { Process } from './world.ts'

/** Attempts of a quorum read, as in the node. */
const READ_ATTEMPTS_MAX = 5
const BLOCK_BYTES = 4_096

export interface SimulatedRef
  extends Pick<RefRecord, 'epoch' | 'sequence' | 'hash' | 'predecessors' | 'lifetimeMs'> {
  readonly root: Cid | undefined
  readonly metadata: Readonly<Record<string, string>>
}

export interface RegisterOptions {
  readonly content: Content
  /** Whether an update's block is uploaded before the vote. `none` is cheaper to simulate. */
  readonly storage: 'none' | 'upload'
  onProposal(tree: Tree): void
}

export function viewOf(content: Content, record: RefRecord): SimulatedRef {
  const { epoch, sequence, hash, predecessors, lifetimeMs, root, metadata } = record
  return {
    epoch,
    sequence,
    hash,
    predecessors,
    lifetimeMs,
    root: root && content.rootOf(root),
    metadata: Object.fromEntries(metadata.map(({ key, value }) => [key, value]))
  }
}

export function createRegister(
  node: number,
  process: Process,
  { content, storage, onProposal }: RegisterOptions
): BucketRegister<SimulatedRef, Tree> {
  const { cluster } = process.world
  /** The core answers in the middle of a step, and a real node continues only after it. */
  const ask = <T>(start: (done: (value: T) => void) => void): Task<T> =>
    suspend((resolve) => start((value) => void process.after(0, () => resolve(value))))
  const update = (want: Omit<Parameters<typeof setRef>[2], 'owner'>) =>
    ask<RefResult>((done) => setRef(cluster, node, { ...want, owner: SHARED, settle: true }, done))

  const readLatest = (name: string) =>
    readLatestRef({
      runtime: process,
      read: () =>
        ask((done) => {
          const id = refId({ owner: SHARED, name }, hash256)
          readRefAt(cluster, node, { id, latest: true }, (entry, quorum, undecided) =>
            done({ entry, quorum, begun: undecided })
          )
        }),
      propose: (record, why) =>
        ask((done) =>
          proposeAt(cluster, node, { record, isOwn: false, isCommitted: why === 'confirm' }, ({ outcome }) =>
            done(outcome)
          )
        ),
      *settle() {
        const { refs } = cluster.cores[node] as Core
        return (yield* update(reconfigurationOf(refs, { owner: SHARED, name }))).type === 'acknowledged'
      },
      answer: ({ best }) => best && viewOf(content, best.record)
    })
  function* storeBlock(reserve: boolean): Task<void> {
    const options = { ack: 'quorum', graceful: true, reserve, size: BLOCK_BYTES } as const
    const [block] = yield* ask<readonly SettledBlock[]>((onSettled) =>
      put(cluster, node, freshKeys(cluster, 1), { ...options, onSettled })
    )
    if (block === undefined || block.receipts.length >= block.needed) return
    throw new CairnError(block.reason?.includes('full') ? 'FULL' : 'TOO_FEW_REPLICAS', `${block.reason}`)
  }
  return {
    *read(name) {
      for (let attempts = 0; attempts < READ_ATTEMPTS_MAX; attempts++) {
        const ref = yield* readLatest(name)
        if (typeof ref !== 'string') return ref
      }
      throw noQuorum(name, 'its latest state is unknown')
    },
    *swap(name, { from, to, metadata, reserve }) {
      if (typeof to !== 'string') {
        if (storage !== 'none') yield* storeBlock(reserve)
        onProposal(to)
      }
      const result = yield* update({
        name,
        root: to === 'removed' ? undefined : (to === 'same' ? from : to)?.root?.bytes,
        ifSequence: from?.sequence ?? 0,
        metadata: Object.entries(metadata).map(([key, value]) => ({ key, value }))
      })
      if (result.type !== 'acknowledged') throw refFailure(name, result, toHex)
      return viewOf(content, result.record)
    }
  }
}
