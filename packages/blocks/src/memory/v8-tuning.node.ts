/**
 * Opt-in V8 heap tuning (`v8-opt-in.ts`). Socket buffers are off-heap garbage that V8 reclaims mostly in full
 * collections: 20 per 256 MiB uploaded, at 100 ms of CPU each and 50 MB more memory. Forcing a minor
 * collection every few megabytes takes half a millisecond.
 */
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { enableV8Tuning, isV8TuningEnabled } from './v8-opt-in.ts'

/** The bytes between two collections. With 8 MiB full collections come half as often, with 16 no less. */
const BETWEEN_BYTES = 4 * 1024 * 1024

type Collect = (options: { type: 'minor' }) => void

let collect: Collect | undefined
let bytes = 0
/** Of the young generation's halves, bytes; 0 while V8 decides. */
let wanted = 0

/**
 * Accounts for short-lived off-heap bytes, and forces a minor collection as they add up. Only after opt-in.
 */
export function noteGarbage(length: number): void {
  if (!isV8TuningEnabled()) return
  bytes += length
  if (bytes < BETWEEN_BYTES) return
  bytes = 0
  collect ??= collector()
  collect({ type: 'minor' })
}

/** The number of objects that survive a collection. V8 then makes the young generation larger. */
const SURVIVORS = 16_384
const ROUNDS_MAX = 64
/**
 * With so many young collections within this time, ms, there is work, also where others leave this process
 * little of the processor. An idle node has one in some seconds.
 */
const BUSY_COLLECTIONS = 16
const BUSY_MS = 8_000
/**
 * Bytes by which the old generation may grow until a full collection. V8 would let it grow threefold. Small
 * blocks on their way outlive young collections, and are garbage there.
 */
const GROWTH_BYTES = 24 * 1024 * 1024
/** Where much lives each full collection takes long, and has to be worth it. */
const GROWTH_PERCENT_MIN = 25
const GROWTH_PERCENT_MAX = 100

/**
 * Makes the young generation so large whenever there is work; call it before other modules are loaded. It
 * begins at 1 MiB, where work on many small blocks is collected every few milliseconds, thousands of times;
 * and loading modules makes it 16 MiB, where buffers of blocks live longer: 30 MB more for a node. From then
 * on the event loop collects it alone: other threads may wait long for a core, and it would wait for them.
 *
 * After some idle seconds V8 makes it as small as it began. That saves memory, and would last for ever.
 *
 * What outlives it is garbage before long, and the old generation is kept from filling up with it.
 */
export function setYoung(semiSpaceBytes: number): void {
  enableV8Tuning()
  if (wanted === 0) watchCollections()
  wanted = semiSpaceBytes
  grow()
  setFlagsFromString('--no-parallel-scavenge')
  boundOld()
}

/** How much the old generation may grow, in percent of what survived the last full collection. */
export function growthPercent(survivedBytes: number): number {
  const percent = Math.round((100 * GROWTH_BYTES) / survivedBytes)
  return Math.min(GROWTH_PERCENT_MAX, Math.max(GROWTH_PERCENT_MIN, percent))
}

/** V8 takes this up at the end of the next full collection. */
function boundOld(): void {
  setFlagsFromString(`--heap-growing-percent=${growthPercent(getHeapStatistics().used_heap_size)}`)
}

function grow(): void {
  collect ??= collector()
  setFlagsFromString('--semi-space-growth-factor=2')
  let survivors: object[] = []
  for (let round = 0; round < ROUNDS_MAX && semiSpace() < wanted; round++) {
    survivors = Array.from({ length: SURVIVORS }, (_, i) => ({ i, kept: survivors.length }))
    collect({ type: 'minor' })
  }
  keepYoung()
}

/** What Node tells of a collection; its types lack the detail. */
type Collected = PerformanceEntry & { detail?: { kind: number } }

function watchCollections(): void {
  /** When the last young collections began, ms. */
  let startsMs: number[] = []
  const observer = new PerformanceObserver((list) => {
    for (const { startTime, detail } of list.getEntries() as Collected[]) {
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MINOR) startsMs.push(startTime)
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) boundOld()
    }
    startsMs = startsMs.slice(-BUSY_COLLECTIONS)
    const [first = 0] = startsMs
    const isBusy = startsMs.length === BUSY_COLLECTIONS && (startsMs.at(-1) ?? 0) - first < BUSY_MS
    if (isBusy && semiSpace() < wanted) grow()
  })
  observer.observe({ entryTypes: ['gc'] })
}

/** Call this when a thread that you started runs: V8 then lets the young of all threads grow again. */
export function keepYoung(): void {
  if (wanted > 0) setFlagsFromString('--semi-space-growth-factor=1')
}

/** The size of the young generation's two halves together, as V8 counts it. */
function semiSpace(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return (space?.space_size ?? Number.POSITIVE_INFINITY) / 2
}

/** V8's own `gc`, which is there for those who ask for it. */
function collector(): Collect {
  setFlagsFromString('--expose-gc')
  const gc: unknown = runInNewContext('gc')
  return typeof gc === 'function' ? (gc as Collect) : () => {}
}
