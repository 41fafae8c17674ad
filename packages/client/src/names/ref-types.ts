/** Public types of the client's refs API. */
import type { PeerId, RefTerms, RefUpdateOptions } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { List } from '../nodes/list.ts'
import type { Pin } from '../nodes/types.ts'

export interface RefReceiptInfo {
  peer: PeerId
  name: string
  timeMs: number
  /** The receipt, as the voter signed it. */
  receipt: Uint8Array
}

export interface Ref extends RefTerms {
  /** The encrypted form that nodes see, if the name is hidden. */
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
  /** Later proposals that are not committed. */
  rivals: Ref[]
  /** Committed records that this one does not descend from, until they are resolved. */
  forks: Ref[]
  /** Its lifetime is over: it is no longer listed or resolved, and its data is being collected. */
  expired?: boolean | undefined
}

/** Earlier content of a name that an update mostly discarded. */
export interface Replaced {
  root: CID
  sequence: number
  bytes: number
  /** The temporary pin that retains it, independently of the name. Undefined if pinning failed. */
  pin: Pin | undefined
  /** The reason that pinning failed. */
  reason?: string
  /** True if another node wrote it. Such a state is retained however little it differs. */
  foreign?: boolean
  /** True if it was a bucket. It is retained if the update drops any of its objects. */
  isBucket?: boolean
}

export interface RefOptions {
  /**
   * The owner of the name, by default this client's key. Without a key, the first node if it has the name, or
   * else the network, whose names all nodes share.
   */
  owner?: string
  signal?: AbortSignal | undefined
}

export interface RefListOptions extends RefOptions {
  /** Every owner, strangers included. */
  all?: boolean
  /** Every owner of a private network. Elsewhere this client's key, the first node and its siblings. */
  trusted?: boolean
  /** Adds the refs that store pins, or at least those of backup states. With all pins it is not sorted. */
  pins?: boolean | 'states'
  name?: string
  /** Only the names with this metadata key. */
  metadataKey?: string
}

export interface RefSetOptions extends RefUpdateOptions {
  metadata?: Record<string, string>
  /** Encrypts a new name, as an encrypted put does. An existing name stays as it is. */
  hide?: boolean
  /** Compare-and-swap: updates only if this is the current root. */
  ifMatch?: CID | string
  signal?: AbortSignal | undefined
}

/** A name of the network's key, as its record stores it. */
export interface SharedName {
  readonly owner: PeerId
  readonly name: string
}

/** The refs API, plus the lookups of owners that an upload needs. */
export interface UploadRefs extends Refs {
  /** The ref that `set` would update. Undefined unless it belongs to the network. */
  sharedName(name: string, options: Pick<RefSetOptions, 'hide' | 'signal'>): Promise<SharedName | undefined>
  /** The key of a private network, unless the client has its own. */
  sharedOwner?(signal: AbortSignal | undefined): Promise<PeerId | undefined>
  /** The owner of a new name. */
  creator?(signal: AbortSignal | undefined): Promise<PeerId>
}

/** The root, path and owner that `name/path` resolves to. */
export interface Resolved {
  root: CID
  path: string[]
  ref: { owner: PeerId; name: string; hiddenAs?: string }
  /** The number in `NAME@3`. Absent for the current state. */
  sequence?: number
}

export interface Refs {
  /**
   * The acknowledged state. With `latest`, a majority of the voters is asked.
   * @throws NOT_FOUND, TOO_FEW_REPLICAS
   */
  get(name: string, options?: RefOptions & { latest?: boolean }): Promise<RefState>
  /**
   * Points the ref to a root; `same` leaves the root unchanged. If the update discards most of the old
   * content, that content is pinned for 30 days and reported in `replaced`, unless `keep` is 0.
   * @throws TOO_FEW_REPLICAS, REF_CONFLICT, REF_STALE
   */
  set(
    name: string,
    root: CID | string,
    options?: RefSetOptions
  ): Promise<RefWithReceipts & { replaced?: Replaced }>
  rm(name: string, options?: RefSetOptions): Promise<RefWithReceipts>
  /** The names of the default owners, unless the options select others. */
  list(options?: RefListOptions): List<Ref>
  /** Yields the current state and then each change, until aborted. */
  watch(name: string, options?: RefOptions): AsyncGenerator<RefState, void>
  /** The root of `name`, `name@sequence` or `owner/name`, with the path after it. The longest name wins. */
  resolve(target: string, signal?: AbortSignal): Promise<Resolved>
  /** The candidate owners of a name given without one, in order of precedence. */
  owners(signal?: AbortSignal): Promise<PeerId[]>
  /** The key that signs for this client: its own, or the first node's. */
  owner(signal?: AbortSignal): Promise<PeerId>
}
