/**
 * Accesses: the capabilities to read an encrypted block. There are three kinds: hash and key (version 1);
 * those and the stored size (version 2); those of a page, and a leaf's position in it (version 3). The last
 * two may be followed by the plain node above their block, which is then inlined.
 */
import { concat } from '@cairn/core'
import { CODECS } from '../dag/cid.ts'
import { badDag, decodeLinks } from '../dag/dag-pb.ts'

export const HASH_BYTES = 32
/** The block's SHA-256 and its key. */
export const ACCESS_BYTES = 64
/** Followed by the stored size, which a compressed block's plain size does not determine. */
export const SIZED_ACCESS_BYTES = ACCESS_BYTES + 4
/** Followed by the page's id, and the leaf's start and length. */
const PACKED_ACCESS_BYTES = SIZED_ACCESS_BYTES + HASH_BYTES + 8
/** Marks a packed access in the top byte of the stored size, which is otherwise 0. */
export const PACKED = 1
/** The largest node that is inlined in its access. A file's mode and time take about 70 bytes. */
const INLINED_BYTES_MAX = 128

const MALFORMED = 'an encrypted block has a malformed access'

/** Placeholder for the access to a bucket's node, which the secret alone decrypts. */
export const NO_ACCESS: Uint8Array = new Uint8Array(ACCESS_BYTES)

export const isVersion1 = (access: Uint8Array): boolean => access.length === ACCESS_BYTES

/** Whether the access leads to a page, whose key also decrypts the other files in it. */
export const isPacked = (access: Uint8Array): boolean => access[ACCESS_BYTES] === PACKED

/** The length of an access of version 2 or 3 without an inlined node. */
const ownLength = (access: Uint8Array): number =>
  isPacked(access) ? PACKED_ACCESS_BYTES : SIZED_ACCESS_BYTES

export function uint32(value: number): Uint8Array {
  return Uint8Array.of(value >> 24, value >> 16, value >> 8, value)
}

/** Missing bytes count as zeros. */
export function readUint32(bytes: Uint8Array, at: number): number {
  let value = 0
  for (let i = at; i < at + 4; i++) value = value * 256 + (bytes[i] ?? 0)
  return value
}

/** @param access of version 2 or 3 */
export const storedBytesOf = (access: Uint8Array): number => readUint32(access, ACCESS_BYTES) % 2 ** 24

/** The access that contains a small node with one link, which then needs no block. Otherwise undefined. */
export function inlineNode(node: Uint8Array, children: readonly Uint8Array[]): Uint8Array | undefined {
  const [child, other] = children
  const fits = child?.length === SIZED_ACCESS_BYTES && other === undefined && node.length <= INLINED_BYTES_MAX
  return fits ? concat([child, node]) : undefined
}

/** A view of the node that an access contains. */
export function inlinedNodeIn(access: Uint8Array): Uint8Array | undefined {
  return access.length > ownLength(access) ? access.subarray(ownLength(access)) : undefined
}

/** The node that an access contains, in a buffer of its own, and the access to its child. */
export function inlinedIn(access: Uint8Array): { node: Uint8Array; child: Uint8Array } | undefined {
  const node = inlinedNodeIn(access)
  return node && { node: new Uint8Array(node), child: access.subarray(0, ownLength(access)) }
}

/** Whether the access contains a file's node above its only leaf. Only the links of a file have no name. */
export function inlinesFile(access: Uint8Array): boolean {
  const [link] = decodeLinks(access.subarray(ownLength(access)))
  return link?.name === '' && link.cid[1] === CODECS.raw
}

/** Version 2 writes each access after its length. */
export const withLength = (access: Uint8Array): Uint8Array => concat([Uint8Array.of(access.length), access])

/** Reads what `withLength` wrote. @throws CairnError BAD_DAG */
export function accessAfterLength(bytes: Uint8Array, at: number): Uint8Array {
  const end = at + 1 + (bytes[at] ?? 0)
  return end > bytes.length ? badDag(MALFORMED) : checkAccess(bytes.subarray(at + 1, end))
}

/** Returns the access. @throws CairnError BAD_DAG */
export function checkAccess(access: Uint8Array): Uint8Array {
  return isVersion1(access) || access.length >= ownLength(access) ? access : badDag(MALFORMED)
}
