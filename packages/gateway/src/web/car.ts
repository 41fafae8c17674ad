/** CAR responses as in the IPFS trustless gateway specification, for clients that verify every block. */
import {
  type Block,
  carOf,
  depthFirst,
  type GetBlock,
  isInlined,
  linksOf,
  readNode,
  type UnixfsNode
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { cidIn, documentOf } from './documents.ts'
import type { RequestedFormat } from './formats.ts'
import { HttpError } from './http-error.ts'
import type { Found } from './resolve-path.ts'

/** `block`: only the target block. `entity`: a whole file, or the blocks that list a directory. */
type Scope = 'block' | 'entity' | 'all'

export interface CarRequest {
  scope: Scope
  /** The requested byte range. Negative offsets count from the end of the file. */
  bytes: { from: number; to: number | undefined } | undefined
  /** Whether duplicate blocks are sent each time they occur. */
  duplicates: boolean
}

/** @throws HttpError */
export function parseCarRequest(query: URLSearchParams, { parameters }: RequestedFormat): CarRequest {
  const scope = query.get('dag-scope')
  if (scope !== null && scope !== 'block' && scope !== 'entity' && scope !== 'all')
    throw new HttpError(400, 'dag-scope must be block, entity or all')
  const version = query.get('car-version') ?? parameters.get('version') ?? '1'
  if (version !== '1') throw new HttpError(406, 'only CAR version 1 is supported')
  const bytes = entityBytes(query.get('entity-bytes'))
  const duplicates = (query.get('car-dups') ?? parameters.get('dups')) === 'y'
  return { scope: scope ?? (bytes === undefined ? 'all' : 'entity'), bytes, duplicates }
}

function entityBytes(text: string | null): CarRequest['bytes'] {
  if (text === null) return undefined
  const [, from, to] = /^(-?\d{1,15}):(\*|-?\d{1,15})$/.exec(text) ?? []
  if (from === undefined || to === undefined)
    throw new HttpError(400, 'entity-bytes must be FROM:TO, such as 0:1023 or -1024:*')
  return { from: Number(from), to: to === '*' ? undefined : Number(to) }
}

export function carType({ duplicates }: CarRequest): string {
  return `application/vnd.ipld.car; version=1; order=dfs; dups=${duplicates ? 'y' : 'n'}`
}

/** ETag suffix that distinguishes the CAR variants of one CID. */
export function carTag({ scope, bytes, duplicates }: CarRequest, path: string): string {
  const range = bytes === undefined ? '' : `.${bytes.from}:${bytes.to ?? '*'}`
  return `car.${scope}${range}${duplicates ? '.dups' : ''}${path}`
}

export function carBytes(found: Found, request: CarRequest, getBlock: GetBlock): AsyncIterable<Uint8Array> {
  return carOf([found.cid], blocksOf(found, request, getBlock))
}

/** Blocks remembered for deduplication, at about 90 bytes each. Further ones may be sent twice. */
const DEDUPLICATED_MAX = 500_000
const DEPTH_MAX = 2_048

interface Item {
  readonly cid: CID
  readonly depth: number
  /** The requested byte range, for a partial file. */
  readonly range?: { readonly start: number; readonly end: number }
}

async function* blocksOf(found: Found, request: CarRequest, getBlock: GetBlock): AsyncGenerator<Block, void> {
  const seen = new Set<string>()
  for (const cid of found.proof) {
    if (isInlined(cid) || (!request.duplicates && seen.has(cid.toString()))) continue
    yield { cid, bytes: await getBlock(cid) }
    seen.add(cid.toString())
  }
  if (isInlined(found.cid)) return
  const range = found.type === 'file' ? rangeIn(request.bytes, found.size) : undefined
  const root: Item = { cid: found.cid, depth: 0, ...(range === undefined ? {} : { range }) }
  const walk = depthFirst<Item, Uint8Array>(root, {
    fetch: ({ cid }) => getBlock(cid),
    expand(item, bytes) {
      if (!request.duplicates && seen.size < DEDUPLICATED_MAX) seen.add(item.cid.toString())
      const below = itemsBelow(item, bytes, request.scope)
      if (below.length > 0 && item.depth === DEPTH_MAX)
        throw new HttpError(422, `the DAG has more than ${DEPTH_MAX} levels`)
      return below
    },
    skip: ({ cid }) => isInlined(cid) || (!request.duplicates && seen.has(cid.toString()))
  })
  for await (const { item, value } of walk) yield { cid: item.cid, bytes: value }
}

/** The last byte is included. */
function rangeIn(bytes: CarRequest['bytes'], size: number): Item['range'] {
  if (bytes === undefined) return undefined
  const from = bytes.from < 0 ? size + bytes.from : bytes.from
  const to = bytes.to === undefined ? size - 1 : bytes.to < 0 ? size + bytes.to : bytes.to
  return { start: Math.max(0, from), end: Math.min(size - 1, to) }
}

function itemsBelow(item: Item, bytes: Uint8Array, scope: Scope): Item[] {
  if (scope === 'block') return []
  const depth = item.depth + 1
  if (scope === 'all' && item.range === undefined)
    return linksOf(item.cid, bytes).map(({ cid }) => ({ cid, depth }))
  if (documentOf(item.cid) !== undefined) return []
  const node = readNode(item.cid, bytes)
  if (node.type === 'symlink') return []
  if (scope === 'entity' && node.type !== 'file') return shardsBelow(node, depth)
  if (item.range !== undefined && node.type === 'file') return partsWithin(node, item.range, depth)
  return node.links.map((link) => ({ cid: cidIn(link), depth }))
}

/** The shards needed to list a directory. Links to shards have no entry name. */
function shardsBelow(node: UnixfsNode, depth: number): Item[] {
  if (node.type !== 'shard') return []
  const width = (2 ** node.bits - 1).toString(16).length
  return node.links.filter(({ name }) => name.length === width).map((link) => ({ cid: cidIn(link), depth }))
}

function partsWithin(
  node: UnixfsNode & { type: 'file' },
  { start, end }: { start: number; end: number },
  depth: number
): Item[] {
  let at = node.data.length
  return node.links.flatMap((link, i) => {
    const size = node.sizes[i] as number
    const range = { start: Math.max(0, start - at), end: Math.min(size - 1, end - at) }
    at += size
    return range.start <= range.end ? [{ cid: cidIn(link), depth, range }] : []
  })
}
