/** Result types of the client: API responses with parsed CIDs, and aggregates of several responses. */
import type { DagStatus, Digests, Pin, Safety, Usage } from '@cairn/blocks'
import type { PeerId, SeatRules } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Options of a call that can be aborted. */
export interface Signalled {
  signal?: AbortSignal | undefined
}

/** The type, digests and replication status of a CID. */
export interface ContentStat {
  cid: CID
  /** `other` is any block that is not UnixFS, such as a DAG-CBOR document. */
  type: 'file' | 'directory' | 'symlink' | 'other'
  /** Bytes of a file or of that block, or entries of a directory. Unknown for a sharded directory. */
  size: number | undefined
  /** The stored digests of a file. A directory has none. */
  digests: Digests
  status: DagStatus
}

/** The simulated effect of losing some nodes. */
export interface WhatIf {
  /** Totals over all stored data. */
  network: Safety
  /** The pins and refs that would be under-replicated, lost ones first. At most 10,000. */
  affected: Affected[]
  /** The number of further affected ones, none of which has fewer copies. */
  omitted?: number
  /** The number of pins and refs examined. */
  roots: number
}

export interface Affected extends DagStatus {
  /**
   * The reasons why it is retained: `pin NAME`, `ref NAME`, `earlier root of ref NAME`, `digests of pin
   * NAME`.
   */
  names: string[]
}

export interface ProofProgress {
  blocks: number
  bytes: number
}

export interface NodeInfo {
  id: PeerId
  name: string
  version: string
  api: number
  /**
   * `owner`: the shared key whose names every node can update. Only a private network has one.
   */
  network: {
    id: string
    /** Anyone may join. Otherwise a node needs an invite. */
    open: boolean
    /** Each person owns their data. Absent in other networks. */
    personal?: boolean
    replicas: number
    /** Whether the node compresses new blocks. */
    compression: boolean
    /** The copies without which S3 and the file server refuse a write. */
    minCopies: number | 'majority'
    owner?: PeerId
    /** The admission rules of a public network. Absent in other networks. */
    rules?: SeatRules
    /** In a `personal` network: the other nodes with this node's encryption key, whose names it shares. */
    siblings?: readonly PeerId[]
  }
  addresses: string[]
  home: string
  /** Whether it caches the metadata of trees, because other nodes may sleep. */
  cachesTrees?: boolean
  usage: Usage
}

/** The data that a leaving node has yet to hand over. */
export interface LeaveProgress {
  blocks: number
  bytes: number
}

export type * from '@cairn/blocks/api'

/** A root that was given by its CID, and so has no owner, in the shape of a pin. */
export type BareRoot = Omit<Pin, 'owner'>
