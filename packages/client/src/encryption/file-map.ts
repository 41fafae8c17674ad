/** The files of an encrypted tree, for an update that reuses them. */
import { CODECS, cidOfLink, dagBlocks, type GetBlock, isLeafFile, readNode, textOfCid } from '@cairn/blocks'
import { type AccessTable, createAccessTable } from '@cairn/blocks/internal'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from './decrypting-reader.ts'

/** Concurrent reads of a tree's nodes: one client batch. */
const READS_MAX = 64

/** In an encrypted tree, bytes must be a view of the decrypted directory, whose buffer has the accesses. */
export type LazyCid = CID | Uint8Array

export const decodeLazy = (cid: LazyCid): CID =>
  ArrayBuffer.isView(cid) ? cidOfLink({ name: '', cid, size: 0 }) : cid

/**
 * The readable CIDs of an encrypted tree's files and of its digest record's leaves, by plaintext CID.
 * Undefined for unencrypted content.
 */
export async function encryptedFiles(
  reader: Pick<DecryptingReader, 'head' | 'fetchBlock'>,
  root: CID,
  signal?: AbortSignal
): Promise<ReadonlyMap<string, CID> | undefined> {
  const head = await reader.head(root, { signal })
  if (head === undefined) return undefined
  const getBlock: GetBlock = (cid) => reader.fetchBlock(cid, { signal })
  const files = await filesBelow(head.root.cid, getBlock)
  for await (const { cid } of head.digests ? dagBlocks(head.digests.cid, getBlock, { unread: true }) : [])
    if (cid.code === CODECS.raw) files.add(cid)
  return files.map
}

/** Most files need no read, which makes this faster than a walk. */
async function filesBelow(root: CID, getBlock: GetBlock): Promise<AccessTable> {
  const files = createAccessTable()
  const visited = new Set<string>()
  const pending: LazyCid[] = [root]
  const visit = async (lazy: LazyCid): Promise<void> => {
    const cid = decodeLazy(lazy)
    const text = textOfCid(cid.bytes)
    if (visited.has(text)) return
    visited.add(text)
    if (cid.code === CODECS.raw) return void files.add(cid) // the tree is one small file
    const node = readNode(cid, await getBlock(cid))
    if (node.type === 'file') files.add(cid)
    if (node.type !== 'directory' && node.type !== 'shard') return
    for (const link of node.links) {
      const child = cidOfLink(link)
      if (isLeafFile(child)) files.add(child)
      else pending.push(link.cid)
    }
  }
  while (pending.length > 0) await Promise.all(pending.splice(-READS_MAX).map(visit))
  return files
}
