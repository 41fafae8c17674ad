/**
 * Eviction of archivable refs from memory. The periodic scans see only the refs in memory, so a ref leaves
 * with the time at which it needs them again. Invariant: an evicted ref is settled, and the archive has its
 * present state and that time.
 */

import { mustStore } from './anti-entropy.ts'
import { firstDueMs, settledRecord } from './archive-rows.ts'
import { visibleThrough } from './archive-scans.ts'
import { needsAllNames, residenceRule } from './archive-waking.ts'
import { wallTimeOf } from './expiry.ts'
import { collectionOf, isRefCollector } from './gc.ts'
import type { LocalRef } from './local-ref.ts'
import { isRetiring, retirementMs } from './pin-retirement.ts'
import { needsRenewal } from './reconfiguration-schedule.ts'
import type { KnownRef } from './rules/entry.ts'
import { classOf } from './rules/partitions.ts'
import { refSlot } from './rules/record.ts'
import { persist, type RefAction, type RefContext, type Refs } from './state.ts'
import { digestOf, evictRef, REFS_MAX } from './table.ts'

/** Time without a change after which a ref without a due time leaves, ms. */
const IDLE_MS = 60_000
/** Time for which a loaded ref stays while its work is unfinished, and the pause before the next try, ms. */
const ATTEMPT_MS = 300_000
/** The pause is shorter if pins are to be dropped sooner, but not below this, ms. */
const PAUSE_MS_MIN = 10_000
/** Longest interval at which a pin is looked at again whose retirement is overdue, ms. */
const OVERDUE_MS_MAX = 86_400_000
/** Rows that one pass writes. More are due only while the files of an earlier release are converted. */
const WRITES_MAX = 4_096

/** Call every few seconds. A ref that has changed since the last call stays. */
export function evictionTick(refs: Refs, context: RefContext): RefAction[] {
  const { table, archiving } = refs
  const { nowMs } = context
  const wallMs = wallTimeOf(refs.gc, nowMs)
  // A deferred request refers to its ref's state in memory.
  if (table.archivable.size === 0 || wallMs === undefined || refs.deferred.length > 0) return []
  const busy = busyIds(refs)
  const isResident = residenceRule(refs, context)
  const visible = visibleThrough(refs)
  const actions: RefAction[] = []
  for (const [id, changedMs] of table.archivable) {
    if (changedMs === undefined) table.archivable.set(id, nowMs)
    if (refs.dirty.has(id) || busy.has(id) || isRetiring(refs, id, nowMs)) continue
    const local = table.stored.get(id) as LocalRef
    const { entry, ballot, row } = local
    const best = settledRecord(local)
    const isCurrent = row?.digest === digestOf(table, local)
    const dueMs =
      isCurrent && best !== undefined
        ? reviewDueMs(refs, context, local, { best, wallMs })
        : firstDueMs(local, table)
    if (best === undefined) archiving.woken.delete(id)
    if (!isCurrent || dueMs !== row.dueMs) {
      if (actions.length < WRITES_MAX) actions.push(...persist(refs, local, undefined, { dueMs }))
      continue
    }
    if (best === undefined || changedMs === undefined || archiving.woken.has(id) || row.token > visible)
      continue
    const isIdle = dueMs === undefined && nowMs >= changedMs + IDLE_MS
    if (!isIdle && table.archivable.size <= archiving.cacheMax) continue
    const refClass = classOf(entry, ballot)
    if (refClass.kind === 'name' && needsAllNames(refs)) continue
    if (table.archivable.size <= REFS_MAX && isResident({ slot: refSlot(id), refClass })) continue
    evictRef(table, local)
    refs.committedHere.delete(id)
    refs.renewals.delete(id)
  }
  for (const id of archiving.woken.keys()) if (!table.archivable.has(id)) archiving.woken.delete(id)
  return actions
}

function busyIds({ updates, reads, afterPersist, gc }: Refs): Set<string> {
  return new Set([
    ...updates.values().map(({ record }) => record.id),
    ...reads.values().map(({ id }) => id),
    ...afterPersist.values().flatMap((after) => ('id' in after ? [after.id] : [])),
    ...gc.seen.entries().flatMap(([id, { busy }]) => (busy ? [id] : []))
  ])
}

/** The due time that the row of a settled ref must have. Ends the attempt of a ref that was woken. */
function reviewDueMs(
  refs: Refs,
  context: RefContext,
  local: LocalRef,
  { best, wallMs }: { best: KnownRef; wallMs: number }
): number | undefined {
  const { woken } = refs.archiving
  const { id } = local.entry
  const savedMs = local.row?.dueMs
  const work = workOf(refs, context, local, best)
  const wokenMs = woken.get(id)
  if (work === 'running' && wokenMs !== undefined && context.nowMs < wokenMs + ATTEMPT_MS) return savedMs
  woken.delete(id)
  const firstMs = firstDueMs(local, refs.table)
  if (work === 'none' && (firstMs === undefined || firstMs > wallMs)) return firstMs
  const pauseMs = Math.min(ATTEMPT_MS, Math.max(PAUSE_MS_MIN, refs.table.dropRemovedPinsMs))
  let retryMs = Math.ceil(wallMs) + pauseMs
  if (work === 'none') {
    const endMs = retirementMs(refs, best)
    if (endMs === undefined) return undefined
    // The other nodes then usually find the ref void, and need not write its row again.
    const isCollector = isRefCollector(refs.gc, refs.table, context, best.record)
    if (endMs > wallMs) return isCollector ? endMs : Math.min(endMs + pauseMs, Number.MAX_SAFE_INTEGER)
    retryMs = Math.max(retryMs, Math.ceil(wallMs + Math.min(wallMs - endMs, OVERDUE_MS_MAX)))
  }
  const latestMs = firstMs !== undefined && firstMs > wallMs ? Math.min(firstMs, retryMs) : retryMs
  return savedMs !== undefined && savedMs > wallMs && savedMs <= latestMs ? savedMs : latestMs
}

/** Whether the periodic scans have work on this ref. `failed`: they will try again later. */
function workOf(
  refs: Refs,
  context: RefContext,
  local: LocalRef,
  best: KnownRef
): 'none' | 'running' | 'failed' {
  const collection = collectionOf(refs.gc, refs.table, context, best)
  if (collection !== 'none') return collection
  const isRunning = !mustStore(refs.table, context.holders, local) || needsRenewal(refs, context, local.entry)
  return isRunning ? 'running' : 'none'
}
