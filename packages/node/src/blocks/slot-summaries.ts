/** Debounced reports to core of changed slots and of free space, in bounded pieces. */
import type { Usage } from '@cairn/blocks'
import {
  type CoreEvent,
  hasReachedHeadroom,
  isError,
  type PeerId,
  SLOTS,
  type SlotSummary
} from '@cairn/core'
import type { Store, SummaryOptions } from '@cairn/store'
import { pauseAfter } from '../base/duty-cycle.ts'
import { freeBytesOf } from '../home/free-bytes.ts'
import type { Shell } from '../shell/shell.ts'

/** Quiet time before changed slots are summarized, ms. A put changes many slots. A guess. */
const GATHER_MS = 400
/**
 * Quiet time after a summary of several pieces, which indicates a long put. Under load such a put pauses for
 * a second. Summarizing in each pause would make anti-entropy find transient differences, which lengthens the
 * pauses.
 */
const GATHER_MS_MANY = 2_000
/** Maximum delay of a summary under continuous writes. */
const GATHER_MS_MAX = 8_000
/**
 * Changes older than this, in ms, are summarized before answering a peer's anti-entropy request. They would
 * otherwise appear as thousands of differences, also in status. Nodes that take the same writes thus
 * summarize at the same time.
 */
const ALONG_MS = 2_000
/** Limit on peers whose last root hash is cached. Beyond it the cache is cleared. */
const ROOTS_MAX = 4_096
/** Slots in one event. */
export const PIECE = 1_024
/**
 * A `sorted` fingerprint needs its whole slot, so in a large store a fast put would cause continuous reading.
 * While writes continue and no caller waits, a piece with this many blocks is followed by a pause.
 * Summaries then take a tenth of the time, whatever the size of the store.
 */
const THROTTLED_BLOCKS_MIN = 8 * PIECE
const PAUSE_MS_MAX = 10_000
/** Pieces after which a throttled read ends, so that the anti-entropy requests waiting for it are served. */
const THROTTLED_PIECES_MAX = SLOTS / PIECE
/** Polling interval, ms: blocks may have been deleted, or a read may have failed. */
const RECHECK_MS = 5_000

/** For this long after the store was last full, garbage is collected without a grace period, ms. */
const URGENT_GC_MS = 120_000

export interface Summaries {
  changed(): void
  /** Shortens the quiet time after a long put, because a status request is waiting. */
  hasten(): void
  /** Notes a peer's anti-entropy root hash. Its message is handled once the result resolves. */
  compared(by: PeerId, root: string): Promise<void> | undefined
  /** Resolves once the core knows all changes from before the call. */
  flush(): Promise<void>
  /** Resolves once nothing is being read any more. */
  stop(): Promise<void>
}

/** Surplus replicas are retained while less than this fraction of the capacity is used. A guess. */
const SURPLUS_SHARE = 0.5
/**
 * The same among friends, where the new holders of a block may all be machines of one member. It leaves a
 * tenth below the headroom, so that the repair of a lost disk need not wait for trimming.
 */
export const FRIENDS_SURPLUS_SHARE = 0.8

/** Whether the space of surplus replicas is needed, and whether only the headroom for new data is left. */
function spaceOf(store: Store, surplusShare: number): { isShort: boolean; isNearlyFull: boolean } {
  const usage = store.usage()
  const { capacity, diskBytes } = usage
  const isNearlyFull = hasReachedHeadroom({
    freeBytes: freeBytesOf(store),
    capacity
  })
  return { isShort: isNearlyFull || isOutOfSpace(usage) || diskBytes > surplusShare * capacity, isNearlyFull }
}

type State = 'writable' | 'full' | 'read-only' | 'no-space'

const MESSAGES: Record<State, ['info' | 'warn' | 'error', string]> = {
  writable: ['info', 'space is available again: accepting new blocks'],
  full: ['warn', 'full: stored blocks are kept, and new blocks go to other nodes'],
  'read-only': ['error', 'no disk accepts writes: new blocks go to other nodes; check cairn disk ls'],
  'no-space': ['info', 'the disk accepts writes again']
}

function stateOf({ full, readOnly, diskBytes, capacity }: Usage): State {
  if (readOnly) return 'read-only'
  if (capacity === 0) return 'no-space'
  return full || diskBytes >= capacity ? 'full' : 'writable'
}

/** True if the node should advertise that it accepts no new blocks. */
export function isOutOfSpace(usage: Usage): boolean {
  return stateOf(usage) !== 'writable'
}

function blocksIn(summaries: readonly SlotSummary[]): number {
  return summaries.reduce((sum, { blocks }) => sum + blocks, 0)
}

interface SummariesOptions {
  options?: () => SummaryOptions
  surplusShare?: number | undefined
  nowMs?: () => number
}

