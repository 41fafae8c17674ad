/**
 * Assignment of wanted blocks to members, in one pass: reads first, then repairs within their window and
 * rate limit. Blocks for the same member share a request.
 */
import { type PeerId, slotOf } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, isPeerOnline, isWriteTarget, mayFetch, sleepingHolders } from '../placement/holders.ts'
import { isLineBound, lastProgressMs } from './fetch-progress.ts'
import { backOff, endRead, endWant, timeOutRead } from './fetch-requests.ts'
import type { FetchAction, Fetches } from './fetch-state.ts'
import { recordHedge, recordPrimary } from './hedge.ts'
import { chargeLimit, limitedUntilMs, windowFor } from './repair-throttle.ts'
import { selectReplica } from './replica-selection.ts'
import { recordBytes } from './throughput.ts'
import { beginTransfer, type FetchPurpose, reserveWindow } from './transfers.ts'
import { isForwarded, isInFlight, removeFromReady, type Want, wakeWants } from './want-list.ts'

interface FetchRoute {
  from: PeerId
  purpose: FetchPurpose
  yields: boolean
}

interface AssignmentPass {
  batches: Map<string, FetchRoute & { wants: Want[] }>
  actions: FetchAction[]
  nowMs: number
}

/** Requests every block that may start now. */
export function assignWants(fetches: Fetches, holders: Holders, nowMs: number): FetchAction[] {
  const actions: FetchAction[] = []
  const { wants } = fetches
  wakeWants(wants, nowMs)
  const pass: AssignmentPass = { batches: new Map(), actions, nowMs }
  for (const want of [...wants.reads]) {
    if (nowMs >= want.deadlineMs)
      want.deadlineMs = lastProgressMs(fetches, holders, want) + fetches.config.readTimeoutMs
    if (nowMs >= want.deadlineMs) actions.push(...timeOutRead(fetches, want, nowMs))
    else assign(fetches, holders, want, pass)
    if (want.read) fetches.wakeMs = Math.min(fetches.wakeMs, want.deadlineMs)
  }
  assignRepairs(fetches, holders, pass)
  for (const { wants: batch, ...route } of pass.batches.values()) {
    for (let i = 0; i < batch.length; i += LIMITS.fetchKeys) {
      actions.push(fetchFrom(fetches, route, batch.slice(i, i + LIMITS.fetchKeys), nowMs))
    }
  }
  return actions
}

/** Starts repairs within the window, blocks with the fewest known replicas first. */
function assignRepairs(fetches: Fetches, holders: Holders, pass: AssignmentPass): void {
  // Wait for window space for a whole batch, to avoid one request per block.
  if (fetches.repairing > LIMITS.repairWindow - LIMITS.fetchKeys) return
  if (fetches.repairingBytes > (LIMITS.repairWindowBytes * 3) / 4) return
  const { throttle } = fetches
  const skippedMax = holders.maySleep.size === 0 ? LIMITS.repairsPassed : LIMITS.repairsPassedWithSleepers
  let skipped = 0
  for (const sameRank of fetches.wants.ready) {
    for (const want of sameRank) {
      if (fetches.repairing >= LIMITS.repairWindow) return
      const untilMs = limitedUntilMs(throttle, pass.nowMs)
      if (untilMs !== undefined) {
        fetches.wakeMs = Math.min(fetches.wakeMs, untilMs)
        return
      }
      const replicas = knownReplicasOf(fetches, holders, want, pass.nowMs)
      const windowBytes = isLineBound(fetches, pass.nowMs, want.sources)
        ? LIMITS.repairWindowBytes
        : windowFor(throttle, replicas, pass.nowMs)
      if (fetches.repairingBytes >= Math.min(windowBytes, windowWithinHeadroom(fetches, holders))) {
        if (pass.nowMs < throttle.pausedUntilMs)
          fetches.wakeMs = Math.min(fetches.wakeMs, throttle.pausedUntilMs)
        return
      }
      if (fetches.repairing === 0) throttle.replicas = replicas
      assign(fetches, holders, want, pass)
      // All its sources are busy. After too many such blocks, wait for the next reply.
      if (want.rank !== undefined && ++skipped === skippedMax) return
    }
  }
}

/** Transfers continue when a member becomes nearly full. On a tiny disk they must not fill its headroom. */
function windowWithinHeadroom({ self }: Fetches, { standing }: Holders): number {
  const capacity = standing.get(self)?.capacity ?? 0
  const headroomBytes = (capacity * LIMITS.headroomPercent) / 100
  return capacity === 0 ? LIMITS.repairWindowBytes : headroomBytes / 4
}

