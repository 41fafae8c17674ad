/**
 * Listing and lookup in UnixFS directories, plain or sharded. Input is untrusted: names and shard positions
 * are checked, and a bad entry is skipped without affecting the others.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { bytesAt, CODECS, type GetBlock } from './cid.ts'
import { badDag, type Link, wrongType } from './dag-pb.ts'
import { depthFirst } from './depth-first.ts'
import { hashName, labelOf, levelsOf, slotIndexOf } from './hamt.ts'
import { badName, compareNames, type LeaveOut } from './names.ts'
import { checkRange, type NameRange, rangeOf } from './ranges.ts'
import { checkReadable, cidOfLink, readNode, type ShardNode, TYPE_NAMES, type UnixfsNode } from './unixfs.ts'

export interface Entry {
  readonly name: string
  readonly cid: CID
  /** The declared cumulative size of the entry's blocks. For a file this is close to its size. */
  readonly dagSize: number
  /** Known without reading the entry's block only for a file of one block. */
  readonly type: 'file' | undefined
}

/** A block of a directory that is being read: the directory itself, or one of its shards. */
export interface ShardPart {
  readonly cid: CID
  readonly depth: number
  /** The bit width of the parent shards, which must be the same throughout a directory. */
  readonly bits: number | undefined
  /** The slot indexes that lead here, one per level. */
  readonly slotPath: readonly number[]
  /** Below a shard by ranges: the names that belong here. */
  readonly range?: NameRange
}

interface Listing {
  readonly entries: Entry[]
  readonly shards: ShardPart[]
}

const NO_ENTRIES: Listing = { entries: [], shards: [] }

/**
 * Yields the entries of a directory, in hash order if it is a HAMT. For a bucket it yields nothing and
 * returns 'bucket'.
 * @throws CairnError BAD_DAG
 */
export async function* directoryEntries(
  cid: CID,
  getBlock: GetBlock,
  { readAhead, leaveOut }: { readAhead?: number | undefined; leaveOut: LeaveOut }
): AsyncGenerator<Entry, 'directory' | 'bucket'> {
  const found = new Map<ShardPart, Entry[]>()
  let isBucket = false
  const walk = depthFirst<ShardPart, Uint8Array>(
    { cid: checkReadable(cid), depth: 0, bits: undefined, slotPath: [] },
    {
      fetch: (part) => bytesAt(part.cid, getBlock),
      expand(part, bytes) {
        const node = readNode(part.cid, bytes)
        isBucket = node.type === 'bucket' && part.depth === 0
        const { entries, shards } = isBucket ? NO_ENTRIES : listing(part, node, leaveOut)
        found.set(part, entries)
        return shards
      },
      readAhead
    }
  )
  for await (const { item } of walk) {
    yield* found.get(item) as Entry[]
    found.delete(item)
  }
  return isBucket ? 'bucket' : 'directory'
}

/** The entries and child shards in one directory block. Bad entries are skipped. */
export function listing(part: ShardPart, node: UnixfsNode, leaveOut: LeaveOut): Listing {
  if (node.type === 'directory' && (part.depth === 0 || part.range !== undefined)) {
    if (part.range !== undefined) checkRange(node.links, part.range, part.depth)
    return { entries: validEntries(node.links, leaveOut), shards: [] }
  }
  if (node.type !== 'shard') {
    const found = `${part.cid} is a ${TYPE_NAMES[node.type]}`
    return part.depth === 0 ? wrongType(`${found}, not a directory`) : badDag(`${found}, not a shard`)
  }
  checkShard(part, node)
  if (node.bits === 0) return { entries: [], shards: node.links.map((_, i) => rangePart(part, node, i)) }
  const links: Link[] = []
  const shards: ShardPart[] = []
  const width = labelOf(0, node.bits).length
  for (const link of node.links) {
    const slot = Number.parseInt(link.name.slice(0, width), 16)
    const name = link.name.slice(width)
    if (name === '') shards.push(shardOf(part, node, link, slot))
    else {
      if (badName(name) === undefined) checkSlot(part, node, name, slot)
      links.push({ ...link, name })
    }
  }
  return { entries: validEntries(links, leaveOut), shards }
}