export function startSummaries(
  store: Store,
  dispatch: (event: CoreEvent) => void,
  log: Shell['log'],
  { options, surplusShare = SURPLUS_SHARE, nowMs = () => performance.now() }: SummariesOptions = {}
): Summaries {
  let timer: NodeJS.Timeout | undefined
  /** Time of the oldest unreported change. */
  let sinceMs: number | undefined
  let reading: Promise<void> | undefined
  let dirty = false
  let changedMs = Number.NEGATIVE_INFINITY
  /** Callers that wait for the current summaries. */
  let flushing = 0
  let endPause: (() => void) | undefined
  let wasLarge = false
  let failed = false
  let stopped = false
  let state = stateOf(store.usage())
  let space = { isShort: false, isNearlyFull: false }
  let urgentUntilMs = Number.NEGATIVE_INFINITY
  const roots = new Map<PeerId, string>()

  const reportSpace = (): void => {
    const before = space
    space = spaceOf(store, surplusShare)
    if (space.isShort !== before.isShort || space.isNearlyFull !== before.isNearlyFull)
      dispatch({ type: 'free-space', ...space })
  }
  const check = (): void => {
    reportSpace()
    const usage = store.usage()
    const before = state
    state = stateOf(usage)
    if (state === 'full') urgentUntilMs = nowMs() + URGENT_GC_MS
    if (nowMs() < urgentUntilMs && store.endedTotal().blocks > 0) dispatch({ type: 'collect-now' })
    if (state === before) return
    if (state === 'writable' || before === 'writable')
      dispatch({ type: 'describe', metadata: { full: state !== 'writable' } })
    log(...MESSAGES[state])
    if (usage.diskFull) log('warn', 'the disk is full before the capacity is reached: free disk space')
  }
  /** Ends early when the writes stop, a caller waits or the node stops. */
  const pause = async (ms: number): Promise<void> => {
    const untilMs = nowMs() + Math.min(ms, PAUSE_MS_MAX)
    const leftMs = (): number => Math.min(untilMs, changedMs + GATHER_MS_MANY) - nowMs()
    for (let waitMs = leftMs(); flushing === 0 && !stopped && waitMs > 0; waitMs = leftMs()) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timeout = setTimeout(resolve, waitMs)
      endPause = resolve
      await promise
      clearTimeout(timeout)
    }
  }
  const read = async (): Promise<void> => {
    dirty = false
    wasLarge = false
    for (let throttled = 0; !stopped;) {
      const startedMs = nowMs()
      const current = options?.()
      const scheme = current?.scheme ?? 'sorted'
      const summaries = await store.changes(PIECE, current)
      if (summaries.length > 0) dispatch({ type: 'summaries', summaries, scheme })
      if (summaries.length < PIECE) break
      wasLarge = true
      if (scheme === 'sum' || !dirty || flushing > 0 || blocksIn(summaries) < THROTTLED_BLOCKS_MIN) continue
      if (++throttled > THROTTLED_PIECES_MAX) break // `dirty` schedules the rest
      await pause(pauseAfter(nowMs() - startedMs))
    }
    failed = false
    check()
  }
  const run = (): Promise<void> => {
    clearTimeout(timer)
    sinceMs = undefined
    reading ??= read()
      .catch((error: unknown) => {
        failed = true
        log('error', `cannot read changed slots: ${isError(error) ? error.message : String(error)}`)
      })
      .then(() => {
        reading = undefined
        if (dirty) later()
      })
    return reading
  }
  const later = (): void => {
    if (stopped || reading !== undefined) return
    sinceMs ??= nowMs()
    clearTimeout(timer)
    const quietMs = wasLarge ? GATHER_MS_MANY : GATHER_MS
    timer = setTimeout(run, Math.max(0, Math.min(quietMs, sinceMs + GATHER_MS_MAX - nowMs())))
  }
  const again = setInterval(() => {
    if (failed) later()
    else check()
  }, RECHECK_MS)
  return {
    changed() {
      dirty = true
      changedMs = nowMs()
      if (!stopped) reportSpace() // a fast repair would fill the headroom before the next summary
      later()
    },
    hasten() {
      if (!wasLarge) return
      wasLarge = false
      if (sinceMs !== undefined) later()
    },
    compared(by, root) {
      if (roots.get(by) === root || stopped) return undefined
      if (roots.size >= ROOTS_MAX) roots.clear()
      roots.set(by, root)
      const isOverdue = sinceMs !== undefined && nowMs() >= sinceMs + ALONG_MS
      return isOverdue ? run() : reading
    },
    async flush() {
      flushing++
      endPause?.()
      await reading // it began before the call, and may lack the latest changes
      if (!stopped) await run()
      flushing--
    },
    async stop() {
      stopped = true
      endPause?.()
      clearTimeout(timer)
      clearInterval(again)
      await reading
    }
  }
}
