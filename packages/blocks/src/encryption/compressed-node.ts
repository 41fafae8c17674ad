/**
 * Compressed nodes of version 3, for directories with packed files. The hashes and keys of the children are
 * listed once each, and outside the frame: compressing them with names, which a stranger may choose, would
 * let the block's size reveal them.
 */
import { BLOCK_BYTES_MAX, concat } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { digest } from '#hash'
import { compress } from '#zstd'
import { HASHES } from '../dag/cid.ts'
import { badDag, decodeLinks } from '../dag/dag-pb.ts'
import { DEFAULT_CID_BYTES, idOfCid } from '../dag/default-cid.ts'
import { ACCESS_BYTES, checkAccess, HASH_BYTES, inlinedNodeIn, readUint32, uint32 } from './access.ts'
import { type Decrypted, FORMS, type Plaintext, paddedLength } from './block.ts'
import { decompressAtMost, verified } from './compressed-leaf.ts'

const LENGTH_BYTES = 4
/** Before the rest of each access: the index of its hash and key (2), and the length of the rest (1). */
const REFERENCE_BYTES = 3

/** The hash in a link to an inlined node. It is stored as zeros, because a reader can compute it. */
function derivedHashIn(cid: Uint8Array, access: Uint8Array) {
  const node = cid.length === DEFAULT_CID_BYTES && cid[2] === HASHES['sha2-256'] && inlinedNodeIn(access)
  return node ? { hash: cid.subarray(-HASH_BYTES), node } : undefined
}

/** Undefined if this runtime cannot compress. */
export function compressedNodeText(
  bytes: Uint8Array,
  children: readonly Uint8Array[]
): Plaintext | undefined {
  const restBytes = children.reduce((sum, { length }) => sum + REFERENCE_BYTES + length - ACCESS_BYTES, 0)
  const plain = new Uint8Array(LENGTH_BYTES + bytes.length + restBytes)
  plain.set(uint32(bytes.length))
  plain.set(bytes, LENGTH_BYTES)
  const indexes = new Map<string, number>()
  const table: Uint8Array[] = []
  let at = LENGTH_BYTES + bytes.length
  for (const [i, { cid }] of decodeLinks(plain.subarray(LENGTH_BYTES, at)).entries()) {
    const access = children[i] as Uint8Array
    derivedHashIn(cid, access)?.hash.fill(0)
    const [hashAndKey, rest] = [access.subarray(0, ACCESS_BYTES), access.subarray(ACCESS_BYTES)]
    const id = idOfCid(hashAndKey)
    const index = indexes.get(id) ?? table.push(hashAndKey) - 1
    indexes.set(id, index)
    plain.set([index >> 8, index, rest.length], at)
    plain.set(rest, at + REFERENCE_BYTES)
    at += REFERENCE_BYTES + rest.length
  }
  const frame = compress(plain)
  if (frame === undefined) return undefined
  const body = concat([uint32(plain.length), frame])
  const accesses = concat(table)
  return {
    keyInfo: [Uint8Array.of(FORMS.compressedNode), digest('sha2-256', body)],
    bytes: body,
    accesses,
    length: paddedLength(body.length + accesses.length),
    trailer: { form: FORMS.compressedNode, count: table.length }
  }
}

/** Returns the verified node in a buffer of its own, and its accesses. @throws CairnError BAD_DAG */
export async function decompressNode(
  cid: CID,
  { bytes: body, below: table }: Decrypted
): Promise<{ bytes: Uint8Array; children: Uint8Array[] }> {
  const plain = await decompressAtMost(body.subarray(LENGTH_BYTES), readUint32(body, 0), BLOCK_BYTES_MAX)
  let at = LENGTH_BYTES + readUint32(plain, 0)
  const node = new Uint8Array(plain.subarray(LENGTH_BYTES, at))
  const links = decodeLinks(node)
  if (at + links.length * REFERENCE_BYTES > plain.length) badDag('a compressed node is truncated')
  const accesses = new Uint8Array(plain.length - at + links.length * ACCESS_BYTES)
  let filled = 0
  const children = links.map((link) => {
    const [high = 0, low = 0, length = 0] = plain.subarray(at, at + REFERENCE_BYTES)
    const from = (256 * high + low) * ACCESS_BYTES
    at += REFERENCE_BYTES + length
    if (from + ACCESS_BYTES > table.length || at > plain.length) badDag('a compressed node lacks an access')
    const access = accesses.subarray(filled, filled + ACCESS_BYTES + length)
    filled += access.length
    access.set(table.subarray(from, from + ACCESS_BYTES))
    access.set(plain.subarray(at - length, at), ACCESS_BYTES)
    const derived = derivedHashIn(link.cid, checkAccess(access))
    derived?.hash.set(digest('sha2-256', derived.node))
    return access
  })
  return { bytes: await verified(cid, node), children }
}
