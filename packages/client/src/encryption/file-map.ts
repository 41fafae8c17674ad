/** The files and directories of an encrypted tree, for an update that reuses them. */
import {
  type AccessTable,
  accessTo,
  CODECS,
  cidOfLink,
  createAccessTable,
  createStoredNodes,
  dagBlocks,
  type GetBlock,
  idOfCid,
  isLeafFile,
  readNode,
  type StoredDirectories,
  type StoredNodes
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { createYielder } from '../nodes/wait.ts'
import type { DecryptingReader } from './decrypting-reader.ts'

/** Concurrent reads of a tree's nodes: one client batch. */
const READS_MAX = 64

/** In an encrypted tree, bytes must be a view of the decrypted directory, whose buffer has the accesses. */
export type LazyCid = CID | Uint8Array

export const decodeLazy = (cid: LazyCid): CID =>
  ArrayBuffer.isView(cid) ? cidOfLink({ name: '', cid, size: 0 }) : cid

/** The readable CIDs of an encrypted tree's files and of its digest record's leaves, by plaintext CID. */
export interface EncryptedFiles extends ReadonlyMap<string, CID> {
  /** Absent if the tree has content in an older format, which is reused file by file. */
  readonly directories?: StoredDirectories | undefined
}

/** Undefined for unencrypted content. */
export async function encryptedFiles(
  reader: Pick<DecryptingReader, 'head' | 'fetchBlock'>,
  root: CID,
  signal?: AbortSignal
): Promise<EncryptedFiles | undefined> {
  const head = await reader.head(root, { signal })
  if (head === undefined) return undefined
  const getBlock: GetBlock = (cid) => reader.fetchBlock(cid, { signal })
  const directories = head.hasVersion1Leaves || head.hasUnpackedFiles ? undefined : createStoredNodes()
  const files = await filesBelow(head.root.cid, getBlock, directories)
  for await (const { cid } of head.digests ? dagBlocks(head.digests.cid, getBlock, { unread: true }) : [])
    if (cid.code === CODECS.raw) files.add(cid)
  return Object.assign(files.map, { directories })
}

/** Most files need no read, which makes this faster than a walk. */
async function filesBelow(root: CID, getBlock: GetBlock, nodes?: StoredNodes): Promise<AccessTable> {
  const files = createAccessTable()
  /** By access, because equal nodes may have been encrypted differently. */
  const visited = new Set<string>()
  const pending: LazyCid[] = [root]
  const visit = async (lazy: LazyCid): Promise<void> => {
    const cid = decodeLazy(lazy)
    const id = idOfCid(accessTo(cid) ?? cid.bytes)
    if (visited.has(id)) return
    visited.add(id)
    if (cid.code === CODECS.raw) return void files.add(cid) // the tree is one small file
    const bytes = await getBlock(cid)
    const node = readNode(cid, bytes)
    const isDirectory = node.type === 'directory' || node.type === 'shard'
    if (node.type === 'file') files.add(cid)
    const links = isDirectory || (node.type === 'file' && nodes !== undefined) ? node.links : []
    const targets = links.map((link) => {
      const child = cidOfLink(link)
      const isLeaf = isLeafFile(child)
      if (!isLeaf) pending.push(link.cid)
      else if (isDirectory) files.add(child)
      return { cid: child, isLeafFile: isLeaf }
    })
    nodes?.add(cid, node, { plainBytes: bytes.length, targets })
  }
  const yieldIfDue = createYielder()
  while (pending.length > 0) {
    await Promise.all(pending.splice(-READS_MAX).map(visit))
    await yieldIfDue()
  }
  return files
}
