/**
 * Write quorum for one block of a put: the members asked, the next targets, and whether the receipts suffice.
 */
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { type Holders, isFullEverywhere, reachableHolders, writeOrder } from '../placement/holders.ts'

/** How many receipts a put waits for: N, a majority of N, or one. */
export type Ack = 'all' | 'quorum' | 'one'

/** Prefix of a failure reason that means no free space. */
export const FULL_PREFIX = 'full: '

/** The state of a write to one member. A `broken` transfer is retried if no other member is left. */
export type AttemptState = 'pending' | 'held' | 'broken' | 'full' | 'failed'

export interface BlockWrite {
  key: BlockKey
  wanted: number
  /** One map per block rather than a set per state: thousands of small blocks are in flight at once. */
  attempts: Map<PeerId, AttemptState>
  failures: string[]
  /** The members that were sent only the claim, and lack the block. */
  absences: number
  /** Whether the bytes are sent with the claim. If so, `absent` is not a valid reply. */
  bytes: boolean
  /** The bytes to send for each copy; 0 if there are none, or their number is unknown. */
  size: number
  /** The route on which a forwarder has failed it. The writer then sends its remaining copies itself. */
  failedRoute?: { to: PeerId; forwarder?: PeerId } | undefined
  /** Cached write targets, and the placement version that they are for. */
  targets: readonly PeerId[]
  targetsVersion: number
}

/** The properties of a put that determine its targets. */
export interface PutMode {
  ack: Ack
  /** The receipts that a block needs however few members can take it (`min-copies.ts`). */
  minimum: number
  /** Whether the put writes tombstones. */
  ends: boolean
  /** Full holders store the blocks in their reserved space. */
  reserve?: boolean
  /** The number of retries of broken transfers so far. */
  resends: number
}

/** A block's write targets in preference order. Cached, because every reply needs them. */
export function writeTargets(
  holders: Holders,
  { ends, reserve }: PutMode,
  block: BlockWrite
): readonly PeerId[] {
  if (block.targetsVersion !== holders.version) {
    block.targets = (ends || reserve ? reachableHolders : writeOrder)(
      holders,
      slotOf(block.key),
      block.wanted
    )
    block.targetsVersion = holders.version
  }
  return block.targets
}

/**
 * The receipts that `ack` requires, capped at the number of write targets, but at least the put's minimum. A
 * member that has answered `full` is no target, although gossip may not have reported that yet.
 */
export function neededFor(holders: Holders, put: PutMode, block: BlockWrite): number {
  const { wanted } = block
  const required = put.ack === 'all' ? wanted : put.ack === 'quorum' ? Math.floor(wanted / 2) + 1 : 1
  let targets = 0
  for (const peer of writeTargets(holders, put, block)) if (block.attempts.get(peer) !== 'full') targets++
  return Math.max(put.minimum, Math.min(required, targets))
}

/**
 * Whether the caller must send the bytes of a claimed block, whatever the other members reply. Where nodes
 * sleep, a holder that has just woken lacks blocks that a stand-in has, and is already fetching them. So the
 * claim goes on to the next members, unless the block seems to be new.
 */
export function needsBytes(holders: Holders, put: PutMode, block: BlockWrite): boolean {
  if (put.ends || block.absences === 0) return false
  if (holders.maySleep.size === 0) return true
  return countOf(block, 'held') === 0 && (block.absences > 1 || countOf(block, 'pending') === 0)
}

/** Whether a settled put reports the block as absent. */
export function isAbsent(holders: Holders, put: PutMode, block: BlockWrite): boolean {
  if (block.absences === 0) return false
  // An unreachable member may still have the claim that the tombstone is to end.
  if (put.ends) return countOf(block, 'broken') === 0
  return holders.maySleep.size === 0 || countOf(block, 'held') < neededFor(holders, put, block)
}

/** `done`: there are enough receipts, or no more are possible. `resend`: only a retry can help. */
export function verdict(holders: Holders, put: PutMode, block: BlockWrite): 'done' | 'wait' | 'resend' {
  const { wanted, attempts } = block
  const receipts = countOf(block, 'held')
  if (receipts >= wanted) return 'done'
  // A member that has just joined a public network is still learning the seats.
  if (holders.everyone.size === 0 && holders.seating !== undefined) return 'wait'
  if (needsBytes(holders, put, block)) return 'done'
  const isPending = countOf(block, 'pending') > 0
  if (isPending && put.ack === 'all') return 'wait'
  if (receipts >= neededFor(holders, put, block)) return 'done'
  if (isPending) return 'wait'
  if (put.resends >= LIMITS.resends) return 'done'
  return writeTargets(holders, put, block).some((peer) => attempts.get(peer) === 'broken') ? 'resend' : 'done'
}

/** Formats `PEER: disk full`, unless the reason already starts with the peer. */
export function failureOf(peer: PeerId, reason: string): string {
  return reason.startsWith(peer) ? reason : `${peer}: ${reason}`
}

export function shortfallReason(holders: Holders, block: BlockWrite): string {
  if (block.failures.length > 0) return [...new Set(block.failures)].slice(-3).join('; ')
  if (countOf(block, 'pending') > 0) return 'still waiting for receipts'
  return isFullEverywhere(holders) ? `${FULL_PREFIX}no node accepts new blocks` : 'waiting for a member'
}

export function countOf({ attempts }: BlockWrite, state: AttemptState): number {
  let count = 0
  for (const one of attempts.values()) if (one === state) count++
  return count
}
