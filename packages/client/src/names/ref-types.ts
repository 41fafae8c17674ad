/** Refs as an application sees them. */
import type { PeerId, RefTerms, RefWant } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { List } from '../nodes/list.ts'
import type { Ack, Outcome, Pin } from '../nodes/types.ts'

export interface RefReceiptInfo {
  peer: PeerId
  name: string
  timeMs: number
  /** The receipt, as the voter signed it. */
  receipt: Uint8Array
}

export interface Ref extends RefTerms {
  /** What members call it, if its name is hidden from them. */
  hiddenAs?: string
  /** Undefined once the ref is removed. */
  root: CID | undefined
  electorate: { peer: PeerId; name: string }[]
  history: { sequence: number; root: CID | undefined }[]
  metadata: Record<string, string>
  record: Uint8Array
}

export interface RefWithReceipts extends Ref {
  receipts: RefReceiptInfo[]
}

export interface RefState extends RefWithReceipts {
  /** Refs that were begun after it and that no majority acknowledged. */
  rivals: Ref[]
  /** Refs that were acknowledged, too, and are not on its line. */
  forks: Ref[]
}

/** Earlier content of a name, of which little is left. */
export interface Replaced {
  root: CID
  sequence: number
  bytes: number
  /** Keeps it for a while, whatever the name keeps. Undefined if it could not be kept. */
  pin: Pin | undefined
  /** Why it could not be kept. */
  reason?: string
  /** True if another node wrote it. Such a state is retained however little it differs. */
  foreign?: boolean
}

export interface RefOptions {
  /**
   * The owner of the name, by default this client's key. Without a key, the first node if it has the name,
   * else the network, whose names belong to all members.
   */
  owner?: string
  signal?: AbortSignal | undefined
}

export interface RefSetOptions
  extends Pick<RefWant, 'replicas' | 'lifetimeMs' | 'keep' | 'ifSequence' | 'settle' | 'recover' | 'share'> {
  metadata?: Record<string, string>
  /** Hides a new name from members, as a put does that encrypts. An existing name stays as it is. */
  hide?: boolean
  /** Updates only if the ref points to this now. */
  ifMatch?: CID | string
  signal?: AbortSignal | undefined
}

/** A small tree that comes with the name that is to keep it. */
export interface Brought {
  root: CID
  /** A CAR of all its blocks, and of what the metadata names. */
  car: Uint8Array
  ack?: Ack | undefined
}

/** Names that can be made together with what they keep. */
export interface BringingRefs extends Refs {
  /**
   * Makes a new name and stores what comes along, in a single request. Undefined if that did not come about,
   * for whatever reason. Then the ordinary way tells why.
   */
  bring?(
    name: string,
    brought: Brought,
    options: RefSetOptions
  ): Promise<{ ref: RefWithReceipts; stored: Outcome } | undefined>
}

/** What `name/path` leads to, and whose name it is. */
export interface Resolved {
  root: CID
  path: string[]
  ref: { owner: PeerId; name: string; hiddenAs?: string }
}

export interface Refs {
  /**
   * The acknowledged state. With `latest`, a majority of the voters is asked.
   * @throws NOT_FOUND, TOO_FEW_REPLICAS
   */
  get(name: string, options?: RefOptions & { latest?: boolean }): Promise<RefState>
  /**
   * Points the ref to a root; `same` leaves that. Where most of what it pointed to is not in the new content,
   * the old one gets a pin for 30 days, unless `keep` is 0: `replaced` tells of it.
   * @throws TOO_FEW_REPLICAS, REF_CONFLICT, REF_STALE
   */
  set(
    name: string,
    root: CID | string,
    options?: RefSetOptions
  ): Promise<RefWithReceipts & { replaced?: Replaced }>
  rm(name: string, options?: RefSetOptions): Promise<RefWithReceipts>
  /** Those that a name without an owner can mean; with `all`, everybody's. */
  list(options?: RefOptions & { all?: boolean; name?: string }): List<Ref>
  /** The ref now, and again with each change, until the signal. */
  watch(name: string, options?: RefOptions): AsyncGenerator<RefState, void>
  /** The root of `name`, `name@sequence` or `owner/name`, with the path after it. */
  resolve(where: string, signal?: AbortSignal): Promise<Resolved>
  /** Whose a name can be that is given without an owner: the first of them that has it is meant. */
  owners(signal?: AbortSignal): Promise<PeerId[]>
  /** The key that signs for this client: its own, or the first node's. */
  owner(signal?: AbortSignal): Promise<PeerId>
}
