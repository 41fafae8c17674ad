/**
 * Questions about a bucket's block that are answered from its bytes, without decoding its links. Decoding a
 * node takes a hundred times as long, and every put looks up a key that is usually absent.
 */
import { CairnError } from '@cairn/core'
import { readVarint, utf8 } from '../dag/dag-pb.ts'
import { nameOfKey } from './keys.ts'

const LINK = 0x12
const LINK_CID = 0x0a
const LINK_NAME = 0x12

/** Where the content of UnixFS field 15 begins. Undefined if the block is not written as Cairn writes it. */
function extensionAt(
  bytes: Uint8Array,
  onName?: (start: number, length: number) => void
): number | undefined {
  const at = { offset: 0 }
  const next = (expected: number) => bytes[at.offset++] === expected
  while (bytes[at.offset] === LINK) {
    at.offset++
    const end = readVarint(bytes, at) + at.offset
    if (onName !== undefined) {
      if (!next(LINK_CID)) return undefined
      at.offset = readVarint(bytes, at) + at.offset
      if (!next(LINK_NAME)) return undefined
      const length = readVarint(bytes, at)
      onName(at.offset, length)
    }
    at.offset = end
  }
  // Data, its type Directory, and the tag of field 15.
  const isBucket = next(0x0a) && readVarint(bytes, at) > 0 && next(0x08) && next(0x01) && next(0x7a)
  return isBucket && readVarint(bytes, at) > 0 ? at.offset : undefined
}

/** The number of a bucket block's first field, which tells its format. @throws CairnError BAD_DAG */
export function firstFieldOf(bytes: Uint8Array): number | undefined {
  const at = extensionAt(bytes)
  return at === undefined ? undefined : (bytes[at] ?? 0) >> 3
}

/**
 * True only for a leaf that has the key `first` and lacks `key`. Any other block must be decoded.
 * @throws CairnError BAD_DAG
 */
export function isLeafWithout(bytes: Uint8Array, key: string, first: string): boolean {
  const wanted = utf8.encode(nameOfKey(key))
  const expected = utf8.encode(nameOfKey(first))
  const found = { wanted: false, expected: false }
  const at = extensionAt(bytes, (start, length) => {
    found.wanted ||= length === wanted.length && startsAt(bytes, start, wanted)
    found.expected ||= length === expected.length && startsAt(bytes, start, expected)
  })
  return isLevelZero(bytes, at) && found.expected && !found.wanted
}

/** Whether the block is a leaf of a bucket's tree. Accepts any bytes. */
export function isBucketLeaf(bytes: Uint8Array): boolean {
  try {
    return isLevelZero(bytes, extensionAt(bytes))
  } catch (error) {
    if (CairnError.is(error, 'BAD_DAG')) return false
    throw error
  }
}

/** Field 1 of the extension is the level. */
function isLevelZero(bytes: Uint8Array, at: number | undefined): boolean {
  return at !== undefined && bytes[at] === 0x08 && bytes[at + 1] === 0
}

/** Compares from the end, because the keys of one node share a prefix. */
function startsAt(bytes: Uint8Array, start: number, part: Uint8Array): boolean {
  for (let i = part.length - 1; i >= 0; i--) if (bytes[start + i] !== part[i]) return false
  return true
}
