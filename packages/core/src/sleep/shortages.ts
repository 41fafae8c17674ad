/**
 * Shortages: blocks that the inventories list on fewer nodes than their replication factor. The missing
 * copies go where a put would send them: to the first online members of the preference list that have space
 * and lack the block. So a member stands in for a sleeping holder, but only while a copy is really missing.
 */
import { hasReachedHeadroom } from '../anti-entropy/headroom.ts'
import type { PeerId } from '../base/block.ts'
import {
  actingHolders,
  type Holders,
  isPeerOnline,
  isUncounted,
  isWriteTarget,
  writeOrder
} from '../placement/holders.ts'
import { blocksOfSlot, type Census, type CensusEntry } from './census.ts'
import { isClaimedCopy, type SlotRows } from './listed-copies.ts'
import type { BlockId } from './row.ts'

export interface ShortageView {
  readonly self: PeerId
  readonly holders: Holders
  /** The origins of the inventories, by source number. */
  readonly origins: ReadonlyMap<number, PeerId>
}

export interface Shortage {
  slot: number
  id: BlockId
  replicas: number
  /** The claimed ones, on the nodes that keep their places, online or not. */
  copies: number
  /** The online nodes that have it. */
  sources: PeerId[]
  /** Whether this member is no holder of the block, and will have to hand its copy off. */
  isStandIn: boolean
  /** Whether a node that is gone had a copy. Otherwise the block is new, and has never had all its copies. */
  hasLostCopy: boolean
}

/** Undefined if the blocks of a census entry need no further copy. */
function shortCopies({ holders, origins }: ShortageView, entry: CensusEntry) {
  const stored = entry.copies.flatMap((copy) => {
    const node = origins.get(copy.source)
    return node !== undefined && holders.standing.has(node) ? { ...copy, node } : []
  })
  const nodes = stored.map(({ node }) => node)
  const listed = stored.filter((copy) => isClaimedCopy(entry, copy))
  const online = listed.filter(({ node }) => isPeerOnline(holders, node))
  // A sleeper may not know that the factor has changed.
  const replicas = Math.max(0, ...(online.length > 0 ? online : listed).map((copy) => copy.replicas))
  const copies = listed.filter(({ node }) => !isUncounted(holders, node)).length
  return copies < replicas ? { nodes, replicas, copies, sources: online.map(({ node }) => node) } : undefined
}

/** The same, and also undefined if this member has the blocks. */
function lackedCopies(view: ShortageView, entry: CensusEntry) {
  const short = shortCopies(view, entry)
  return short?.nodes.includes(view.self) ? undefined : short
}

/** Whether this member lacks any block that has too few copies. Only then must the slots be searched. */
export function lacksShortBlocks(view: ShortageView, census: Census): boolean {
  return [...census.values()].some((entry) => lackedCopies(view, entry) !== undefined)
}

/**
 * Whether this member can stand in, and still fetch its own share of the missing copies before it reaches its
 * headroom. That share is estimated: the members that lack a block are equally likely to be its holder.
 */
export function hasSpaceToStandIn(
  view: ShortageView,
  census: Census,
  { freeBytes, capacity }: { freeBytes: number; capacity: number }
): boolean {
  let ownBytes = 0
  for (const entry of census.values()) {
    const short = lackedCopies(view, entry)
    if (short === undefined) continue
    const lacking = Math.max(1, view.holders.placement.size - short.nodes.length)
    ownBytes += entry.bytes * Math.min(1, (short.replicas - short.copies) / lacking)
  }
  return !hasReachedHeadroom({ freeBytes: freeBytes - ownBytes, capacity })
}

/**
 * The shortages of a slot that this member is to repair now.
 * @param isRecent whether the slot has got a block in the last hours. If a new block has two copies, the next
 * is left to its holder, which usually wakes within a day. A stand-in would cost a transfer every night.
 * @returns `isWaiting`: it lacks another short block, which may become its duty when the view changes
 */
export function shortagesOfSlot(
  view: ShortageView & { mayStandIn: boolean },
  slot: number,
  rows: SlotRows,
  isRecent = false
) {
  const due: Shortage[] = []
  let isWaiting = false
  for (const [id, entry] of blocksOfSlot(rows)) {
    const short = lackedCopies(view, entry)
    if (short === undefined) continue
    const { nodes, replicas, copies, sources } = short
    const lacking = writeOrder(view.holders, slot, replicas).filter((node) => !nodes.includes(node))
    const isStandIn = !actingHolders(view.holders, slot, replicas).includes(view.self)
    const hasLostCopy = entry.copies.length > nodes.length
    const mayStandIn = view.mayStandIn && (!isRecent || hasLostCopy || copies < 2)
    const isDue = !isStandIn || (mayStandIn && lacking.slice(0, replicas - copies).includes(view.self))
    if (isDue && sources.length > 0) due.push({ slot, id, replicas, copies, sources, isStandIn, hasLostCopy })
    else isWaiting = true
  }
  return { due, isWaiting }
}

/**
 * Sorts shortages by their copies. Among equals, lost copies go first: every state of a backup needs those
 * blocks, and only the newest need the new ones. Next come the blocks that depend on a laptop's few hours:
 * those that no steady peer has, and those that no steady peer could receive instead of this member. Its own
 * blocks come before those that it would have to hand off.
 * @param steady the peers that are always on, as far as this member knows
 */
export function inRepairOrder(
  holders: Holders,
  shortages: readonly Shortage[],
  steady: readonly PeerId[]
): Shortage[] {
  const recipients = steady.filter((peer) => isWriteTarget(holders, peer))
  const easeOf = ({ sources }: Shortage): number => {
    if (!steady.some((peer) => sources.includes(peer))) return 0
    return recipients.every((peer) => sources.includes(peer)) ? 1 : 2
  }
  return shortages.toSorted(
    (a, b) =>
      a.copies - b.copies ||
      Number(b.hasLostCopy) - Number(a.hasLostCopy) ||
      easeOf(a) - easeOf(b) ||
      Number(a.isStandIn) - Number(b.isStandIn)
  )
}

/** A steady peer is overloaded once it has this many times as much to send as another that has the block. */
const BUSIER_FACTOR = 1.1

/**
 * The sources that a shortage should leave to other blocks. A repair ends when its busiest uplink is done,
 * so a block that several steady peers have comes from the one that has the least else to send.
 */
export function overloadedSources(
  view: ShortageView,
  census: Census,
  steady: readonly PeerId[]
): (shortage: Pick<Shortage, 'sources'>) => PeerId[] {
  const backlogs = new Map<PeerId, number>()
  for (const entry of census.values()) {
    const senders = shortCopies(view, entry)?.nodes.filter((node) => steady.includes(node)) ?? []
    for (const node of senders) backlogs.set(node, (backlogs.get(node) ?? 0) + entry.bytes / senders.length)
  }
  const backlogOf = (peer: PeerId): number => backlogs.get(peer) ?? 0
  return ({ sources }) => {
    const candidates = sources.filter((peer) => steady.includes(peer))
    const least = Math.min(...candidates.map(backlogOf))
    return candidates.filter((peer) => backlogOf(peer) > BUSIER_FACTOR * least)
  }
}
