/**
 * Write quorum for one block of a put: the members asked, the next targets, and whether the receipts suffice.
 */
import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { actingHolders, type Holders, isFullEverywhere, writeOrder } from '../placement/holders.ts'

/** How many receipts a put waits for: N, a majority of N, or one. */
export type Ack = 'all' | 'quorum' | 'one'

/** Prefix of a failure reason that means no free space. */
export const FULL_MARK = 'full: '

/** What came of asking a member. One that broke off is asked again if no other is left. */
export type Asked = 'pending' | 'held' | 'broken' | 'failed'

export interface BlockWrite {
  key: BlockKey
  wanted: number
  /** One map for each block, not a set for each state: thousands of small blocks are under way at once. */
  asked: Map<PeerId, Asked>
  failures: string[]
  absent: boolean
  /** Whether the bytes are sent, too. Then no member can say that it lacks them. */
  bytes: boolean
  /** The members that can be asked, as they were when the holders had this version. */
  takers: readonly PeerId[]
  takersVersion: number
}

/** The properties of a put that determine its targets. */
export interface Purpose {
  ack: Ack
  /** Whether the claims end. */
  ends: boolean
  /** Full holders store the blocks in their reserved space. */
  reserve?: boolean
  /** How often broken transfers were tried again. */
  resends: number
}

/** The members that can be asked, in the slot's order. It is looked at whenever one has answered. */
export function writeTargets(
  holders: Holders,
  { ends, reserve }: Purpose,
  block: BlockWrite
): readonly PeerId[] {
  if (block.takersVersion !== holders.version) {
    block.takers = (ends || reserve ? actingHolders : writeOrder)(holders, slotOf(block.key), block.wanted)
    block.takersVersion = holders.version
  }
  return block.takers
}

/** How many receipts `ack` asks for, but no more than there are members that could give one. */
export function neededFor(holders: Holders, put: Purpose, block: BlockWrite): number {
  const { wanted } = block
  const asked = put.ack === 'all' ? wanted : put.ack === 'quorum' ? Math.floor(wanted / 2) + 1 : 1
  const living = writeTargets(holders, put, block).length
  return Math.max(1, Math.min(asked, living))
}

/** `done`: there are enough receipts, or nobody could give another. `resend`: only a second try can help. */
export function verdict(holders: Holders, put: Purpose, block: BlockWrite): 'done' | 'wait' | 'resend' {
  const { wanted, absent, asked } = block
  const receipts = countOf(block, 'held')
  if (receipts >= wanted) return 'done'
  // A stranger that has just joined still learns who has a seat.
  if (holders.placement.size === 0 && holders.seating !== undefined) return 'wait'
  if (absent && !put.ends) return 'done' // the bytes must be sent, whatever others answer
  const isPending = countOf(block, 'pending') > 0
  if (isPending && put.ack === 'all') return 'wait'
  if (receipts >= neededFor(holders, put, block)) return 'done'
  if (isPending) return 'wait'
  if (put.resends >= LIMITS.resends) return 'done'
  return writeTargets(holders, put, block).some((peer) => asked.get(peer) === 'broken') ? 'resend' : 'done'
}

/** `PEER: disk full`; a reason that names the peer itself is not led by it once more. */
export function failureOf(peer: PeerId, reason: string): string {
  return reason.startsWith(peer) ? reason : `${peer}: ${reason}`
}

export function shortfallReason(holders: Holders, block: BlockWrite): string {
  if (block.failures.length > 0) return [...new Set(block.failures)].slice(-3).join('; ')
  if (countOf(block, 'pending') > 0) return 'still waiting for receipts'
  return isFullEverywhere(holders) ? `${FULL_MARK}no node accepts new blocks` : 'waiting for a member'
}

export function countOf({ asked }: BlockWrite, state: Asked): number {
  let count = 0
  for (const one of asked.values()) if (one === state) count++
  return count
}
