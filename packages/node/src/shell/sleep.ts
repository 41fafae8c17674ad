/** The interface of `../sleep`: which nodes are asleep, and the copies that they have confirmed. */
import type { BlockKey, DurableCount, Member, PeerId } from '@cairn/core'
import type { UptimeReport } from '../api/node.ts'
import type { Claimant } from './uploads.ts'

/** What the inventories say of one block. */
export interface ListedCopies {
  /** The sleepers that have confirmed a copy, whoever claims it. */
  readonly asleep: readonly PeerId[]
  /** The sleepers whose copy is known to have a claim of this node's user. Only these count for that user. */
  readonly claimedAsleep: readonly PeerId[]
  /** The same for a claim of this key. */
  asleepWithClaimOf(owner: PeerId): readonly PeerId[]
  /**
   * Whether those claims last until a deferred one arrives. They need not where any node may end them, or
   * where a sleeper has not said whose they are.
   */
  readonly mayAwaitClaim: boolean
  /** Whether an online node lists it too. Its inventory may be seconds behind its store. */
  readonly isOnline: boolean
  /** The online nodes that list it. */
  readonly online: readonly PeerId[]
  /** Whether a node that is gone, but not forgotten, lists it. */
  readonly isOnGoneNode: boolean
  /** The online nodes that had it without a claim of this node's user, when they last published. */
  readonly unclaimedOnline: readonly PeerId[]
}

/** A node's announced limit, and the time since any node saw it. */
export interface NodePresence {
  readonly maxOfflineMs: number
  readonly lastSeenAgoMs: number | undefined
  /** 0 once it counts as gone. */
  readonly goneInMs: number
}

/** Claims or tombstones on blocks, as a put without bytes would make them. */
export interface ClaimRequest {
  readonly upload: string
  readonly replicas: number
  readonly claimants: readonly [Claimant, ...Claimant[]]
  readonly keys: readonly BlockKey[]
}

/** The copies on sleeping nodes, and the claims that wait for them. */
export interface Sleepers {
  /** Whether any node of the network has announced that it sleeps. */
  isActive(): boolean
  /** The sleepers, each with its share of the loss token. */
  lossDigests(): Map<PeerId, string>
  /** The storing sleepers whose inventory has arrived only in part. They may have any block. */
  unlistedSleepers(): PeerId[]
  /** The blocks that no node lists as claimed. Empty unless every storing node has a complete inventory. */
  unlistedBlocks(keys: readonly BlockKey[]): Promise<Set<BlockKey>>
  /** Has an entry for every key, unless no node has announced that it sleeps. */
  listedCopies(keys: readonly BlockKey[]): Promise<Map<BlockKey, ListedCopies>>
  /** Has no entry for a block that no sleeper has confirmed. */
  sleepingCopies(keys: readonly BlockKey[]): Promise<Map<BlockKey, ListedCopies>>
  /**
   * The blocks on which no online or sleeping node lists a claim of these claimants, and for which no claim
   * waits on this node.
   */
  withoutListedClaim(keys: readonly BlockKey[], claimants: readonly string[]): Promise<Set<BlockKey>>
  /**
   * Journals claims on blocks that only sleepers have, under another claim of this node's user, and
   * tombstones that must follow such claims. They are delivered when a holder wakes. Returns the keys that
   * it has taken over.
   */
  deferClaims(request: ClaimRequest, copies: ReadonlyMap<BlockKey, ListedCopies>): Promise<Set<BlockKey>>
  /**
   * Journals tombstones that no reachable holder has stored, for the blocks that a sleeper or a stand-in
   * lists, or whose holders all sleep. They are delivered once such a holder has the block.
   */
  deferTombstones(request: ClaimRequest): Promise<void>
}

/** This node's presence, and its part in the exchange of inventories. */
export interface Sleep {
  /** This node's own limit. */
  readonly maxOfflineMs: number
  /** Whether this node was off for several nights of the last week. */
  isOftenOff(): boolean
  /** Undefined for a node that has announced nothing. */
  presenceOf(id: PeerId): NodePresence | undefined
  uptime(): Promise<UptimeReport>
  /**
   * Counts the copies in the whole network, as if the nodes in `without` were lost. Undefined if no storing
   * node is asleep, or if an online one has not delivered its inventory.
   */
  countCopies(without?: readonly PeerId[]): Promise<DurableCount | undefined>
  start(): void
  onMember(member: Member, was: Member['state'] | undefined): void
  /** Call when the core has received the summaries of these slots. */
  onSummaries(slots: Iterable<number>): void
  /** Call when these unclaimed blocks have been deleted. */
  onCollected(keys: readonly BlockKey[]): void
  /** Call when a node may have been forgotten, or when this node's loss digest may have changed. */
  review(): void
  /** Call when this node turns out to have been restored. Its inventory then begins again. */
  renew(): void
  /** Delivers the last batches of the inventory. Call before the core and the transport stop. */
  farewell(): Promise<void>
}
