/** The nodes of one person, and what each person may store. */
import type { BlockKey, OwnerQuota, PeerId, PersonUsage } from '@cairn/core'
import type { Entry } from '@cairn/store'
import type { SizedBlock } from '../api/node.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { Identity } from '../home/identity.ts'

/** The other nodes that have this node's encryption key. */
export interface Siblings {
  /** Their keys, in order of precedence. */
  signers(): readonly Claimer[]
  add(key: Identity): Promise<void>
}

export interface SiblingSearch {
  /**
   * Looks for new siblings, and deposits this node's key if it is missing. Does nothing without an encryption
   * key, or unless each person owns their data. @throws TOO_FEW_REPLICAS
   */
  exchangeKeys(): Promise<void>
  /** Looks for new siblings, unless that was done a moment ago and no peer has been reached since. */
  searchUnlessRecent(): Promise<void>
  /** Call when a peer has connected or come online. It may have the key of a sibling. */
  onPeerReached(): void
}

export interface QuotaReport {
  quota: OwnerQuota
  people?: PersonUsage[]
  /** Whether the usage leaves out holders that have just returned. */
  isProvisional: boolean
}

export interface Quotas {
  /** Proves this node's siblings to these peers, and learns theirs. Never rejects. */
  exchangeSiblings(peers: readonly PeerId[]): Promise<void>
  /** Sets the function that learns of nodes that are proven to be one person's. The answer waits for it. */
  onProofs(listener: (person: readonly PeerId[]) => Promise<void>): void
  /** A node and the siblings that it has proven. */
  nodesOfPerson(node: PeerId): readonly PeerId[]
  /** Reasons for refusing pushed blocks. The others count against their owners until `release`. */
  admit(entries: readonly Entry[]): Promise<{ refused: Map<BlockKey, string>; release(): void }>
  /** This node's own quota, without and with its usage. */
  limits(): OwnerQuota
  measure(): Promise<OwnerQuota>
  /** The same, and among friends what each person offers and uses. */
  report(): Promise<QuotaReport>
  /** `report` for a decision to refuse: it waits briefly while the usage is provisional. */
  confirm(): Promise<QuotaReport>
  /** The least that these blocks would add to that usage. */
  leastCharge(blocks: readonly SizedBlock[], replicas?: number): Promise<number>
  /** Saves this node's accounts for its next start. Call after the last write. */
  save(): Promise<void>
}
