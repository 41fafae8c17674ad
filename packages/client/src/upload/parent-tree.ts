/**
 * The leaves of older formats in the tree that an upload replaces: of fixed size, of encryption version 1, or
 * small and in no page. The upload reproduces them, so that a newer format stores no unchanged file again,
 * even one that was touched or renamed. This is only a hint: they are uploaded as usual, and deduplicated.
 * The tree is read lazily.
 */
import {
  accessTo,
  CHUNK_BYTES,
  CODECS,
  cidOfLink,
  FILE_DEPTH_MAX,
  type GetBlock,
  isPacked,
  isVersion1,
  linksOf,
  PACKED_BYTES_LIMIT,
  readNode,
  walk
} from '@cairn/blocks'
import { CairnError, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { READ_AHEAD_BLOCKS } from '../download/get.ts'

/** The most large files and leaves that are remembered, at about 400 and 30 bytes each. */
const LIMITS = { files: 1_000_000, leaves: 10_000_000 }

export interface ParentTree {
  /** Reads the files of this path or size. Returns whether one of them begins with a fixed-size leaf. */
  hasFixedFile(path: readonly string[], size: number | undefined): Promise<boolean>
  /** Whether this is a fixed-size leaf of a file that was read. */
  hasFixedLeaf(cid: CID): boolean
  /** Whether this leaf is encrypted in version 1, in a small file or one that was read. */
  hasVersion1Leaf(cid: CID): Promise<boolean>
  /** Whether this leaf is a small file that has an encrypted block of its own. */
  hasUnpackedLeaf(cid: CID): Promise<boolean>
}

/** @param onTooLarge called once if the tree exceeds a limit */
export function parentTree(
  rootOf: () => Promise<CID | undefined>,
  fetchBlock: GetBlock,
  onTooLarge?: () => void,
  limits = LIMITS
): ParentTree {
  const fixedLeaves = new Set<number>()
  const version1Leaves = new Set<number>()
  const unpackedLeaves = new Set<number>()
  const byPath = new Map<string, CID>()
  const bySize = new Map<number, { unread: CID[]; hasFixed: boolean }>()
  let indexed: Promise<unknown> | undefined
  let isTooLarge = false

  const fits = (size: number, max: number): boolean => {
    if (size < max) return true
    if (!isTooLarge) onTooLarge?.()
    isTooLarge = true
    return false
  }
  const add = (leaves: Set<number>, cid: CID): void => {
    const prefix = prefixOf(cid)
    if (!leaves.has(prefix) && fits(leaves.size, limits.leaves)) leaves.add(prefix)
  }
  const getBlock: GetBlock = async (cid) => {
    const bytes = await fetchBlock(cid)
    const links = linksOf(cid, bytes)
    // The last chunk of a longer file is never packed, so it shows nothing about an equal small file.
    const areChunks = links.length > 1 && readNode(cid, bytes).type === 'file'
    for (const { cid: child, size = 0 } of links) {
      const access = accessTo(child)
      if (child.code !== CODECS.raw || access === undefined || isPacked(access)) continue
      if (isVersion1(access)) add(version1Leaves, child)
      if (!areChunks && size < PACKED_BYTES_LIMIT) add(unpackedLeaves, child)
    }
    return bytes
  }
  const index = async (): Promise<void> => {
    const root = await rootOf()
    if (root === undefined) return
    const options = { readAhead: READ_AHEAD_BLOCKS, onUnreadable() {}, onLeftOut() {} }
    for await (const entry of walk(root, getBlock, options)) {
      if (entry.type !== 'file' || entry.size <= CHUNK_BYTES || !fits(byPath.size, limits.files)) continue
      byPath.set(entry.path.join('/'), entry.cid)
      const group = bySize.get(entry.size) ?? { unread: [], hasFixed: false }
      group.unread.push(entry.cid)
      bySize.set(entry.size, group)
    }
  }
  /** Adds the file's leading fixed-size leaves, and the one after them. Returns whether it has any. */
  const addFile = async (file: CID): Promise<boolean> => {
    let hasFixed = false
    for await (const { cid, size } of leavesOf(file, getBlock)) {
      hasFixed ||= size === CHUNK_BYTES
      if (hasFixed) add(fixedLeaves, cid)
      if (size !== CHUNK_BYTES) break
    }
    return hasFixed
  }
  const tryFile = async (file: CID | undefined): Promise<boolean> =>
    file !== undefined && (await addFile(file).catch(unusable))
  const indexOnce = (): Promise<unknown> => {
    indexed ??= index().catch(unusable)
    return indexed
  }

  return {
    async hasFixedFile(path, size) {
      await indexOnce()
      const group = bySize.get(size ?? 0)
      if (group !== undefined) {
        for (const file of group.unread.splice(0)) if (await tryFile(file)) group.hasFixed = true
      }
      return (await tryFile(byPath.get(path.join('/')))) || group?.hasFixed === true
    },
    hasFixedLeaf: (cid) => fixedLeaves.has(prefixOf(cid)),
    async hasVersion1Leaf(cid) {
      await indexOnce()
      return version1Leaves.has(prefixOf(cid))
    },
    async hasUnpackedLeaf(cid) {
      await indexOnce()
      return unpackedLeaves.has(prefixOf(cid))
    }
  }
}

async function* leavesOf(
  cid: CID,
  getBlock: GetBlock,
  depth = 0
): AsyncGenerator<{ cid: CID; size: number }, void> {
  const node = readNode(cid, await getBlock(cid))
  if (node.type !== 'file' || depth === FILE_DEPTH_MAX) return
  for (const [i, link] of node.links.entries()) {
    const child = cidOfLink(link)
    if (child.code === CODECS.raw) yield { cid: child, size: node.sizes[i] as number }
    else yield* leavesOf(child, getBlock, depth + 1)
  }
}

/** 48 bits of the hash. A false match only costs deduplication. */
const prefixOf = ({ multihash }: CID): number =>
  multihash.digest.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0)

/** A parent that is damaged, or encrypted with another key, offers nothing to reuse. */
function unusable(error: unknown): false {
  const codes: readonly string[] = ['NOT_FOUND', 'BAD_DAG', 'WRONG_SECRET', 'NEWER_VERSION']
  if (CairnError.is(error) && (codes.includes(error.code) || isUnreadable(error))) return false
  throw error
}
