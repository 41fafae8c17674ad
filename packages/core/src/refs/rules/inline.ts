/**
 * Inline commits, which nodes before 0.4.0 propose (`../legacy`): the proposal carries the new root's blocks.
 * Invariant: until an inline record is committed, a vote for it implies that its blocks are durable, in that
 * voter's write-ahead log or on a quorum of their holders.
 */
import type { BlockKey } from '../../base/block.ts'
import type { Crypto } from '../../base/crypto.ts'
import { claimantOf, type HeldClaim } from '../../claims/claim.ts'
import type { RefRecord } from './record.ts'
import { claimSequence } from './retention.ts'

/**
 * Metadata key that marks an inline record. Its value is the record's sequence, so a later record that merely
 * copies the metadata is not marked.
 */
export const INLINE_MARK = 'inline'
/** Limits of one commit's blocks. With their claims and the record they fit into one message. */
export const INLINE_BYTES_MAX = 512 * 1024
export const INLINE_BLOCKS_MAX = 256
export const INLINE_MESSAGE_BYTES_MAX = 1024 * 1024
/**
 * Time after which a voter stores the blocks of other holders itself, as surplus replicas, unless it has
 * heard that they have arrived there, ms. Above the proposer's grace period.
 */
export const INLINE_HANDOFF_MS = 5_000

/** A block with the proof of the claim that the ref makes at the record's sequence. */
export interface InlineBlock {
  readonly key: BlockKey
  readonly bytes: Uint8Array
  readonly proof: Uint8Array
}

export interface LoggedBlock {
  readonly key: BlockKey
  readonly bytes: Uint8Array
  /** The form to store, if the sender has chosen one: the same bytes, or a shorter zstd frame. */
  readonly stored?: Uint8Array | undefined
  readonly claim: HeldClaim
  /** If so, the block goes on to the store. Otherwise it waits for `release-blocks`. */
  readonly isHolder: boolean
}

export type InlineAction =
  /**
   * Append the blocks of a record to the write-ahead log. No later `persist-ref` may become durable before
   * they are. From then on they must be readable, also after a crash. With a `token`, answer `ref-persisted`.
   */
  | { type: 'log-blocks'; hash: string; blocks: LoggedBlock[]; token: number | undefined }
  /** The record's blocks are durable on their holders. Discard those of which this node is no holder. */
  | { type: 'release-blocks'; hash: string }

/** A wait for the decision on another node's inline record. */
export interface InlineWait {
  readonly record: RefRecord
  readonly startedMs: number
  queryAtMs: number
}

export interface InlineCommits {
  /** Whether this node has ample free space. */
  hasSpace: boolean
  /** By request. */
  readonly waits: Map<number, InlineWait>
}

export function createInlineCommits(): InlineCommits {
  return { hasSpace: false, waits: new Map() }
}

/** @deprecated Always false: nodes no longer propose inline commits. */
export function mayInline(_node: unknown, _blocks: readonly { bytes: Uint8Array }[]): boolean {
  return false
}

/** Whether the record may have been proposed before its blocks were stored. */
export function isInline({ metadata, sequence, predecessors }: RefRecord): boolean {
  if (predecessors.length !== 1) return false
  return metadata.some(({ key, value }) => key === INLINE_MARK && value === `${sequence}`)
}

export function toLogged(
  record: RefRecord,
  blocks: readonly (InlineBlock & { isHolder: boolean })[],
  sha256: Crypto['sha256']
): LoggedBlock[] {
  const { owner, id, replicas } = record
  const claimant = claimantOf({ kind: 'ref', owner, id }, sha256)
  const sequence = claimSequence(record)
  return blocks.map(({ key, bytes, proof, isHolder }) => {
    return { key, bytes, isHolder, claim: { claimant, sequence, live: true, replicas, proof } }
  })
}

/**
 * Skips signature checks. For inline commits only: their records and claims are signed with the key that
 * every node of a private network has, and their votes arrive over authenticated connections.
 */
export function withoutVerification(crypto: Crypto): Crypto {
  return { sha256: crypto.sha256, sign: crypto.sign, verify: () => true }
}
