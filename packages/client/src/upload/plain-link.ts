/** The blocks of a link to unencrypted content: a root whose only entry is the shared file or folder. */
import {
  findObject,
  folderOf,
  type GetBlock,
  LINK_HEADERS,
  type LinkTerms,
  linkRootBlock,
  parseCid,
  type Root,
  readNode,
  type TreeEntry,
  treeBlocks,
  walk
} from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { UploadBlock, UploadBlocks } from '../nodes/upload-blocks.ts'

/** As in the archives of the file server. */
const REPORT_NAME = 'CAIRN-SKIPPED.txt'
const REPORTED_MAX = 1_000

export async function* plainLinkBlocks(
  { name, cid }: { name: string; cid: CID },
  terms: LinkTerms,
  getBlock: GetBlock
): UploadBlocks {
  const content = yield* contentBlocks(cid, getBlock)
  const root = linkRootBlock([{ name, cid: content.cid.bytes, size: content.dagSize }], terms)
  yield root
  return { cid: root.cid, size: content.size, dagSize: content.dagSize + root.bytes.length }
}

/** The headers of the object at `BUCKET_CID/KEY`. Undefined for anything else. */
export async function objectHeaders(
  located: CID | string,
  getBlock: GetBlock
): Promise<LinkTerms['headers']> {
  const [, first, key] = /^(?:ipfs:\/\/|\/ipfs\/)?([^/]+)\/(.+)$/s.exec(`${located}`) ?? []
  if (first === undefined || key === undefined) return undefined
  const root = parseCid(first)
  if (readNode(root, await getBlock(root)).type !== 'bucket') return undefined
  const object = await findObject(root, key, getBlock)
  const all = Object.entries({ ...object?.headers, ...omitUndefined({ 'content-type': object?.type }) })
  return Object.fromEntries(all.filter(([name]) => LINK_HEADERS.includes(name)))
}

/** A bucket becomes directories, because its blocks also hold other keys, old versions and settings. */
async function* contentBlocks(cid: CID, getBlock: GetBlock): AsyncGenerator<UploadBlock, Root> {
  if (folderOf(cid) === undefined) {
    const bytes = await getBlock(cid)
    const node = readNode(cid, bytes)
    const below = node.type === 'symlink' ? 0 : node.links.reduce((sum, { size }) => sum + size, 0)
    if (node.type !== 'bucket') return { cid, size: 0, dagSize: bytes.length + below }
  }
  return yield* treeBlocks(bucketEntries(cid, getBlock))
}

/** Keys that are not valid paths are listed in a text file. */
async function* bucketEntries(folder: CID, getBlock: GetBlock): AsyncGenerator<TreeEntry, void> {
  const lines: string[] = []
  let skipped = 0
  let reportName = REPORT_NAME
  const onLeftOut = (path: string, reason: string): void => {
    if (skipped++ < REPORTED_MAX) lines.push(`${JSON.stringify(path)}: ${reason}\n`)
  }
  for await (const entry of walk(folder, getBlock, { onLeftOut })) {
    if (entry.path.join('/') === reportName) reportName += '.txt'
    if (entry.type !== 'file') yield entry
    else
      yield {
        type: 'file',
        path: entry.path,
        content: [],
        known: { cid: entry.cid, size: entry.size, dagSize: entry.size }
      }
  }
  if (skipped === 0) return
  const report = `Objects that could not be shared as files: ${skipped}\n\n${lines.join('')}`
  yield { type: 'file', path: [reportName], content: [new TextEncoder().encode(report)] }
}