function validEntries(links: readonly Link[], leaveOut: LeaveOut): Entry[] {
  const names = new Set<string>()
  const duplicates = new Set<string>()
  for (const { name } of links) (names.has(name) ? duplicates : names).add(name)
  return links.flatMap((link) => {
    const why = badName(link.name) ?? (duplicates.has(link.name) ? 'duplicate entry name' : undefined)
    const entry = why ?? entryOf(link)
    if (typeof entry !== 'string') return [entry]
    leaveOut(link.name, entry)
    return []
  })
}

function checkShard({ depth, bits, range }: ShardPart, node: ShardNode): void {
  if (bits !== undefined && bits !== node.bits) badDag('a sharded directory has inconsistent fanouts')
  if (node.bits === 0) checkRange(node.links, range, depth)
  else if (depth >= levelsOf(node.bits)) badDag('a sharded directory is deeper than its hash allows')
}

function rangePart({ depth, range }: ShardPart, { links }: ShardNode, index: number): ShardPart {
  const cid = cidOfLink(links[index] as Link)
  return { cid, depth: depth + 1, bits: 0, slotPath: [], range: rangeOf(links, index, range) }
}

function shardOf({ depth, slotPath }: ShardPart, { bits }: ShardNode, link: Link, slot: number): ShardPart {
  return { cid: cidOfLink(link), depth: depth + 1, bits, slotPath: [...slotPath, slot] }
}

/** Checks that the name's hash leads to its slot. Otherwise it could be listed but never looked up. */
function checkSlot({ slotPath }: ShardPart, { bits }: ShardNode, name: string, slot: number): void {
  const hash = hashName(name)
  for (const [depth, want] of [...slotPath, slot].entries()) {
    if (slotIndexOf(hash, bits, depth) !== want) badDag(`${JSON.stringify(name)} is in the wrong shard`)
  }
}

/** The entry, or the reason why the link is not a readable file or directory. */
function entryOf(link: Link): Entry | string {
  try {
    const cid = cidOfLink(link)
    return { name: link.name, cid, dagSize: link.size, type: cid.code === CODECS.raw ? 'file' : undefined }
  } catch (error) {
    if (CairnError.is(error, 'BAD_DAG') || CairnError.is(error, 'BAD_CID')) return error.message
    throw error
  }
}

/**
 * The link of the named entry. Undefined if there is none, or if `cid` is not a directory. Buckets are not
 * searched.
 */
export async function lookUp(
  cid: CID,
  name: string,
  getBlock: GetBlock
): Promise<Link | 'bucket' | undefined> {
  let node = await getNode(cid, getBlock)
  if (node.type === 'bucket') return 'bucket'
  if (badName(name) !== undefined) return undefined
  if (node.type === 'directory') return node.links.find((link) => link.name === name)
  if (node.type === 'shard' && node.bits === 0)
    return await lookUpInRanges({ cid, depth: 0, bits: 0, slotPath: [] }, node, name, getBlock)
  const hash = hashName(name)
  let bits: number | undefined
  for (let depth = 0; node.type === 'shard'; depth++) {
    checkShard({ cid, depth, bits, slotPath: [] }, node)
    bits = node.bits
    const label = labelOf(slotIndexOf(hash, bits, depth), bits)
    const link = node.links.find((link) => link.name === label || link.name === label + name)
    if (link?.name !== label) return link
    node = await getNode(cidOfLink(link), getBlock)
  }
  if (bits !== undefined) badDag(`${cid} has a ${TYPE_NAMES[node.type]} where a shard is expected`)
  return undefined
}

async function lookUpInRanges(
  part: ShardPart,
  node: UnixfsNode,
  name: string,
  getBlock: GetBlock
): Promise<Link | undefined> {
  const { shards } = listing(part, node, () => {})
  if (node.type === 'directory') return node.links.find((link) => link.name === name)
  const next = shards.findLast(({ range }) => compareNames((range as NameRange).first, name) <= 0)
  return next && (await lookUpInRanges(next, await getNode(next.cid, getBlock), name, getBlock))
}

async function getNode(cid: CID, getBlock: GetBlock): Promise<UnixfsNode> {
  return readNode(checkReadable(cid), await bytesAt(cid, getBlock))
}