/**
 * The number of known replicas. A block reported by one member counts as a last replica if no other holder is
 * alive, or if anti-entropy has had time to find others; otherwise it counts as 2. A sleeping holder cannot
 * report, but probably has a replica. Without it, every night's repair would compete with reads and backups.
 */
function knownReplicasOf({ config, self }: Fetches, holders: Holders, want: Want, nowMs: number): number {
  const { sources, sinceMs, key, replicas, shortage } = want
  if (shortage !== undefined && shortage.copies > 1) return shortage.copies
  if (sources.size !== 1) return Math.max(2, sources.size)
  if (sleepingHolders(holders, slotOf(key), replicas).length > 0) return 2
  const isOnline = (id: PeerId) => id !== self && isPeerOnline(holders, id)
  const others = holders.placement.order(slotOf(key), replicas).filter(isOnline).length
  return others <= 1 || nowMs >= sinceMs + config.settleMs + config.compareIdleMs ? 1 : 2
}

function assign(fetches: Fetches, holders: Holders, want: Want, pass: AssignmentPass): void {
  const { key, read, repair, replicas, pending, requestedFrom } = want
  if (pending.size > 0 && (read ? !want.isOutpaced && !allSilent(want) : isInFlight(want))) return
  const mayStandIn = want.shortage !== undefined && isWriteTarget(holders, fetches.self)
  if (!read && !mayStandIn && !mayFetch(holders, fetches.self, slotOf(key), replicas)) {
    pass.actions.push(...endWant(fetches, want, false)) // another holder came back, or this member is full
    return
  }
  const { from, busyUntilMs, isExhausted } = selectReplica(fetches, holders, want, pass.nowMs)
  if (from === undefined) {
    if (busyUntilMs !== undefined) fetches.wakeMs = Math.min(fetches.wakeMs, busyUntilMs)
    if (isExhausted) {
      if (pending.size === 0) onExhausted(fetches, want, pass)
      else removeFromReady(fetches.wants, want) // wait for a member that is late
    }
    return // all candidates are busy, so wait for the next reply
  }
  if (!read) chargeLimit(fetches.throttle, want.size, fetches.config.repairBytesPerSecond, pass.nowMs)
  else if (!isForwarded(want)) countRequest(fetches, want)
  requestedFrom.add(from)
  want.isOutpaced = false
  removeFromReady(fetches.wants, want)
  const purpose = repair && !isForwarded(want) ? 'repair' : 'read'
  reserveWindow(fetches, { from, purpose, bytes: want.size }, pass.nowMs)
  const yields = repair && !read && knownReplicasOf(fetches, holders, want, pass.nowMs) > 1
  const id = `${purpose} ${read} ${yields} ${from}`
  const batch = pass.batches.get(id)
  if (batch === undefined) pass.batches.set(id, { from, purpose, yields, wants: [want] })
  else batch.wants.push(want)
}

function countRequest({ hedge, requestCounts }: Fetches, { pending }: Want): void {
  const [first] = pending.values()
  if (first === undefined) {
    requestCounts.first++
    recordPrimary(hedge, 1)
  } else if (first.hedged) {
    requestCounts.hedged++
    recordHedge(hedge, 1)
  } else requestCounts.again++
}

function allSilent({ pending }: Want): boolean {
  for (const { silent } of pending.values()) if (!silent) return false
  return true
}

/** Handles running out of candidates: a read fails, and a repair retries with backoff up to a limit. */
function onExhausted(fetches: Fetches, want: Want, { actions, nowMs }: AssignmentPass): void {
  if (want.read) actions.push(...endRead(fetches, want, false, nowMs))
  else if (want.attempts >= LIMITS.repairAttempts) actions.push(...endWant(fetches, want, false))
  else backOff(fetches, want, nowMs)
}

function fetchFrom(
  fetches: Fetches,
  { from, purpose, yields }: FetchRoute,
  wants: readonly Want[],
  nowMs: number
): FetchAction {
  const keys = new Map(wants.map(({ key, size }) => [key, size]))
  const transfer = beginTransfer(fetches, { from, purpose, keys }, nowMs)
  if (purpose === 'repair') recordBytes(fetches.repaired, 0, nowMs) // the first block's time counts too
  for (const want of wants) want.pending.set(from, transfer)
  const isBackground = wants.every(({ read }) => !read)
  return {
    type: 'fetch-blocks',
    transfer: transfer.id,
    from,
    keys: [...keys.keys()],
    purpose,
    yields,
    isBackground,
    isForwarded: wants.every(isForwarded)
  }
}
