/**
 * Conditions of inline commits. They are used only far from a full disk, because a voter cannot refuse blocks
 * without leaving the proposal undecided.
 */
import type { PeerId } from '../base/block.ts'
import { type Holders, onlineMembers } from '../placement/holders.ts'
import { type Uplink, unscheduledBytesMax } from '../uplink/uplink.ts'
import type { RefMessage } from './messages.ts'
import { INLINE_BLOCKS_MAX, INLINE_BYTES_MAX, inlineBytes } from './rules/inline.ts'
import type { RefAction, Refs } from './state.ts'

/** Minimum interval between questions about one node's space, ms. */
const PROBE_INTERVAL_MS = 2_000
/** In a larger network, asking every node would cost more than it saves. */
const NODES_MAX = 256
/** Bytes of all inline proposals in flight. They share the connection with failure detection. */
const IN_FLIGHT_BYTES_MAX = 1024 * 1024

type Node = { refs: Refs; holders: Holders; uplink?: Uplink }
type Blocks = readonly { bytes: Uint8Array }[]

function isSupported(node: Node): boolean {
  return node.holders.standing.size <= NODES_MAX && node.refs.roster !== undefined
}

/** Whether these blocks can travel with a proposal now. If not, they must be stored before it. */
export function mayInline(node: Node, blocks: Blocks): boolean {
  if (node.uplink !== undefined && inlineBytes(blocks) > unscheduledBytesMax(node.uplink)) return false
  // A proposer stores the blocks of each lost race, so the handover of a leaving one would never end.
  const isLeaving = !node.holders.standing.has(node.refs.table.self)
  return !isLeaving && isSupported(node) && fitsInline(node.refs, node.holders, blocks)
}

/** Whether the blocks are within the limits, and every online node has ample space. */
export function fitsInline({ inline, table }: Refs, holders: Holders, blocks: Blocks): boolean {
  const bytes = inlineBytes(blocks)
  if (!inline.hasSpace || blocks.length > INLINE_BLOCKS_MAX || bytes > INLINE_BYTES_MAX) return false
  let inFlight = bytes
  for (const write of inline.writes.values()) inFlight += inlineBytes(write.blocks)
  const isReady = (peer: PeerId): boolean =>
    holders.standing.get(peer)?.full === false && (peer === table.self || inline.withSpace.has(peer))
  return inFlight <= IN_FLIGHT_BYTES_MAX && onlineMembers(holders).every(isReady)
}

/** Asks the online nodes that are not known to have space. */
export function probeSpace(node: Node, nowMs: number): RefAction[] {
  const { inline, table } = node.refs
  const isDue = (peer: PeerId): boolean =>
    peer !== table.self && !inline.withSpace.has(peer) && nowMs >= (inline.probeAtMs.get(peer) ?? nowMs)
  const due = onlineMembers(node.holders).filter(isDue)
  if (due.length === 0 || !isSupported(node)) return []
  return due.map((to) => {
    inline.probeAtMs.set(to, nowMs + PROBE_INTERVAL_MS)
    return spaceReport(node.refs, to, true)
  })
}

export function spaceReport({ inline: { hasSpace } }: Refs, to: PeerId, wantsReply = false): RefAction {
  return { type: 'send', to, message: { type: 'ref-space', hasSpace, wantsReply } }
}

export function onSpace(refs: Refs, from: PeerId, message: RefMessage & { type: 'ref-space' }): RefAction[] {
  if (message.hasSpace) refs.inline.withSpace.add(from)
  else refs.inline.withSpace.delete(from)
  return message.wantsReply ? [spaceReport(refs, from)] : []
}

/** Forgets a node that has failed or restarted. */
export function resetInlinePeer({ inline }: Refs, peer: PeerId): void {
  inline.withSpace.delete(peer)
  inline.probeAtMs.delete(peer)
  inline.lagging.delete(peer)
}
