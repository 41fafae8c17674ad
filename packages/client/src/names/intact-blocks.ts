/**
 * The reusable part of a state that lacks blocks. A block is intact if it has all its copies, and a file if
 * all its blocks are. A put sends everything else again, so it also heals the blocks with too few copies.
 */
import {
  CODECS,
  cidOfLink,
  dagBlocks,
  encodeDirectory,
  type GetBlock,
  idOfCid,
  isInlined,
  keptAs,
  readNode
} from '@cairn/blocks'
import { isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'

/** Blocks per request. A node looks up as many at a time. */
const COUNTED_AT_ONCE = 512
/** Concurrent reads of nodes, most of which are tiny. */
const READS_MAX = 64

export interface IntactRequest {
  roots: readonly CID[]
  replicas: number
  blocksMax: number
  signal: AbortSignal | undefined
}

/** Reads an unreadable node as an empty directory, so that nothing below it is found. */
export function skippingUnreadable(getBlock: GetBlock): GetBlock {
  return (cid) =>
    getBlock(cid).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
      return encodeDirectory([])
    })
}

/** The ids of the intact blocks below the roots, without the nodes of files that are not intact. */
export async function intactBlocks(
  nodes: Nodes,
  getBlock: GetBlock,
  { roots, replicas, blocksMax, signal }: IntactRequest
): Promise<Set<string>> {
  const ids = new Set<string>()
  /** The nodes among them that may be those of damaged files. */
  const unchecked = new Set<string>()
  const count = async (cids: readonly CID[]): Promise<void> => {
    const call = jsonPost('/v1/copies', { cids: cids.map(String), replicas }, signal)
    const { copies } = (await nodes.anyJson({ ...call, repeatable: true })) as { copies: number[] }
    for (const [i, cid] of cids.entries()) {
      if ((copies[i] ?? 0) < replicas || ids.size >= blocksMax) continue
      ids.add(idOfCid(cid.bytes))
      if (cid.code !== CODECS.raw) unchecked.add(idOfCid(cid.bytes))
    }
  }
  async function* blocks() {
    for (const root of roots)
      yield* dagBlocks(root, skippingUnreadable(getBlock), { unread: true, readAhead: READS_MAX })
  }
  const batch: CID[] = []
  for await (const { cid } of blocks()) if (batch.push(cid) === COUNTED_AT_ONCE) await count(batch.splice(0))
  if (batch.length > 0) await count(batch)

  for await (const { cid, bytes } of blocks()) {
    if (cid.code === CODECS.raw) continue
    const node = readNode(cid, bytes)
    // An empty directory may stand for an unreadable file.
    const isDirectory = node.type !== 'file' && node.type !== 'symlink' && node.links.length > 0
    if (isDirectory || (await isIntactFile(cid, ids, getBlock))) unchecked.delete(idOfCid(cid.bytes))
  }
  for (const id of unchecked) ids.delete(id)
  return ids
}

/** The intact ones among the files of an encrypted tree. @param getBlock must decrypt */
export async function intactFiles(
  files: ReadonlyMap<string, CID>,
  ids: ReadonlySet<string>,
  getBlock: GetBlock
): Promise<Map<string, CID>> {
  const intact = new Map<string, CID>()
  for (const [text, cid] of files) if (await isIntactFile(cid, ids, getBlock)) intact.set(text, cid)
  return intact
}

async function isIntactFile(cid: CID, ids: ReadonlySet<string>, getBlock: GetBlock): Promise<boolean> {
  if (isInlined(cid) || !ids.has(idOfCid(keptAs(cid).bytes))) return false
  if (cid.code === CODECS.raw) return true
  try {
    const node = readNode(cid, await getBlock(cid))
    for (const link of node.type === 'symlink' ? [] : node.links)
      if (!(await isIntactFile(cidOfLink(link), ids, getBlock))) return false
    return true
  } catch (error) {
    if (isUnreadable(error)) return false
    throw error
  }
}
