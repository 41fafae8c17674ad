/**
 * Outcomes of transfers: replies, failures, lateness and the death of a source. Each frees window space and
 * ends or requeues the blocks concerned.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { endRead, endWant } from './fetch-requests.ts'
import type { FetchAction, Fetches } from './fetch-state.ts'
import { quietSinceMs } from './fetch-timeouts.ts'
import { recordFirstReply } from './hedge.ts'
import { forgetLoad, loadOf, raiseLatency, recordLatency } from './peer-load.ts'
import { recordGap } from './rto.ts'
import { recordBytes, restartMeter } from './throughput.ts'
import { leaveWindow, releaseWindow, type Transfer } from './transfers.ts'
import { type FetchOutcome, isForwarded, queueWant, type Tried, type Want } from './want-list.ts'
import { COPY_UNDER_WAY } from './write-state.ts'

/** How long a repair waits for a copy that a put has queued, ms: 64 MiB at 20 Mbit/s. */
const EXPECTED_MS = 30_000

export function onFetched(
  fetches: Fetches,
  reply: { transfer: number; key: BlockKey; outcome: FetchOutcome; reason?: string },
  nowMs: number
): FetchAction[] {
  const transfer = fetches.transfers.get(reply.transfer)
  if (transfer === undefined || !transfer.keys.has(reply.key)) return []
  const load = loadOf(fetches.loads, transfer.from)
  const elapsedMs = nowMs - transfer.startedMs
  if (transfer.lastReplyMs === undefined) recordLatency(fetches.loads, transfer.from, elapsedMs)
  if (transfer.purpose === 'read') {
    const quietMs = nowMs - quietSinceMs(fetches.loads, transfer)
    if (transfer.lastReplyMs === undefined) recordFirstReply(fetches.hedge, quietMs)
    recordGap(fetches.readRto, quietMs)
    load.answeredRead = Math.max(load.answeredRead, transfer.id)
  }
  if (transfer.purpose === 'repair')
    recordGap(
      fetches.rto,
      nowMs - Math.max(transfer.lastReplyMs ?? transfer.startedMs, transfer.progressMs ?? 0)
    )
  transfer.lastReplyMs = nowMs
  load.lastReplyMs = nowMs
  const want = release(fetches, transfer, reply.key, nowMs)
  if (want === undefined) return []
  if (reply.outcome === 'held') return onDelivered(fetches, want, transfer, nowMs)
  want.tried.push({ peer: transfer.from, outcome: reply.outcome, reason: reply.reason })
  want.sources.delete(transfer.from)
  if (reply.reason === COPY_UNDER_WAY && !want.read && want.expectedUntilMs === undefined) {
    want.expectedUntilMs = nowMs + EXPECTED_MS
    want.notBeforeMs = want.expectedUntilMs
    want.resting = true
  }
  queueWant(fetches.wants, want, nowMs)
  fetches.wakeMs = nowMs
  return []
}

/** Handles a delivered block. A read transfer hands the bytes to the reader without storing them. */
function onDelivered(fetches: Fetches, want: Want, transfer: Transfer, nowMs: number): FetchAction[] {
  if (transfer.purpose === 'repair') {
    recordBytes(fetches.repaired, want.size, nowMs)
    recordBytes(loadOf(fetches.loads, transfer.from).repaired, want.size, nowMs)
  }
  // A forwarded block is stored by the write that asked for it.
  if (transfer.purpose === 'repair' || !want.repair || isForwarded(want)) {
    const actions = endWant(fetches, want, true)
    if (fetches.repairing === 0 && fetches.wants.ready.every(({ size }) => size === 0))
      restartMeter(fetches.repaired)
    return actions
  }
  if (want.read) return endRead(fetches, want, true, nowMs)
  queueWant(fetches.wants, want, nowMs) // a duplicate reply to a finished read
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
    const want = release(fetches, transfer, key, nowMs)
    if (want === undefined) continue
    want.tried.push({ peer: transfer.from, ...why })
    queueWant(fetches.wants, want, nowMs)
  }
  fetches.wakeMs = nowMs
}

/** Requests a late transfer's blocks from another member too. The first delivery wins. */
export function bypassLate(fetches: Fetches, transfer: Transfer, nowMs: number): void {
  leaveWindow(fetches, transfer)
  raiseLatency(fetches.loads, transfer.from, nowMs - (transfer.lastReplyMs ?? transfer.startedMs))
  for (const key of transfer.keys.keys()) {
    const want = fetches.wants.byKey.get(key)
    if (want?.pending.get(transfer.from) === transfer) queueWant(fetches.wants, want, nowMs)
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
  for (const want of fetches.wants.byKey.values()) {
    if (want.reportedBy === peer) want.reportedBy = undefined
    if (want.sources.delete(peer) && want.rank !== undefined) queueWant(fetches.wants, want, nowMs)
  }
  forgetLoad(fetches.loads, peer)
  return actions
}

/** Releases an answered or abandoned block of a transfer. Returns the want that waited for it, if any. */
function release(fetches: Fetches, transfer: Transfer, key: BlockKey, nowMs: number): Want | undefined {
  releaseWindow(fetches, transfer, key)
  fetches.wakeMs = nowMs // window space is free
  const want = fetches.wants.byKey.get(key)
  if (want?.pending.get(transfer.from) !== transfer) return undefined
  want.pending.delete(transfer.from)
  return want
}
