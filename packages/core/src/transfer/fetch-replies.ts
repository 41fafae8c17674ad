/**
 * Outcomes of transfers: replies, failures, lateness and the death of a source. Each frees window space and
 * ends or requeues the blocks concerned.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { endRead, forget } from './fetch-requests.ts'
import type { FetchAction, Fetches } from './fetch-state.ts'
import { quietSinceMs } from './fetch-timeouts.ts'
import { recordFirstReply } from './hedge.ts'
import { forgetLoad, loadOf, raiseLatency, recordLatency } from './peer-load.ts'
import { adaptWindow } from './read-window.ts'
import { recordGap } from './rto.ts'
import { count, restartMeter } from './throughput.ts'
import { leaveWindow, releaseWindow, type Transfer } from './transfers.ts'
import { type FetchOutcome, queueWant, type Tried, type Want } from './want-list.ts'

export function onFetched(
  fetches: Fetches,
  got: { transfer: number; key: BlockKey; outcome: FetchOutcome; reason?: string },
  nowMs: number
): FetchAction[] {
  const transfer = fetches.transfers.get(got.transfer)
  if (transfer === undefined || !transfer.keys.has(got.key)) return []
  const load = loadOf(fetches.loads, transfer.from)
  const tookMs = nowMs - transfer.startedMs
  if (transfer.lastReplyMs === undefined) recordLatency(fetches.loads, transfer.from, tookMs)
  if (transfer.purpose === 'read') {
    const quietMs = nowMs - quietSinceMs(fetches.loads, transfer)
    if (transfer.lastReplyMs === undefined) recordFirstReply(fetches.hedge, quietMs)
    recordGap(fetches.readRto, quietMs)
    adaptWindow(load.window, { tookMs, underWay: load.reading }, LIMITS.fetchWindow, nowMs)
  }
  if (transfer.purpose === 'repair')
    recordGap(fetches.rto, nowMs - (transfer.lastReplyMs ?? transfer.startedMs))
  transfer.lastReplyMs = nowMs
  load.lastReplyMs = nowMs
  const known = release(fetches, transfer, got.key, nowMs)
  if (known === undefined) return []
  if (got.outcome === 'held') return arrived(fetches, known, transfer, nowMs)
  known.tried.push({ peer: transfer.from, outcome: got.outcome, reason: got.reason })
  known.sources.delete(transfer.from)
  queueWant(fetches.wants, known, nowMs)
  fetches.wakeMs = nowMs
  return []
}

/** Handles a delivered block. A read transfer hands the bytes to the reader without storing them. */
function arrived(fetches: Fetches, known: Want, transfer: Transfer, nowMs: number): FetchAction[] {
  if (transfer.purpose === 'repair') count(fetches.repaired, known.size, nowMs)
  if (transfer.purpose === 'repair' || !known.repair) {
    const actions = forget(fetches, known, true)
    if (fetches.repairing === 0 && fetches.wants.ready.every(({ size }) => size === 0))
      restartMeter(fetches.repaired)
    return actions
  }
  if (known.read) return endRead(fetches, known, true, nowMs)
  queueWant(fetches.wants, known, nowMs) // a duplicate reply to a finished read
  return []
}

export function onFetchEnd(
  fetches: Fetches,
  result: { transfer: number; reason: string | undefined },
  nowMs: number
): void {
  const transfer = fetches.transfers.get(result.transfer)
  if (transfer !== undefined)
    abortTransfer(fetches, transfer, { outcome: 'failed', reason: result.reason }, nowMs)
}

export function abortTransfer(
  fetches: Fetches,
  transfer: Transfer,
  why: Omit<Tried, 'peer'>,
  nowMs: number
): void {
  raiseLatency(fetches.loads, transfer.from, fetches.config.hedgeAfterMs)
  for (const key of [...transfer.keys.keys()]) {
    const known = release(fetches, transfer, key, nowMs)
    if (known === undefined) continue
    known.tried.push({ peer: transfer.from, ...why })
    queueWant(fetches.wants, known, nowMs)
  }
  fetches.wakeMs = nowMs
}

/** Requests a late transfer's blocks from another member too. The first delivery wins. */
export function bypassLate(fetches: Fetches, transfer: Transfer, nowMs: number): void {
  leaveWindow(fetches, transfer)
  raiseLatency(fetches.loads, transfer.from, nowMs - (transfer.lastReplyMs ?? transfer.startedMs))
  for (const key of transfer.keys.keys()) {
    const known = fetches.wants.byKey.get(key)
    if (known?.pending.get(transfer.from) === transfer) queueWant(fetches.wants, known, nowMs)
  }
  fetches.wakeMs = nowMs
}

/** Cancels a dead member's transfers and requeues their blocks. */
export function fetchForget(fetches: Fetches, peer: PeerId, nowMs: number): FetchAction[] {
  const actions: FetchAction[] = []
  for (const transfer of [...fetches.transfers.values()]) {
    if (transfer.from !== peer) continue
    abortTransfer(fetches, transfer, { outcome: 'failed', reason: 'died' }, nowMs)
    actions.push({ type: 'cancel-fetch', transfer: transfer.id })
  }
  for (const known of fetches.wants.byKey.values()) {
    if (known.reportedBy === peer) known.reportedBy = undefined
    if (known.sources.delete(peer) && known.rank !== undefined) queueWant(fetches.wants, known, nowMs)
  }
  forgetLoad(fetches.loads, peer)
  return actions
}

/** Releases an answered or abandoned block of a transfer. Returns the want that waited for it, if any. */
function release(fetches: Fetches, transfer: Transfer, key: BlockKey, nowMs: number): Want | undefined {
  releaseWindow(fetches, transfer, key)
  fetches.wakeMs = nowMs // window space is free
  const known = fetches.wants.byKey.get(key)
  if (known?.pending.get(transfer.from) !== transfer) return undefined
  known.pending.delete(transfer.from)
  return known
}
