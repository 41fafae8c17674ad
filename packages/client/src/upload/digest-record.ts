/**
 * Streaming writer of a digest record. The record is one UnixFS file, cut into leaves and nodes where the
 * hash of a path says so. A changed, added or removed file therefore alters one leaf and its ancestors.
 */
import {
  type Block,
  cidOf,
  type Digested,
  encodeDigested,
  type HashName,
  joinFiles,
  RECORD_HEADER,
  type Root
} from '@cairn/blocks'
import { toUtf8 } from '@cairn/core'
import type { UploadBlock } from '../nodes/upload-blocks.ts'

/** A leaf ends after one file in `LEAF_ODDS`, within these lengths. With all digests that is about 15 kB. */
const LEAF_ODDS = 16
const LEAF_CHARS_MIN = 8 * 1024
const LEAF_CHARS_MAX = 128 * 1024
/** A node ends after one child in `NODE_ODDS`, or at `LINKS_MAX`. */
const NODE_ODDS = 32
const LINKS_MAX = 256

export interface RecordWriter {
  add(file: Digested): void
  /** Removes and returns the blocks that are complete, children first. */
  drain(): UploadBlock[]
  /** Completes all blocks. Returns undefined if no file had a digest. */
  end(): Root['cid'] | undefined
}

/** The top byte of a multiplicative hash. SHA-256 of every path would slow an unchanged backup. */
function quickHash(path: string): number {
  let hash = 0
  for (let i = 0; i < path.length; i++)
    hash = Math.imul(hash ^ (hash >>> 15) ^ path.charCodeAt(i), 0x9e3779b1)
  return hash >>> 24
}

export function createRecordWriter(options: { hash?: HashName }): RecordWriter {
  let text = RECORD_HEADER
  let isEmpty = true
  const complete: Block[] = []
  /** The subtrees that have no parent yet, leaves first. */
  const levels: Pick<Root, 'cid' | 'size'>[][] = []
  const level = (height: number) => {
    levels[height] ??= []
    return levels[height]
  }
  const endLeaf = (): void => {
    const bytes = new TextEncoder().encode(text)
    const cid = cidOf(bytes, options)
    complete.push({ cid, bytes })
    level(0).push({ cid, size: bytes.length })
    text = ''
  }
  const endNode = (height: number): void => {
    const { blocks, root } = joinFiles(level(height).splice(0), options)
    complete.push(...blocks)
    level(height + 1).push(root)
  }
  return {
    add(file) {
      const entry = encodeDigested(file)
      if (entry === '') return
      isEmpty = false
      text += entry
      if (text.length < LEAF_CHARS_MIN) return
      if (quickHash(file.path) % LEAF_ODDS !== 0 && text.length < LEAF_CHARS_MAX) return
      endLeaf()
      for (const [height, byte] of cidOf(toUtf8(file.path)).multihash.digest.entries()) {
        if (byte % NODE_ODDS !== 0 && level(height).length < LINKS_MAX) break
        endNode(height)
      }
    },
    drain: () => complete.splice(0).map((block) => ({ ...block, beside: true })),
    end() {
      if (isEmpty) return undefined
      if (text !== '') endLeaf()
      for (let height = 0; levels.flat().length > 1; height++) if (level(height).length > 0) endNode(height)
      return levels.flat()[0]?.cid
    }
  }
}
