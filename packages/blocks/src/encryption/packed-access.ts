/** The fields of an access to a packed leaf: its page, and its position there. */
import { concat } from '@cairn/core'
import { ACCESS_BYTES, HASH_BYTES, PACKED, readUint32, SIZED_ACCESS_BYTES, uint32 } from './access.ts'

/**
 * A packed file of at most this size has no entry in the digest record. An entry takes 200 bytes even when it
 * is compressed, which is about as much as such a file.
 */
export const UNRECORDED_BYTES_MAX = 512

export interface Page {
  /** Its hash, key and stored size. */
  readonly access: Uint8Array
  readonly id: Uint8Array
}

/** The position of a leaf in its page. */
interface Span {
  readonly start: number
  readonly length: number
}

/** @param node the node above the leaf, to inline */
export function packedAccess(page: Page, { start, length }: Span, node?: Uint8Array): Uint8Array {
  const access = concat([page.access, page.id, uint32(start), uint32(length), ...(node ? [node] : [])])
  access[ACCESS_BYTES] = PACKED
  return access
}

export function pageIn(packed: Uint8Array): Page {
  const id = packed.subarray(SIZED_ACCESS_BYTES, SIZED_ACCESS_BYTES + HASH_BYTES)
  return { access: packed.subarray(0, SIZED_ACCESS_BYTES), id }
}

export function spanOf(packed: Uint8Array): Span {
  const at = SIZED_ACCESS_BYTES + HASH_BYTES
  return { start: readUint32(packed, at), length: readUint32(packed, at + 4) }
}
