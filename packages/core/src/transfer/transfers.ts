/**
 * Flow-control accounting for fetches. A transfer is one request for blocks to one member, and occupies
 * window space until each block is answered or no longer wanted. Each member has a read window and a repair
 * window; all repairs also share a global window.
 */
import type { BlockKey, PeerId } from '../base/block.ts'
import { type Loads, loadOf } from './peer-load.ts'

export type FetchPurpose = 'read' | 'repair'

export interface Transfer {
  id: number
  from: PeerId
  /** Outstanding blocks, with the window space that each occupies, bytes. */
  keys: Map<BlockKey, number>
  purpose: FetchPurpose
  startedMs: number
  /** The time of its last reply. Undefined before the first. */
  lastReplyMs: number | undefined
  /** When bytes of an unfinished block last arrived at an acceptable rate. */
  progressMs?: number
  /** It was silent for so long that its reads were also sent to another member. */
  silent: boolean
  /** That happened before the timeout, so it counts as a hedge. */
  hedged: boolean
  /** It is a late repair, and no longer occupies the window. */
  late: boolean
}

export interface Transfers {
  readonly transfers: Map<number, Transfer>
  readonly loads: Loads
  /** Repair blocks and bytes in flight. */
  repairing: number
  repairingBytes: number
  nextTransfer: number
}

export function createTransfers(): Transfers {
  return { transfers: new Map(), loads: new Map(), repairing: 0, repairingBytes: 0, nextTransfer: 1 }
}

/** Reserves window space for a block before its transfer starts, so that scheduling accounts for it. */
export function reserveWindow(
  state: Transfers,
  { from, purpose, bytes }: { from: PeerId; purpose: FetchPurpose; bytes: number },
  nowMs: number
): void {
  const load = loadOf(state.loads, from)
  if (load.pending === 0) load.lastReplyMs = nowMs
  load.pending++
  if (purpose === 'read') load.reading++
  else chargeRepair(state, from, 1, bytes)
}

function chargeRepair(state: Transfers, from: PeerId, blocks: number, bytes: number): void {
  state.repairing += blocks
  state.repairingBytes += bytes
  loadOf(state.loads, from).repairingBytes += bytes
}

/** Starts a transfer of blocks whose window space is reserved. */
export function beginTransfer(
  state: Transfers,
  { from, purpose, keys }: Pick<Transfer, 'from' | 'purpose' | 'keys'>,
  nowMs: number
): Transfer {
  const id = state.nextTransfer++
  const times = { startedMs: nowMs, lastReplyMs: undefined, silent: false, hedged: false, late: false }
  const transfer: Transfer = { id, from, keys, purpose, ...times }
  state.transfers.set(id, transfer)
  return transfer
}

/** Releases the window space of a block that was answered or abandoned. */
export function releaseWindow(state: Transfers, transfer: Transfer, key: BlockKey): void {
  const bytes = transfer.keys.get(key) ?? 0
  transfer.keys.delete(key)
  const load = loadOf(state.loads, transfer.from)
  load.pending--
  if (transfer.purpose === 'read') load.reading--
  else if (!transfer.late) chargeRepair(state, transfer.from, -1, -bytes)
  if (transfer.keys.size === 0) state.transfers.delete(transfer.id)
}

/** Removes a late transfer from the repair window. */
export function leaveWindow(state: Transfers, transfer: Transfer): void {
  if (transfer.purpose === 'read' || transfer.late) return
  transfer.late = true
  for (const bytes of transfer.keys.values()) chargeRepair(state, transfer.from, -1, -bytes)
}

/** Drops a transfer that no want needs, releasing its window space. */
export function dropTransfer(state: Transfers, transfer: Transfer): void {
  const load = loadOf(state.loads, transfer.from)
  load.pending -= transfer.keys.size
  if (transfer.purpose === 'read') load.reading -= transfer.keys.size
  leaveWindow(state, transfer)
  state.transfers.delete(transfer.id)
}
