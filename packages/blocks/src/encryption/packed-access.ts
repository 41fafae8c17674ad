/** The fields of an access to a packed leaf: its page, and its position there. */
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

/**
 * @param node the node above the leaf, to inline
 * @param allocate returns the array to fill
 */
export function packedAccess(
  page: Page,
  { start, length }: Span,
  node?: Uint8Array,
  allocate = (bytes: number): Uint8Array => new Uint8Array(bytes)
): Uint8Array {
  const spanAt = SIZED_ACCESS_BYTES + HASH_BYTES
  const access = allocate(spanAt + 8 + (node?.length ?? 0))
  access.set(page.access)
  access.set(page.id, SIZED_ACCESS_BYTES)
  access.set(uint32(start), spanAt)
  access.set(uint32(length), spanAt + 4)
  if (node !== undefined) access.set(node, spanAt + 8)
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
