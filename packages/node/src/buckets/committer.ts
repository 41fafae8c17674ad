/**
 * Group commit for buckets: applies all waiting batches to the latest tree and swaps the ref by
 * compare-and-swap. After a conflict it applies them to the winner's tree, so concurrent leaders are safe.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { isRemoval, keptAs, transact } from '@cairn/blocks'
import { batchStatus, CairnError, DEDUP_KEY, readDedup, recordBatch, writeDedup } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { type Batch, inDoubt, outcomeBits, outcomeFromBits, type Reply } from './batch.ts'
import {
  type BucketRefs,
  type BucketRefsDeps,
  blocksOf,
  createBucketRefs,
  type NewRoot
} from './bucket-refs.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

/** Buckets whose last committed version is cached, at about 2 KiB each. */
const LAST_MAX = 1_000
/** Time after which a commit stops retrying conflicts, or waiting for reserved space, ms. */
const RETRY_MS_MAX = 30_000
/** Attempts that may fail for lack of a quorum. */
const NO_QUORUM_TRIES_MAX = 3
/** Upper bound of the random backoff per conflict so far, and its cap, ms. */
const BACKOFF_MS = 20
const BACKOFF_MS_MAX = 200
/** Pause while garbage collection refills the space reserved for deletes, ms. */
const RESERVE_WAIT_MS = 1_000

/** State of one commit across its attempts. */
interface Round {
  readonly batches: readonly Batch[]
  /** Batches in a failed proposal, which another node may still have completed. */
  readonly proposed: Set<Batch>
  /** Set once the cluster is found full. From then on only removals are applied, using reserved space. */
  full: CairnError | undefined
}

export interface Committer extends BucketRefs {
  /** Commits the batches, and returns a reply for each. */
  commit(name: string, batches: readonly Batch[]): Promise<Reply[]>
}

/** @param overBase called after each commit to a bucket that overlays a directory */
export function createCommitter(
  shell: BucketRefsDeps,
  contents: BucketTrees,
  overBase: (name: string) => void = () => {}
): Committer {
  /** The result of this node's last commit per bucket, which saves the next commit a quorum read. */
  const last = new Map<string, BucketRef>()

  const votes: Committer = {
    ...createBucketRefs(shell),
    async commit(name, batches) {
      const round: Round = { batches, proposed: new Set(), full: undefined }
      const replies = await compareAndSwap(name, round).catch((cause: unknown) =>
        batches.map((): Reply => ({ type: 'failed', error: asCairnError(cause) }))
      )
      return replies.map((reply, i) =>
        round.proposed.has(batches[i] as Batch) ? inDoubt(name, reply) : reply
      )
    }
  }

  const compareAndSwap = async (name: string, round: Round): Promise<Reply[]> => {
    const untilMs = performance.now() + RETRY_MS_MAX
    for (let tries = 1, noQuorum = 0; ; tries++) {
      const cached = last.get(name)
      last.delete(name)
      const ref = cached ?? (await votes.latest(name))
      try {
        const { replies, after } = await tryOnce(ref, round)
        if (after !== undefined) last.set(name, after)
        if (last.size > LAST_MAX) last.delete(last.keys().next().value as string)
        // Only a successful swap proves that a cached version was current.
        if (replies !== undefined && (after !== undefined || cached === undefined)) return replies
      } catch (error) {
        if (performance.now() >= untilMs) throw error
        if (CairnError.is(error, 'FULL')) {
          if (!round.batches.some(({ callers }) => callers.some(isRemoval))) throw error
          if (round.full !== undefined) await wait(RESERVE_WAIT_MS)
          round.full = asCairnError(error)
          continue
        }
        const isOpen = CairnError.is(error, 'TOO_FEW_REPLICAS')
        if (isOpen ? ++noQuorum > NO_QUORUM_TRIES_MAX : !isConflict(error) && cached === undefined)
          throw error
        await wait(randomInt(Math.min(BACKOFF_MS_MAX, BACKOFF_MS * tries)))
      }
    }
  }

  /** Returns the new version if the ref was swapped, and no replies if another attempt must follow. */
  const tryOnce = async (
    ref: BucketRef,
    { batches, proposed, full }: Round
  ): Promise<{ replies?: Reply[]; after?: BucketRef }> => {
    const { name, metadata, sequence: ifSequence } = ref
    const before = readDedup(metadata[DEDUP_KEY], ref)
    // Recording each batch at once catches copies and superseded batches within this round.
    let table = before
    const open = batches.filter((batch) => {
      if (batchStatus(table, batch).type !== 'new') return false
      table = recordBatch(table, batch, 0n)
      return true
    })
    const opened = await contents.open(ref)
    const { root } = opened
    const callers = open.flatMap((batch) => batch.callers)
    const refusedFull = callers.map((changes) => (isRemoval(changes) ? undefined : full))
    const admitted = callers.map((changes, i) => (refusedFull[i] === undefined ? changes : []))
    const { changes, refused } = await transact(opened, admitted, Date.now())
    const errors = refused.map((error, i) => refusedFull[i] ?? error)
    const outcomes = new Map(open.map((batch) => [batch, errors.splice(0, batch.callers.length)]))
    for (const [batch, outcome] of outcomes) table = recordBatch(table, batch, outcomeBits(batch, outcome))
    const repliesAt = ({ epoch, sequence }: BucketRef): Reply[] =>
      batches.map((batch) => {
        const status = batchStatus(table, batch)
        const outcome =
          outcomes.get(batch) ??
          (status.type === 'committed' ? outcomeFromBits(batch, status.outcome) : undefined)
        return outcome ? { type: 'committed', outcome, version: { epoch, sequence } } : { type: 'expired' }
      })
    const swap = async (to: NewRoot, dedup: string): Promise<BucketRef> => {
      const asked = { ifSequence, metadata: { ...metadata, [DEDUP_KEY]: dedup } }
      return { ...(await votes.point(name, to, asked)), root: to.root }
    }
    const changed = await contents.change(opened, changes)
    const isSame = changed.root.equals(root)
    // A re-sent batch that changes nothing is still recorded: a delayed copy could otherwise apply later.
    const hasCopies = batches.some(({ resent }) => resent) && open.length > 0
    if (isSame && !hasCopies) return { replies: repliesAt(ref) }
    const unchanged = { root: ref.root, before: ref.root, nodes: [] }
    // Without a table, a conflict in the first commit would leave its outcome unknown.
    if (metadata[DEDUP_KEY] === undefined) return { after: await swap(unchanged, writeDedup(before)) }
    const stored = changes.flatMap(({ object, bytes }) => (object ? { cid: keptAs(object.cid), bytes } : []))
    const files = isSame ? [] : await blocksOf(shell, stored)
    const to = {
      root: changed.root,
      before: ref.root,
      nodes: changed.blocks,
      files,
      reserve: full !== undefined
    }
    const after = await swap(isSame ? unchanged : to, writeDedup(table)).catch((error: unknown) => {
      // FULL comes from storing the blocks, which precedes the proposal.
      if (!CairnError.is(error, 'FULL')) for (const batch of open) proposed.add(batch)
      throw error
    })
    if (opened.isOverBase) overBase(name)
    return { replies: repliesAt(after), after }
  }
  return votes
}

/** True for a compare-and-swap conflict or a split vote. */
export function isConflict(error: unknown): boolean {
  return CairnError.is(error, 'REF_STALE') || CairnError.is(error, 'REF_CONFLICT')
}
