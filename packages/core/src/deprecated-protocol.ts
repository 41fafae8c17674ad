/** Deprecated exports of the protocol of 0.3.0, which no node speaks any more. */
import type { BlockKey, PeerId } from './base/block.ts'
import { LEVEL_MAX, levelOfVersion } from './membership/protocol-level.ts'
import type { Membership } from './membership/state.ts'
import type { LoggedBlock } from './refs/rules/inline.ts'
import { MESSAGE_BYTES_MAX, type Message } from './wire.ts'

/** @deprecated Always `LEVEL_MAX`. */
export function networkLevel(_node: unknown): number {
  return LEVEL_MAX
}

/** @deprecated Every peer that is admitted supports `LEVEL_MAX`. */
export function peerLevel({ membership }: { membership: Pick<Membership, 'table'> }, peer: PeerId): number {
  return Math.max(LEVEL_MAX, levelOfVersion(membership.table.known.get(peer)?.member.version ?? ''))
}

/** @deprecated Always empty. */
export function levelHeldBackBy(_node: unknown): PeerId[] {
  return []
}

/** @deprecated Use `MESSAGE_BYTES_MAX`, which applies to every message. */
export function messageBytesMax(_message: Message): number {
  return MESSAGE_BYTES_MAX
}

/** @deprecated Always false: nodes no longer propose inline commits. */
export function mayInline(_node: unknown, _blocks: readonly { bytes: Uint8Array }[]): boolean {
  return false
}

/** @deprecated The size limit of a proposal that carried its blocks. */
export const INLINE_MESSAGE_BYTES_MAX = 1024 * 1024

/** @deprecated No message carries blocks. */
export interface InlineBlock {
  readonly key: BlockKey
  readonly bytes: Uint8Array
  readonly proof: Uint8Array
}

/** @deprecated The core no longer emits these actions. */
export type InlineAction =
  | { type: 'log-blocks'; hash: string; blocks: LoggedBlock[]; token: number | undefined }
  | { type: 'release-blocks'; hash: string }
