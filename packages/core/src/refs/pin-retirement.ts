/**
 * The end of a pin's records (`archive.md`). Its collector removes an expired pin, and drops a removed one,
 * each after `dropRemovedPinsMs`. Every node then deletes the states that have become void.
 */
import { committedMs, settledRecord } from './archive-rows.ts'
import { isOver, lifetimeEndMs, wallTimeOf } from './expiry.ts'
import { collectAtOnce, collectionOf, isRefCollector } from './gc.ts'
import { hasRecords, type LocalRef, pruneRef } from './local-ref.ts'
import type { KnownRef } from './rules/entry.ts'
import { addGone, type GoneSet } from './rules/gone-set.ts'
import type { RefRecord } from './rules/record.ts'
import { isDroppable, isVoid } from './rules/void-pins.ts'
import { persistSoon, type RefAction, type RefContext, type Refs } from './state.ts'
import { dropRef, recordChange } from './table.ts'

/** Time for which a pin stays in memory while the node retires it, ms. That takes one write or one vote. */
const RETIRING_MS = 10_000
/** Pause before a pin that has stayed in memory is retired again, ms. */
const RETRY_MS = 3_600_000

/** The wall time from which a settled ref in the archive may be retired. Undefined if it must stay. */
export function retirementMs({ table, gc, roster }: Refs, best: KnownRef): number | undefined {
  const { record } = best
  const after = (ms: number) => Math.min(ms + table.dropRemovedPinsMs, Number.MAX_SAFE_INTEGER)
  if (record.root !== undefined)
    return record.lifetimeMs === 0 ? undefined : after(lifetimeEndMs(best, table.self))
  // The gone set has no signatures.
  const isPrivate = roster !== undefined && record.owner === gc.shared
  return isPrivate && isDroppable(record) ? after(committedMs(best, table.self)) : undefined
}

/** The pins to retire now. This node has ended their claims, for which it has found their records final. */
export function dueRetirements(refs: Refs, context: RefContext): RefRecord[] {
  const { table, gc } = refs
  const { retiring } = refs.archiving
  const { nowMs } = context
  for (const [id, sinceMs] of retiring)
    if (!table.archivable.has(id) || nowMs >= sinceMs + RETRY_MS) retiring.delete(id)
  const wallMs = wallTimeOf(gc, nowMs)
  if (wallMs === undefined || table.archivable.size === 0) return []
  const mayDrop = context.hasOlderMember?.() === false
  const due: RefRecord[] = []
  for (const id of table.archivable.keys()) {
    const best = retiring.has(id) ? undefined : settledRecord(table.stored.get(id) as LocalRef)
    if (best === undefined || wallMs < (retirementMs(refs, best) ?? Number.POSITIVE_INFINITY)) continue
    const { record } = best
    if (record.root === undefined ? !mayDrop : !isOver(gc, table, best, nowMs)) continue
    if (!isRefCollector(gc, table, context, record)) continue
    const collection = collectionOf(gc, table, context, best)
    // The collector's own wait does not count the time that this node was suspended.
    if (collection === 'running') collectAtOnce(gc, record, nowMs)
    if (collection !== 'none') continue
    retiring.set(id, nowMs)
    due.push(record)
  }
  return due
}

export function isRetiring({ archiving }: Refs, id: string, nowMs: number): boolean {
  return nowMs < (archiving.retiring.get(id) ?? Number.NEGATIVE_INFINITY) + RETIRING_MS
}

/** Forgets the records in memory that new bits make void. Archived ones are pruned when they are read. */
export function onGone(refs: Refs, context: RefContext, added: GoneSet): RefAction[] {
  const { table, updates } = refs
  if (!addGone(table.gone, added)) return []
  table.cold.clear()
  refs.antiEntropy.verified.clear()
  for (const [id, local] of table.read)
    if (pruneRef(table.gone, table.self, local) && !hasRecords(local)) table.read.delete(id)
  for (const id of [...table.archivable.keys()]) pruneStored(refs, context, table.stored.get(id) as LocalRef)
  const voided = [...updates.values()].filter(({ record }) => isVoid(table.gone, record))
  for (const { request } of voided) updates.delete(request)
  const outcome = { type: 'failed', reason: 'the pin has been removed' } as const
  return voided.map(({ request }) => ({ type: 'ref-updated', request, outcome }))
}

function pruneStored(refs: Refs, context: RefContext, local: LocalRef): void {
  const { table } = refs
  const { id } = local.entry
  if (!pruneRef(table.gone, table.self, local)) return
  refs.committedHere.delete(id)
  if (hasRecords(local)) {
    recordChange(table, id)
    persistSoon(refs, context, local)
    return
  }
  dropRef(table, id)
  table.voided.add(id)
  refs.dirty.delete(id)
  refs.renewals.delete(id)
  refs.archiving.woken.delete(id)
}

/** Deletes the void states, which ends no claim. Call before each eviction: a pin may be back in memory. */
export function deleteVoided({ table }: Refs): RefAction[] {
  const ids = [...table.voided].filter((id) => !table.stored.has(id))
  table.voided.clear()
  return ids.map((id) => ({ type: 'drop-ref', id }))
}
