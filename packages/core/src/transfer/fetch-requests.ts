/**
 * Life cycle of a wanted block: callers add and cancel reads and repairs, and the scheduler ends or postpones
 * them. A read and a repair of the same block share one entry.
 */
import { BLOCK_BYTES_MAX, type BlockKey, type PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { FetchAction, Fetches } from './fetch-state.ts'
import { loadOf } from './peer-load.ts'
import { dropTransfer, type FetchPurpose, type Transfer } from './transfers.ts'
import { dropWant, queueWant, type Want } from './want-list.ts'

/** Window space charged for a block of unknown size, bytes. */
const SIZE_UNKNOWN_BYTES = BLOCK_BYTES_MAX / 2

export interface WantRequest {
  key: BlockKey
  purpose: FetchPurpose
  replicas: number
  /** A member that reported the block, and the size that it reported. */
  source?: PeerId
  size?: number
  /** For a forwarded write: the member that has the block. */
  forwarder?: PeerId | undefined
  notBeforeMs: number
}

/** Adds a block to the want list, or merges the request into its existing entry. */
export function want(fetches: Fetches, request: WantRequest, nowMs: number): void {
  const { key, purpose, source, replicas } = request
  const identity = fetches.wants.byKey.get(key) ?? newWant(fetches, request, nowMs)
  if (identity === undefined) return
  if (source !== undefined && identity.sources.size < LIMITS.readBreadth) identity.sources.add(source)
  if (purpose === 'repair') {
    identity.repair = true
    identity.replicas = replicas
    if (identity.size === SIZE_UNKNOWN_BYTES)
      identity.size = Math.min(request.size ?? identity.size, BLOCK_BYTES_MAX)
    // A member that already failed us cannot shorten the backoff by reporting the block again.
    const isNew = source === undefined || !identity.requestedFrom.has(source)
    if (isNew && nowMs >= (identity.expectedUntilMs ?? nowMs))
      identity.notBeforeMs = Math.min(identity.notBeforeMs, request.notBeforeMs)
  } else if (!identity.read) {
    identity.read = true
    identity.notBeforeMs = nowMs
    identity.deadlineMs = nowMs + fetches.config.readTimeoutMs
    identity.requestedFrom = new Set(identity.pending.keys())
    identity.forwarder = request.forwarder
    // An earlier request may have reached the forwarder before the block did.
    if (request.forwarder !== undefined) identity.requestedFrom.delete(request.forwarder)
    identity.resting = false
    identity.tried = []
  } else if (request.forwarder === undefined) identity.forwarder = undefined
  queueWant(fetches.wants, identity, nowMs)
  fetches.wakeMs = Math.min(fetches.wakeMs, identity.notBeforeMs)
}

function newWant(fetches: Fetches, request: WantRequest, nowMs: number): Want | undefined {
  const { key, purpose, replicas, source, size = SIZE_UNKNOWN_BYTES } = request
  // Anti-entropy finds it again.
  if (purpose === 'repair' && !hasRepairCapacity(fetches, source)) return undefined
  const none = { requestedFrom: new Set<PeerId>(), pending: new Map<PeerId, Transfer>(), tried: [] }
  const never = { notBeforeMs: Number.POSITIVE_INFINITY, deadlineMs: Number.POSITIVE_INFINITY }
  const flags = { read: false, repair: false, resting: false, attempts: 0 }
  const queuePositions = { rank: undefined, dueMs: undefined }
  const identity = { key, replicas, size: Math.min(size, BLOCK_BYTES_MAX), sources: new Set<PeerId>() }
  const want: Want = {
    ...identity,
    sinceMs: nowMs,
    reportedBy: source,
    ...none,
    ...never,
    ...flags,
    ...queuePositions
  }
  fetches.wants.byKey.set(key, want)
  if (source !== undefined) loadOf(fetches.loads, source).reported++
  return want
}

/** Whether the repair queue accepts more blocks reported by this member. */
export function hasRepairCapacity(
  { wants, loads }: Fetches,
  source: PeerId | undefined,
  blocks = 1
): boolean {
  if (wants.byKey.size + blocks > LIMITS.repairQueue) return false
  return source === undefined || (loads.get(source)?.reported ?? 0) + blocks <= LIMITS.repairQueuePerSource
}

/** Removes the want for a block that is now stored. */
export function onWantStored(fetches: Fetches, key: BlockKey): FetchAction[] {
  const identity = fetches.wants.byKey.get(key)
  return identity === undefined ? [] : endWant(fetches, identity, true)
}

/** Cancels the read of a block. A repair of it continues. */
export function cancelRead(fetches: Fetches, key: BlockKey, nowMs: number): FetchAction[] {
  const identity = fetches.wants.byKey.get(key)
  if (identity === undefined || !identity.read) return []
  identity.read = false
  identity.deadlineMs = Number.POSITIVE_INFINITY
  if (!identity.repair) return endWant(fetches, identity, false)
  queueWant(fetches.wants, identity, nowMs)
  fetches.wakeMs = Math.min(fetches.wakeMs, identity.notBeforeMs)
  return []
}

/** Cancels the repairs that are not in a transfer, and that no reader waits for. */
export function cancelQueuedRepairs(fetches: Fetches): FetchAction[] {
  const queued = [...fetches.wants.byKey.values()].filter(({ read, pending }) => !read && pending.size === 0)
  return queued.flatMap((want) => endWant(fetches, want, false))
}

/** Drops a want, and cancels transfers that no other want needs, such as the loser of a hedge. */
export function endWant(fetches: Fetches, addWant: Want, found: boolean): FetchAction[] {
  const { key, pending, reportedBy, read, tried } = addWant
  dropWant(fetches.wants, addWant)
  if (reportedBy !== undefined) loadOf(fetches.loads, reportedBy).reported--
  const actions: FetchAction[] = []
  for (const transfer of pending.values()) {
    if (isNeeded(fetches, transfer)) continue
    dropTransfer(fetches, transfer)
    fetches.wakeMs = 0 // window space is free, so schedule at once
    actions.push({ type: 'cancel-fetch', transfer: transfer.id })
  }
  if (read) actions.push({ type: 'read-finished', key, found, tried })
  return actions
}

/** Whether some want waits for this transfer. */
function isNeeded({ wants }: Fetches, transfer: Transfer): boolean {
  for (const key of transfer.keys.keys()) {
    if (wants.byKey.get(key)?.pending.get(transfer.from) === transfer) return true
  }
  return false
}

/** Ends a read. A repair of the same block continues, after a backoff if the read failed. */
export function endRead(fetches: Fetches, addWant: Want, found: boolean, nowMs: number): FetchAction[] {
  if (!addWant.repair) return endWant(fetches, addWant, found)
  const { key, tried } = addWant
  addWant.read = false
  addWant.deadlineMs = Number.POSITIVE_INFINITY
  addWant.tried = []
  if (found) {
    addWant.requestedFrom = new Set(addWant.pending.keys())
    fetches.wakeMs = nowMs
  } else if (addWant.pending.size === 0) backOff(fetches, addWant, nowMs)
  queueWant(fetches.wants, addWant, nowMs)
  return [{ type: 'read-finished', key, found, tried }]
}

export function timeOutRead(fetches: Fetches, addWant: Want, nowMs: number): FetchAction[] {
  for (const peer of addWant.pending.keys())
    addWant.tried.push({ peer, outcome: 'silent', reason: 'no answer in time' })
  return endRead(fetches, addWant, false, nowMs)
}

export function backOff(fetches: Fetches, addWant: Want, nowMs: number): void {
  const { retryMs, retryMaxMs } = fetches.config
  addWant.notBeforeMs = nowMs + Math.min(retryMs * 2 ** addWant.attempts++, retryMaxMs)
  addWant.resting = true
  addWant.tried = []
  queueWant(fetches.wants, addWant, nowMs)
}
