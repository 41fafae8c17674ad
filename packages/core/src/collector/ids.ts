/**
 * Ids under which references are counted. A *block id* counts references to a block's bytes, which decide its
 * claim. A *node id* also has the codec, and counts references that retain the block's links. They differ
 * because a file may have the same bytes as a directory without retaining its children.
 */
import type { BlockKey } from '../base/block.ts'
import type { BlockLink } from './ports.ts'

/** The multicodec of blocks without links. */
export const RAW_CODEC = 0x55
/** Digits of the multihash's code and length. */
const PREFIX_DIGITS = 4
/** Two blocks with the same 128 bits share a count. That could leak one of them, but never lose one. */
const BLOCK_ID_DIGITS = 32
/** Enough for any safe integer. */
const CODEC_DIGITS = 14

/** @param key a block key or a node id */
export function blockIdOf(key: string): string {
  return key.slice(PREFIX_DIGITS, PREFIX_DIGITS + BLOCK_ID_DIGITS)
}

/** The block id of a leaf, or the node id of an inner node. */
export function idOf({ key, codec }: BlockLink): string {
  return codec === RAW_CODEC ? blockIdOf(key) : key + codec.toString(16).padStart(CODEC_DIGITS, '0')
}

export function isNodeId(id: string): boolean {
  return id.length > BLOCK_ID_DIGITS
}

export function nodeOf(id: string): BlockLink {
  return { key: id.slice(0, -CODEC_DIGITS) as BlockKey, codec: Number.parseInt(id.slice(-CODEC_DIGITS), 16) }
}
