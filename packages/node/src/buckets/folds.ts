/**
 * Complete folds of a bucket's deltas: when it has become idle, for `gc --now`, and for a reader that knows
 * only trees. Each step is an ordinary write through the leader, so it takes its turn among the other writes,
 * and any number of nodes may ask for steps at once.
 */
import { FOLD_KEY, IDLE_MS, isDeltaBlock, runTask } from '@cairn/blocks'
import {
  CairnError,
  createRefWorklist,
  type Decoded,
  facetsOf,
  fromRefName,
  members,
  oneOf,
  onlineSlotLearners,
  type RefRecord,
  refsToVisit
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { NodeBuckets } from '../api/buckets.ts'
import { asCairnError } from '../base/errors.ts'
import { within } from '../base/within.ts'
import { type ClusterProgress, NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { BucketRefs } from './bucket-refs.ts'
import type { Committer } from './committer.ts'
import { hasStopped } from './flatten.ts'
import type { BucketRef } from './trees.ts'

type FoldsDeps = QueryDeps & Pick<Shell, 'reads'>

/** How long a reader waits for a fold, ms. A million objects take about half as long. */
const WAIT_MS_MAX = 60_000
/** Timeout of the read that shows whether a root is a delta, ms. */
const PROBE_MS = 2_000
/** Delay after a failed fold of an idle bucket, ms. */
const RETRY_MS = 30_000
/** Has a node fold the buckets that it leads. */
const FOLD = {
  subject: 'fold-now',
  request: NO_CONTENT,
  response: oneOf(['running', 'done', 'failed']),
  workMs: 2_000
}
type FoldState = Decoded<typeof FOLD.response>

export interface Folds extends Pick<NodeBuckets, 'folded'> {
  /**
   * Has the leaders fold the logs and deltas of all buckets. Until then, their trees retain the objects that
   * were deleted or replaced.
   */
  foldAll(): Promise<ClusterProgress>
}

/**
 * Starts folding the idle buckets that this node leads, until the node stops.
 * @param onIdle runs after that for each record, and is repeated until it succeeds
 */
export function startFolds(
  shell: FoldsDeps,
  { latest, readRecord }: Pick<BucketRefs, 'latest' | 'readRecord'>,
  { change, log }: Pick<Committer, 'change' | 'log'>,
  onIdle: (record: RefRecord) => Promise<void>
): Folds {
  const isDelta = async (cid: CID, signal?: AbortSignal) =>
    isDeltaBlock({ cid, bytes: await shell.reads.get(cid, signal) })
  /** An expired bucket keeps its last record, but takes no fold, and its root may be collected. */
  const hasExpired = async ({ name, lifetimeMs }: RefRecord) =>
    lifetimeMs > 0 && (await readRecord(name))?.expired === true
  const step = (name: string) => change(name, [{ key: FOLD_KEY }])
  const warn = (name: string, error: unknown): void =>
    shell.log('warn', `could not fold bucket ${fromRefName(name)} yet: ${asCairnError(error).message}`)
  /** The ref once its root is a tree. Undefined if that takes too long. */
  const foldNow = async (name: string) => {
    for (const untilMs = performance.now() + WAIT_MS_MAX; performance.now() < untilMs; await step(name)) {
      const ref = await latest(name)
      if (!(await isDelta(ref.root))) return ref
    }
    return undefined
  }

  /** Gives way once somebody else writes: those commits go on with the fold. */
  const foldIdle = async ({ name, root, metadata }: RefRecord): Promise<void> => {
    if (!(await isDelta(CID.decode(root as Uint8Array)))) return
    if (facetsOf(metadata).bucket?.log && (await runTask(log.read(name)))?.log?.entries.length) return
    for (let ref = await latest(name); await isDelta(ref.root);) {
      const before = ref
      await step(name)
      ref = await latest(name)
      if (ref.sequence !== before.sequence + 1 || foldedOf(ref) > foldedOf(before) + 1) return
    }
  }
  /** The record of each unfolded bucket at the last scan, and when to fold it if it stays the latest. */
  let seen = new Map<string, { hash: string; dueMs: number }>()
  const folded = new WeakSet<RefRecord>()
  const worklist = createRefWorklist()
  const scan = async (): Promise<void> => {
    const before = seen
    seen = new Map()
    for (const { entry } of refsToVisit(worklist, shell.core.refs.table, shell.core.holders.version)) {
      const record = entry.best?.record
      if (record === undefined || folded.has(record) || !isLedBucket(shell, record)) {
        worklist.ids.delete(entry.id)
        continue
      }
      const { id, hash, name } = record
      const known = before.get(id)
      const state = known?.hash === hash ? known : { hash, dueMs: performance.now() + IDLE_MS / 2 }
      seen.set(id, state)
      if (performance.now() < state.dueMs) continue
      try {
        if (!(await hasExpired(record))) {
          await foldIdle(record)
          await onIdle(record)
        }
        folded.add(record)
      } catch (error) {
        if (hasStopped(shell)) return
        state.dueMs = performance.now() + RETRY_MS
        warn(name, error)
      }
    }
  }
  const scanLater = (): void =>
    void setTimeout(() => {
      if (!hasStopped(shell)) void scan().then(scanLater)
    }, IDLE_MS).unref()
  if (shell.claimer.shared) scanLater()

  const foldLed = async (): Promise<FoldState> => {
    let state: FoldState = 'done'
    for (const record of ledBuckets(shell)) {
      const { name, root, metadata } = record
      try {
        if (await hasExpired(record)) continue
        const cid = CID.decode(root as Uint8Array)
        if (!facetsOf(metadata).bucket?.log && !(await isDelta(cid, AbortSignal.timeout(PROBE_MS)))) continue
        if ((await foldNow(name)) === undefined) state = 'running'
      } catch (error) {
        if (hasStopped(shell)) return 'failed'
        warn(name, error)
        if (state === 'done') state = 'failed'
      }
    }
    return state
  }
  let folding: Promise<FoldState> | undefined
  const serveFold = async (): Promise<FoldState> => {
    folding ??= foldLed().finally(() => {
      folding = undefined
    })
    return (await within(FOLD.workMs, folding)) ?? 'running'
  }
  if (shell.claimer.shared) serveQuery(shell, FOLD, serveFold)

  return {
    async foldAll() {
      if (!shell.claimer.shared) return { isComplete: true, failed: [] }
      const [own, { answers, silent }] = await Promise.all([serveFold(), queryNodes(shell, FOLD, {})])
      answers.set(shell.id, own)
      const nodesIn = (state: FoldState) => [...answers.keys()].filter((id) => answers.get(id) === state)
      return { isComplete: nodesIn('running').length === 0, failed: [...silent, ...nodesIn('failed')] }
    },
    async folded(found) {
      const { owner, name, root, metadata } = found
      if (root === undefined || owner !== shell.claimer.id || facetsOf(metadata).bucket?.dedup === undefined)
        return found
      // A root that this node cannot read is passed on: a reader of trees refuses a delta by itself.
      if (!(await isDelta(root, AbortSignal.timeout(PROBE_MS)).catch(() => false))) return found
      const ref = await foldNow(name)
      if (ref !== undefined) return ref
      throw new CairnError('BUSY', `${fromRefName(name)} is still being converted to a tree`, {
        hint: 'retry in a moment'
      })
    }
  }
}

const foldedOf = ({ metadata }: BucketRef): number => facetsOf(metadata).bucket?.log?.folded ?? 0

/** Only private networks write deltas, and not while space is short, because only a fold frees any. */
export function mayWriteDeltas({ core }: Pick<Shell, 'core'>): boolean {
  if (core.refs.roster === undefined) return false
  const online = members(core.membership).filter(({ state }) => state === 'alive')
  return 2 * online.filter(({ full }) => full).length < online.length
}

function isLedBucket({ id, claimer, core }: FoldsDeps, record: RefRecord): boolean {
  if (record.root === undefined || record.owner !== claimer.id) return false
  if (facetsOf(record.metadata).bucket?.dedup === undefined) return false
  return onlineSlotLearners(core.refs.table, core.holders, record.id)[0] === id
}

function ledBuckets(shell: FoldsDeps): RefRecord[] {
  return [...shell.core.refs.table.stored.values()]
    .flatMap(({ entry }) => entry.best?.record ?? [])
    .filter((record) => isLedBucket(shell, record))
}
