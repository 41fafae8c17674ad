/**
 * Opt-in V8 heap tuning (`v8-opt-in.ts`). Socket buffers are off-heap garbage that V8 reclaims mostly in full
 * collections: 20 per 256 MiB uploaded, at 100 ms of CPU each and 50 MB more memory. Forcing a minor
 * collection every few megabytes takes half a millisecond.
 */
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { enableV8Tuning, isV8TuningEnabled } from './v8-opt-in.ts'

/** Bytes between forced collections. At 8 MiB, full collections only halve; at 16 MiB there is no gain. */
const COLLECT_EVERY_BYTES = 4 * 1024 * 1024

type Collect = (options: { type: 'minor' }) => void

let collect: Collect | undefined
let bytes = 0
/** Target semi-space size in bytes; 0 while V8 decides. */
let targetBytes = 0

/**
 * Accounts for short-lived off-heap bytes, and forces a minor collection as they add up. Only after opt-in.
 */
export function recordGarbage(length: number): void {
  if (!isV8TuningEnabled()) return
  bytes += length
  if (bytes < COLLECT_EVERY_BYTES) return
  bytes = 0
  collect ??= collector()
  collect({ type: 'minor' })
}

/** Objects kept alive across a collection, which makes V8 grow the young generation. */
const SURVIVORS = 16_384
const ROUNDS_MAX = 64
/** The share of a semi-space that holds objects, at least. Page headers take the rest. */
const USABLE_SHARE = 0.9
/** This many minor collections within this time, ms, mean that the process is busy. */
const BUSY_COLLECTIONS = 16
const BUSY_MS = 8_000
/** Old generation growth before a full collection, bytes. V8's default would be threefold. */
const GROWTH_BYTES = 24 * 1024 * 1024
/** With a large live heap a full collection is slow, so the growth has a lower bound. */
const GROWTH_PERCENT_MIN = 25
const GROWTH_PERCENT_MAX = 300
/**
 * Promoted garbage costs full collections, whose time grows with the live heap. From this size on, it pays to
 * let whole batches of blocks die young.
 */
const LARGE_HEAP_BYTES = 80 * 1024 * 1024
const LARGE_SEMI_SPACE_BYTES = 16 * 1024 * 1024
const HEAP_CHECK_MS = 50

/**
 * Sets the young generation's semi-space size, and opts in to V8 tuning. Call it before loading other
 * modules. At V8's initial 1 MiB, work on small blocks collects every few milliseconds; at the 16 MiB reached
 * by loading modules, a node needs 30 MB more.
 * It also regrows the space after V8 shrinks it when idle, disables parallel scavenging (helper threads may
 * wait long for a core), and bounds the growth of the old generation.
 * @param heapBytesMin all this waits until the heap has that size
 */
export function setYoung(semiSpaceBytes: number, heapBytesMin = 0): void {
  enableV8Tuning()
  if (!isV8TuningEnabled()) return
  if (heapBytesMin > 0 && getHeapStatistics().total_heap_size < heapBytesMin)
    return void setTimeout(setYoung, HEAP_CHECK_MS, semiSpaceBytes, heapBytesMin).unref()
  if (targetBytes === 0) watchCollections()
  targetBytes = semiSpaceBytes
  grow()
  setFlagsFromString('--no-parallel-scavenge')
  // Otherwise one long batch makes V8 allocate the objects of all later ones in the old generation.
  setFlagsFromString('--no-allocation-site-pretenuring')
  adaptToLiveHeap()
}

/** How much the old generation may grow, in percent of what survived the last full collection. */
export function growthPercent(survivedBytes: number): number {
  const percent = Math.round((100 * GROWTH_BYTES) / survivedBytes)
  return Math.min(GROWTH_PERCENT_MAX, Math.max(GROWTH_PERCENT_MIN, percent))
}

/** V8 applies the growth at the end of the next full collection. */
function adaptToLiveHeap(): void {
  const liveBytes = getHeapStatistics().used_heap_size
  setFlagsFromString(`--heap-growing-percent=${growthPercent(liveBytes)}`)
  if (targetBytes > 0 && liveBytes >= LARGE_HEAP_BYTES)
    targetBytes = Math.max(targetBytes, LARGE_SEMI_SPACE_BYTES)
}

function grow(): void {
  collect ??= collector()
  setFlagsFromString('--semi-space-growth-factor=2')
  let survivors: object[] = []
  for (let round = 0; round < ROUNDS_MAX && isTooSmall(); round++) {
    survivors = Array.from({ length: SURVIVORS }, (_, i) => ({ i, kept: survivors.length }))
    collect({ type: 'minor' })
  }
  // Give up if V8 does not follow, because these collections would trigger the next attempt.
  if (isTooSmall()) targetBytes = 0
  limitYoungGeneration()
}

/** A GC performance entry. Node's types omit `detail`. */
type Collected = PerformanceEntry & { detail?: { kind: number } }

function watchCollections(): void {
  /** When the last young collections began, ms. */
  let startsMs: number[] = []
  const observer = new PerformanceObserver((list) => {
    for (const { startTime, detail } of list.getEntries() as Collected[]) {
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MINOR) startsMs.push(startTime)
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) adaptToLiveHeap()
    }
    startsMs = startsMs.slice(-BUSY_COLLECTIONS)
    const [first = 0] = startsMs
    const isBusy = startsMs.length === BUSY_COLLECTIONS && (startsMs.at(-1) ?? 0) - first < BUSY_MS
    if (isBusy && isTooSmall()) grow()
  })
  observer.observe({ entryTypes: ['gc'] })
}

/** Call when a new worker thread is online: starting one resets V8's growth factor for all threads. */
export function limitYoungGeneration(): void {
  if (targetBytes > 0) setFlagsFromString('--semi-space-growth-factor=1')
}

/** Compares the capacity of a semi-space, not `space_size`: on Node 26 that counts only pages in use. */
function isTooSmall(): boolean {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return (
    space !== undefined && space.space_used_size + space.space_available_size < USABLE_SHARE * targetBytes
  )
}

/** Obtains V8's `gc` function. */
function collector(): Collect {
  setFlagsFromString('--expose-gc')
  const gc: unknown = runInNewContext('gc')
  return typeof gc === 'function' ? (gc as Collect) : () => {}
}
