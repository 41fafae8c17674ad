/**
 * Total file size of a tree, computed from blocks read for another purpose. A duplicated file counts twice.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { CODECS, isInlined } from '../dag/cid.ts'
import { cidOfLink, readNode, type UnixfsNode } from '../dag/unixfs.ts'

interface Part {
  /** File bytes that are known without reading another block. */
  bytes: number
  /** The directory's other children. */
  readonly children: readonly string[]
}

export interface ContentSize {
  /** Adds an interior block, in any order. */
  add(cid: CID, bytes: Uint8Array): void
  /** Undefined if a block is missing, or if the root is not a plain tree (a bucket, for example). */
  of(root: CID): number | undefined
}

export function contentSize(): ContentSize {
  const parts = new Map<string, Part>()
  const add = (cid: CID, bytes: Uint8Array): void => {
    try {
      const part = partOf(readNode(cid, bytes), add)
      if (part !== undefined) parts.set(`${cid}`, part)
    } catch (error) {
      if (!CairnError.is(error)) throw error // an unreadable block makes `of` return undefined
    }
  }
  const sumOf = (id: string): number => {
    const part = parts.get(id)
    if (part === undefined) return Number.NaN
    const { children, bytes } = part
    if (children.length === 0) return bytes
    const sum = children.reduce((sum, one) => sum + sumOf(one), bytes)
    parts.set(id, { bytes: sum, children: [] }) // memoized for shared subtrees
    return sum
  }
  return {
    add,
    of(root) {
      const sum = sumOf(`${root}`)
      return Number.isSafeInteger(sum) ? sum : undefined
    }
  }
}

function partOf(node: UnixfsNode, add: ContentSize['add']): Part | undefined {
  if (node.type === 'file') return { bytes: node.size, children: [] }
  if (node.type === 'symlink') return { bytes: 0, children: [] }
  if (node.type !== 'directory' && node.type !== 'shard') return undefined
  const children: string[] = []
  let bytes = 0
  for (const link of node.links) {
    const cid = cidOfLink(link)
    if (isInlined(cid)) add(cid, cid.multihash.digest)
    if (cid.code === CODECS.raw && !isInlined(cid)) bytes += link.size
    else children.push(`${cid}`)
  }
  return { bytes, children }
}
