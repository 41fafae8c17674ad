/**
 * Fetch scheduler for reads and repairs: requests, hedging, retries and timeouts. A read also asks the next
 * member when the first is slow (`hedge.ts`) or silent. Repairs run within a window, blocks with the fewest
 * known replicas first.
 */
import { BLOCK_BYTES_MAX, type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import type { DataConfig } from '../base/config.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, mayFetch } from '../placement/holders.ts'
import {
  currentTimeouts,
  failedAtMs,
  givenUpAtMs,
  lateAtMs,
  quietSinceMs,
  silentAtMs
} from './fetch-timeouts.ts'
import { createHedge, type Hedge, recordFirstReply, recordHedge, recordPrimary } from './hedge.ts'
import { forgetLoad, loadOf, raiseLatency, recordLatency } from './peer-load.ts'
import { adaptWindow } from './read-window.ts'
import {
  chargeLimit,
  createRepairThrottle,
  limitedUntilMs,
  type RepairThrottle,
  updateThrottle,
  windowFor
} from './repair-throttle.ts'
import { selectReplica } from './replica-selection.ts'
import { createRtoEstimator, type RtoEstimator, recordGap } from './rto.ts'
import { count, createMeter, type Meter, restartMeter } from './throughput.ts'
import {
  beginTransfer,
  createTransfers,
  dropTransfer,
  type FetchPurpose,
  leaveWindow,
  releaseWindow,
  reserveWindow,
  type Transfer,
  type Transfers
} from './transfers.ts'
import {
  createWants,
  dropWant,
  type FetchOutcome,
  isUnderWay,
  queueWant,
  type Tried,
  unready,
  type Want,
  type Wants,
  wakeWants,
  wantsDeadline
} from './want-list.ts'

/** Window space charged for a block of unknown size, bytes. */
const SIZE_UNKNOWN_BYTES = BLOCK_BYTES_MAX / 2

export type FetchAction =
  /**
   * Fetch these blocks. Report each with `fetched`, and the end of the transfer with `fetch-ended`. `yields`:
   * the source may give its clients priority.
   */
  | {
      type: 'fetch-blocks'
      transfer: number
      from: PeerId
      keys: BlockKey[]
      purpose: FetchPurpose
      yields: boolean
    }
  | { type: 'cancel-fetch'; transfer: number }
  /** A read has ended: the reader got the bytes, or no member delivered them. */
  | { type: 'read-over'; key: BlockKey; found: boolean; tried: Tried[] }

export interface Fetches extends Transfers {
  readonly config: DataConfig
  readonly self: PeerId
  readonly wants: Wants
  /** Repair throughput. */
  readonly repaired: Meter
  readonly pace: RtoEstimator
  readonly hedge: Hedge
  /** Estimator of the gap between replies to reads. */
  readonly readPace: RtoEstimator
  /** Counts of blocks requested for reads in this run. */
  readonly asked: { first: number; hedged: number; again: number }
  readonly throttle: RepairThrottle
  /** No want may start before this. */
  wakeMs: number
}

export function createFetches(self: PeerId, config: DataConfig): Fetches {
  const rates = { repaired: createMeter(), pace: createRtoEstimator(), throttle: createRepairThrottle() }
  const late = {
    hedge: createHedge(),
    readPace: createRtoEstimator(),
    asked: { first: 0, hedged: 0, again: 0 }
  }
  const wakeMs = Number.POSITIVE_INFINITY
  return { config, self, wants: createWants(), ...createTransfers(), ...rates, ...late, wakeMs }
}

export interface WantRequest {
  key: BlockKey
  purpose: FetchPurpose
  replicas: number
  /** A member that reported the block, and the size that it reported. */
  source?: PeerId
  size?: number
  notBeforeMs: number
}

/** Adds a block to the want list, or merges the request into its existing entry. */
export function want(fetches: Fetches, request: WantRequest, nowMs: number): void {
  const { key, purpose, source, replicas } = request
  const known = fetches.wants.byKey.get(key) ?? newWant(fetches, request, nowMs)
  if (known === undefined) return
  if (source !== undefined && known.sources.size < LIMITS.readBreadth) known.sources.add(source)
  if (purpose === 'repair') {
    known.repair = true
    known.replicas = replicas
    if (known.size === SIZE_UNKNOWN_BYTES) known.size = Math.min(request.size ?? known.size, BLOCK_BYTES_MAX)
    // A member that already failed us cannot shorten the backoff by reporting the block again.
    const isNew = source === undefined || !known.asked.has(source)
    if (isNew) known.notBeforeMs = Math.min(known.notBeforeMs, request.notBeforeMs)
  } else if (!known.read) {
    known.read = true
    known.notBeforeMs = nowMs
    known.deadlineMs = nowMs + fetches.config.readTimeoutMs
    known.asked = new Set(known.pending.keys())
    known.resting = false
    known.tried = []
  }
  queueWant(fetches.wants, known, nowMs)
  fetches.wakeMs = Math.min(fetches.wakeMs, known.notBeforeMs)
}

function newWant(fetches: Fetches, request: WantRequest, nowMs: number): Want | undefined {
  const { key, purpose, replicas, source, size = SIZE_UNKNOWN_BYTES } = request
  if (purpose === 'repair' && !hasRepairRoom(fetches, source)) return undefined // anti-entropy finds it again
  const none = { asked: new Set<PeerId>(), pending: new Map<PeerId, Transfer>(), tried: [] }
  const never = { notBeforeMs: Number.POSITIVE_INFINITY, deadlineMs: Number.POSITIVE_INFINITY }
  const flags = { read: false, repair: false, resting: false, attempts: 0 }
  const places = { rank: undefined, dueMs: undefined }
  const about = { key, replicas, size: Math.min(size, BLOCK_BYTES_MAX), sources: new Set<PeerId>() }
  const known: Want = { ...about, sinceMs: nowMs, toldBy: source, ...none, ...never, ...flags, ...places }
  fetches.wants.byKey.set(key, known)
  if (source !== undefined) loadOf(fetches.loads, source).told++
  return known
}

/** Whether the repair queue accepts more blocks reported by this member. */
export function hasRepairRoom({ wants, loads }: Fetches, source: PeerId | undefined, blocks = 1): boolean {
  if (wants.byKey.size + blocks > LIMITS.repairQueue) return false
  return source === undefined || (loads.get(source)?.told ?? 0) + blocks <= LIMITS.repairQueuePerSource
}

/** Removes the want for a block that is now stored. */
export function unwant(fetches: Fetches, key: BlockKey): FetchAction[] {
  const known = fetches.wants.byKey.get(key)
  return known === undefined ? [] : forget(fetches, known, true)
}

/** Cancels the read of a block. A repair of it continues. */
export function unread(fetches: Fetches, key: BlockKey, nowMs: number): FetchAction[] {
  const known = fetches.wants.byKey.get(key)
  if (known === undefined || !known.read) return []
  known.read = false
  known.deadlineMs = Number.POSITIVE_INFINITY
  if (!known.repair) return forget(fetches, known, false)
  queueWant(fetches.wants, known, nowMs)
  fetches.wakeMs = Math.min(fetches.wakeMs, known.notBeforeMs)
  return []
}

export function onFetched(
  fetches: Fetches,
  got: { transfer: number; key: BlockKey; outcome: FetchOutcome; reason?: string },
  nowMs: number
): FetchAction[] {
  const transfer = fetches.transfers.get(got.transfer)
  if (transfer === undefined || !transfer.keys.has(got.key)) return []
  const load = loadOf(fetches.loads, transfer.from)
  const tookMs = nowMs - transfer.startedMs
  if (transfer.heardMs === undefined) recordLatency(fetches.loads, transfer.from, tookMs)
  if (transfer.purpose === 'read') {
    const quietMs = nowMs - quietSinceMs(fetches.loads, transfer)
    if (transfer.heardMs === undefined) recordFirstReply(fetches.hedge, quietMs)
    recordGap(fetches.readPace, quietMs)
    adaptWindow(load.window, { tookMs, underWay: load.reading }, LIMITS.fetchWindow, nowMs)
  }
  if (transfer.purpose === 'repair') recordGap(fetches.pace, nowMs - (transfer.heardMs ?? transfer.startedMs))
  transfer.heardMs = nowMs
  load.heardMs = nowMs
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

export function onFetchEnded(
  fetches: Fetches,
  ended: { transfer: number; reason: string | undefined },
  nowMs: number
): void {
  const transfer = fetches.transfers.get(ended.transfer)
  if (transfer !== undefined)
    abortTransfer(fetches, transfer, { outcome: 'failed', reason: ended.reason }, nowMs)
}

function abortTransfer(fetches: Fetches, transfer: Transfer, why: Omit<Tried, 'peer'>, nowMs: number): void {
  raiseLatency(fetches.loads, transfer.from, fetches.config.hedgeAfterMs)
  for (const key of [...transfer.keys.keys()]) {
    const known = release(fetches, transfer, key, nowMs)
    if (known === undefined) continue
    known.tried.push({ peer: transfer.from, ...why })
    queueWant(fetches.wants, known, nowMs)
  }
  fetches.wakeMs = nowMs
}

/** Starts fetches, hedges silent transfers and cancels those that timed out. */
export function fetchTick(fetches: Fetches, holders: Holders, nowMs: number): FetchAction[] {
  const actions: FetchAction[] = []
  updateThrottle(fetches.throttle, fetches.repairing > 0, nowMs)
  const lateness = currentTimeouts(fetches)
  for (const transfer of fetches.transfers.values()) {
    if (nowMs >= givenUpAtMs(lateness, transfer)) {
      abortTransfer(fetches, transfer, { outcome: 'silent', reason: 'no answer in time' }, nowMs)
      actions.push({ type: 'cancel-fetch', transfer: transfer.id })
    } else if (!transfer.silent && nowMs >= silentAtMs(lateness, transfer)) {
      transfer.silent = true
      transfer.hedged = nowMs < failedAtMs(lateness, transfer)
      raiseLatency(fetches.loads, transfer.from, nowMs - transfer.startedMs)
      fetches.wakeMs = nowMs
    }
    if (!transfer.late && nowMs >= lateAtMs(lateness, transfer)) bypassLate(fetches, transfer, nowMs)
  }
  if (Math.min(fetches.wakeMs, wantsDeadline(fetches.wants)) > nowMs) return actions
  fetches.wakeMs = Number.POSITIVE_INFINITY
  const { wants } = fetches
  wakeWants(wants, nowMs)
  const pass: AssignmentPass = { batches: new Map(), actions, nowMs }
  for (const known of [...wants.reads]) {
    if (nowMs >= known.deadlineMs) actions.push(...giveUp(fetches, known, nowMs))
    else assign(fetches, holders, known, pass)
    if (known.read) fetches.wakeMs = Math.min(fetches.wakeMs, known.deadlineMs)
  }
  assignRepairs(fetches, holders, pass)
  for (const { wants: batch, ...how } of pass.batches.values()) {
    for (let i = 0; i < batch.length; i += LIMITS.fetchKeys) {
      actions.push(fetchFrom(fetches, how, batch.slice(i, i + LIMITS.fetchKeys), nowMs))
    }
  }
  updateThrottle(fetches.throttle, fetches.repairing > 0, nowMs)
  return actions
}

/** Requests a late transfer's blocks from another member too. The first delivery wins. */
function bypassLate(fetches: Fetches, transfer: Transfer, nowMs: number): void {
  leaveWindow(fetches, transfer)
  raiseLatency(fetches.loads, transfer.from, nowMs - (transfer.heardMs ?? transfer.startedMs))
  for (const key of transfer.keys.keys()) {
    const known = fetches.wants.byKey.get(key)
    if (known?.pending.get(transfer.from) === transfer) queueWant(fetches.wants, known, nowMs)
  }
  fetches.wakeMs = nowMs
}

/** Starts repairs within the window, blocks with the fewest known replicas first. */
function assignRepairs(fetches: Fetches, holders: Holders, pass: AssignmentPass): void {
  // Wait for window space for a whole batch, to avoid one request per block.
  if (fetches.repairing > LIMITS.repairWindow - LIMITS.fetchKeys) return
  if (fetches.repairingBytes > (LIMITS.repairWindowBytes * 3) / 4) return
  const { throttle } = fetches
  let passed = 0
  for (const alike of fetches.wants.ready) {
    for (const known of alike) {
      if (fetches.repairing >= LIMITS.repairWindow) return
      const untilMs = limitedUntilMs(throttle, pass.nowMs)
      if (untilMs !== undefined) {
        fetches.wakeMs = Math.min(fetches.wakeMs, untilMs)
        return
      }
      const copies = copiesOf(fetches, holders, known, pass.nowMs)
      if (fetches.repairingBytes >= windowFor(throttle, copies, pass.nowMs)) {
        if (pass.nowMs < throttle.restUntilMs) fetches.wakeMs = Math.min(fetches.wakeMs, throttle.restUntilMs)
        return
      }
      if (fetches.repairing === 0) throttle.copies = copies
      assign(fetches, holders, known, pass)
      // All its sources are busy. After too many such blocks, wait for the next reply.
      if (known.rank !== undefined && ++passed === LIMITS.repairsPassed) return
    }
  }
}

/**
 * The number of known replicas. A block reported by one member counts as a last replica if no other holder is
 * alive, or if anti-entropy has had time to find others; otherwise it counts as 2.
 */
function copiesOf({ config, self }: Fetches, holders: Holders, known: Want, nowMs: number): number {
  const { sources, sinceMs, key, replicas } = known
  if (sources.size !== 1) return Math.max(2, sources.size)
  const isLiving = (id: PeerId) => id !== self && holders.standing.get(id)?.living === true
  const others = holders.placement.order(slotOf(key), replicas).filter(isLiving).length
  return others <= 1 || nowMs >= sinceMs + config.settleMs + config.compareIdleMs ? 1 : 2
}

interface FetchRoute {
  from: PeerId
  purpose: FetchPurpose
  yields: boolean
}

function fetchFrom(
  fetches: Fetches,
  { from, purpose, yields }: FetchRoute,
  wants: readonly Want[],
  nowMs: number
): FetchAction {
  const keys = new Map(wants.map(({ key, size }) => [key, size]))
  const transfer = beginTransfer(fetches, { from, purpose, keys }, nowMs)
  for (const known of wants) known.pending.set(from, transfer)
  return { type: 'fetch-blocks', transfer: transfer.id, from, keys: [...keys.keys()], purpose, yields }
}

export function fetchDeadline(fetches: Fetches): number {
  let next = Math.min(fetches.wakeMs, wantsDeadline(fetches.wants))
  const lateness = currentTimeouts(fetches)
  for (const transfer of fetches.transfers.values()) {
    next = Math.min(next, transfer.silent ? givenUpAtMs(lateness, transfer) : silentAtMs(lateness, transfer))
    if (!transfer.late) next = Math.min(next, lateAtMs(lateness, transfer))
  }
  return next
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
    if (known.toldBy === peer) known.toldBy = undefined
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

/** Drops a want, and cancels transfers that no other want needs, such as the loser of a hedge. */
function forget(fetches: Fetches, known: Want, found: boolean): FetchAction[] {
  const { key, pending, toldBy, read, tried } = known
  dropWant(fetches.wants, known)
  if (toldBy !== undefined) loadOf(fetches.loads, toldBy).told--
  const actions: FetchAction[] = []
  for (const transfer of pending.values()) {
    if (isNeeded(fetches, transfer)) continue
    dropTransfer(fetches, transfer)
    fetches.wakeMs = 0 // window space is free, so schedule at once
    actions.push({ type: 'cancel-fetch', transfer: transfer.id })
  }
  if (read) actions.push({ type: 'read-over', key, found, tried })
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
function endRead(fetches: Fetches, known: Want, found: boolean, nowMs: number): FetchAction[] {
  if (!known.repair) return forget(fetches, known, found)
  const { key, tried } = known
  known.read = false
  known.deadlineMs = Number.POSITIVE_INFINITY
  known.tried = []
  if (found) {
    known.asked = new Set(known.pending.keys())
    fetches.wakeMs = nowMs
  } else if (known.pending.size === 0) backOff(fetches, known, nowMs)
  queueWant(fetches.wants, known, nowMs)
  return [{ type: 'read-over', key, found, tried }]
}

function giveUp(fetches: Fetches, known: Want, nowMs: number): FetchAction[] {
  for (const peer of known.pending.keys())
    known.tried.push({ peer, outcome: 'silent', reason: 'no answer in time' })
  return endRead(fetches, known, false, nowMs)
}

interface AssignmentPass {
  batches: Map<string, FetchRoute & { wants: Want[] }>
  actions: FetchAction[]
  nowMs: number
}

function assign(fetches: Fetches, holders: Holders, known: Want, pass: AssignmentPass): void {
  const { key, read, repair, replicas, pending, asked } = known
  if (pending.size > 0 && (read ? !allSilent(known) : isUnderWay(known))) return
  if (!read && !mayFetch(holders, fetches.self, slotOf(key), replicas)) {
    pass.actions.push(...forget(fetches, known, false)) // another holder came back, or this member is full
    return
  }
  const { from, busyUntilMs, isNobodyLeft } = selectReplica(fetches, holders, known, pass.nowMs)
  if (from === undefined) {
    if (busyUntilMs !== undefined) fetches.wakeMs = Math.min(fetches.wakeMs, busyUntilMs)
    if (isNobodyLeft) {
      if (pending.size === 0) exhausted(fetches, known, pass)
      else unready(fetches.wants, known) // wait for a member that is late
    }
    return // all candidates are busy, so wait for the next reply
  }
  if (read) countAsked(fetches, known)
  else chargeLimit(fetches.throttle, known.size, fetches.config.repairBytesPerSecond, pass.nowMs)
  asked.add(from)
  unready(fetches.wants, known)
  const purpose = repair ? 'repair' : 'read'
  reserveWindow(fetches, { from, purpose, bytes: known.size }, pass.nowMs)
  const yields = repair && !read && copiesOf(fetches, holders, known, pass.nowMs) > 1
  const id = `${purpose} ${yields} ${from}`
  const batch = pass.batches.get(id)
  if (batch === undefined) pass.batches.set(id, { from, purpose, yields, wants: [known] })
  else batch.wants.push(known)
}

function countAsked({ hedge, asked }: Fetches, { pending }: Want): void {
  const [first] = pending.values()
  if (first === undefined) {
    asked.first++
    recordPrimary(hedge, 1)
  } else if (first.hedged) {
    asked.hedged++
    recordHedge(hedge, 1)
  } else asked.again++
}

function allSilent({ pending }: Want): boolean {
  for (const { silent } of pending.values()) if (!silent) return false
  return true
}

/** Handles running out of candidates: a read fails, and a repair retries with backoff up to a limit. */
function exhausted(fetches: Fetches, known: Want, { actions, nowMs }: AssignmentPass): void {
  if (known.read) actions.push(...endRead(fetches, known, false, nowMs))
  else if (known.attempts >= LIMITS.repairAttempts) actions.push(...forget(fetches, known, false))
  else backOff(fetches, known, nowMs)
}

function backOff(fetches: Fetches, known: Want, nowMs: number): void {
  const { retryMs, retryMaxMs } = fetches.config
  known.notBeforeMs = nowMs + Math.min(retryMs * 2 ** known.attempts++, retryMaxMs)
  known.resting = true
  known.tried = []
  queueWant(fetches.wants, known, nowMs)
}
