/**
 * Overlap of two trees, in bytes. Shared subtrees are not read, and the walk stops at half, so a small update
 * only reads the directories above its changes.
 */
import { CODECS, cidOfLink, linksOf, readNode } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'

/** Maximum directories and file nodes read per tree. Unread subtrees count as discarded. A guess. */
const NODES_MAX = 2_000
/** Concurrent block reads. */
const CONCURRENT_READS = 16

export interface Overlap {
  /** Size of the old tree according to its links, without the inner nodes that were read. */
  bytes: number
  newBytes: number
  /** Bytes of the old tree that the new one shares. Counting stops at half. */
  stays: number
}

interface Part {
  readonly cid: CID
  readonly bytes: number
  /** The new tree's entry at the same position. */
  readonly newCid: CID | undefined
}

interface NodeLinks {
  bytes: number
  /** Size of the node itself, if it has links. Any change below it changes the node, so it is not counted. */
  ownBytes: number
  links: { name: string; cid: CID; bytes: number }[]
}

/**
 * Compares two encrypted trees by their plaintext. Their stored forms also differ in the head and the digest
 * record, which can outweigh small files. @throws CairnError NO_PROVIDER, BAD_DAG
 */
export async function contentOverlap(
  {
    fetchBlock,
    reader
  }: { fetchBlock: FetchBlock; reader: Pick<DecryptingReader, 'fetchBlock' | 'plaintextCid'> },
  stored: { before: CID; newCid: CID },
  signal: AbortSignal | undefined
): Promise<Overlap> {
  const plaintextOf = async (root: CID): Promise<CID | undefined> => {
    const plaintext = await reader.plaintextCid(root, signal).catch((error: unknown) => {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
    })
    return plaintext?.equals(root) === false ? plaintext : undefined // a bucket has no other root inside
  }
  const before = await plaintextOf(stored.before)
  const newCid = before && (await plaintextOf(stored.newCid))
  if (before === undefined || newCid === undefined) return await overlapOf(fetchBlock, stored, signal)
  return await overlapOf(reader.fetchBlock, { before, newCid }, signal)
}

/** @throws CairnError NO_PROVIDER, BAD_DAG */
async function overlapOf(
  fetchBlock: FetchBlock,
  { before, newCid }: { before: CID; newCid: CID },
  signal?: AbortSignal | undefined
): Promise<Overlap> {
  const readLinks = async (cid: CID): Promise<NodeLinks> => nodeLinks(cid, await fetchBlock(cid, { signal }))
  const [old, next] = await Promise.all([readLinks(before), readLinks(newCid)])
  const root = { cid: before, bytes: old.bytes, newCid }
  const atSamePosition = await countShared(root, readLinks, async (part) => {
    const { links } = part.newCid === undefined ? { links: [] } : await readLinks(part.newCid)
    const known = new Set(links.map(({ cid }) => `${cid}`))
    const byName = new Map(links.map((link) => [link.name, link.cid]))
    // File chunks have no names, so they are matched by index: files usually grow at the end.
    const counterpart = (name: string, i: number) => (name === '' ? links[i]?.cid : byName.get(name))
    return { has: (cid) => known.has(`${cid}`), counterpart }
  })
  const newBytes = next.bytes - next.ownBytes
  if (isHalf(atSamePosition)) return { ...atSamePosition, newBytes }
  const all = await cidsBelow(newCid, readLinks)
  const anywhere = { has: (cid: CID) => all.has(`${cid}`), counterpart: () => undefined }
  return { ...(await countShared(root, readLinks, async () => anywhere)), newBytes }
}

type SharedCount = Pick<Overlap, 'bytes' | 'stays'>

const isHalf = ({ bytes, stays }: SharedCount): boolean => 2 * stays >= bytes

function nodeLinks(cid: CID, block: Uint8Array): NodeLinks {
  const below = linksWithNames(cid, block)
  const bytes = below.reduce((sum, { bytes }) => sum + bytes, block.length)
  return { links: below, bytes, ownBytes: below.length === 0 ? 0 : block.length }
}

function linksWithNames(cid: CID, block: Uint8Array): NodeLinks['links'] {
  if (cid.code !== CODECS['dag-pb'])
    return linksOf(cid, block).map((link) => ({ name: '', cid: link.cid, bytes: link.size ?? 0 }))
  const node = readNode(cid, block)
  const links = 'links' in node ? node.links : []
  return links.map((link) => ({ name: link.name, cid: cidOfLink(link), bytes: link.size }))
}

interface Counterpart {
  has(cid: CID): boolean
  counterpart(name: string, i: number): CID | undefined
}

/** Counts the old tree's bytes that the new one shares, breadth first and largest parts first. */
async function countShared(
  root: Part,
  readLinks: (cid: CID) => Promise<NodeLinks>,
  counterpart: (part: Part) => Promise<Counterpart>
): Promise<SharedCount> {
  const count = { bytes: root.bytes, stays: 0 }
  let level = [root]
  let deeper: Part[] = []
  for (let read = 0; read < NODES_MAX && !isHalf(count); read += CONCURRENT_READS) {
    if (level.length === 0) [level, deeper] = [deeper.sort((a, b) => b.bytes - a.bytes), []]
    if (level.length === 0) break
    const parts = level.splice(0, CONCURRENT_READS)
    const pairs = await Promise.all(
      parts.map(async (part) => ({ ...(await readLinks(part.cid)), other: await counterpart(part) }))
    )
    for (const { links, ownBytes, other } of pairs) {
      count.bytes -= ownBytes
      for (const [i, { cid, bytes, name }] of links.entries()) {
        if (other.has(cid)) count.stays += bytes
        else if (cid.code !== CODECS.raw) deeper.push({ cid, bytes, newCid: other.counterpart(name, i) })
      }
    }
  }
  return count
}

async function cidsBelow(root: CID, readLinks: (cid: CID) => Promise<NodeLinks>): Promise<Set<string>> {
  const all = new Set([`${root}`])
  const next = [root]
  for (let read = 0; next.length > 0 && read < NODES_MAX; read += CONCURRENT_READS) {
    const nodes = await Promise.all(next.splice(0, CONCURRENT_READS).map(readLinks))
    for (const { cid } of nodes.flatMap(({ links }) => links)) {
      if (all.has(`${cid}`)) continue
      all.add(`${cid}`)
      if (cid.code !== CODECS.raw) next.push(cid)
    }
  }
  return all
}
