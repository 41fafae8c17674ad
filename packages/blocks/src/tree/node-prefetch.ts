/**
 * Prefetching of directory nodes for a tree walk, in the walk's order. Without it, each nested directory
 * would cost a round trip.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { CODECS, type GetBlock, isInlined, keyOf } from '../dag/cid.ts'
import { cidOfLink, readNode } from '../dag/unixfs.ts'

/** Maximum fetches in flight. Refilled when half have arrived, so that they share requests. */
export const IN_FLIGHT_MAX = 256
/** Prefetching pauses while this many nodes or bytes await the walk. */
export const BUFFERED_MAX = 1_024
const BUFFERED_BYTES_MAX = 8 * 1024 * 1024
/** Limit on discovered but unfetched nodes. The furthest are left for the walk to fetch. */
const QUEUED_MAX = 4_096

interface DiscoveredNode {
  readonly key: string
  readonly cid: CID
  /** The link indexes from the root to this node, which give the walk's order. */
  readonly position: readonly number[]
  bytes: Promise<Uint8Array> | undefined
}

export interface NodePrefetch {
  getBlock: GetBlock
  /** Stops prefetching. */
  end(): void
}

export function prefetchNodes(getBlock: GetBlock): NodePrefetch {
  /** The discovered nodes that the walk has not requested yet. */
  const discovered = new Map<string, DiscoveredNode>()
  /** The nodes not yet fetched, nearest first. */
  const queued: DiscoveredNode[] = []
  const buffered = { count: 0, bytes: 0 }
  let inFlight = 0
  let isStopped = false

  const fetchNode = async ({
    cid,
    position
  }: Pick<DiscoveredNode, 'cid' | 'position'>): Promise<Uint8Array> => {
    const bytes = await getBlock(cid)
    const children: DiscoveredNode[] = []
    for (const [i, one] of nodesBelow(cid, bytes).slice(0, QUEUED_MAX).entries()) {
      const next = { key: keyOf(one), cid: one, position: [...position, i], bytes: undefined }
      if (discovered.has(next.key)) continue
      discovered.set(next.key, next)
      children.push(next)
    }
    const at = children.length === 0 ? 0 : queued.findIndex((other) => isBefore(position, other.position))
    queued.splice(at < 0 ? queued.length : at, 0, ...children)
    for (const one of queued.splice(QUEUED_MAX))
      if (discovered.get(one.key) === one) discovered.delete(one.key)
    return bytes
  }
  const prefetch = async (one: DiscoveredNode): Promise<Uint8Array> => {
    inFlight++
    buffered.count++
    try {
      const bytes = await fetchNode(one)
      buffered.bytes += bytes.length
      return bytes
    } finally {
      inFlight--
      refill()
    }
  }
  const refill = (): void => {
    const available = Math.min(IN_FLIGHT_MAX - inFlight, BUFFERED_MAX - buffered.count)
    if (isStopped || 2 * available < IN_FLIGHT_MAX || buffered.bytes > BUFFERED_BYTES_MAX) return
    for (let remaining = available; remaining > 0 && queued.length > 0;) {
      const one = queued.shift() as DiscoveredNode
      if (discovered.get(one.key) !== one) continue
      remaining--
      one.bytes = prefetch(one)
      one.bytes.catch(() => {}) // the walk gets the error when it reaches this node
    }
  }
  return {
    async getBlock(cid) {
      const found = discovered.get(keyOf(cid))
      // The same bytes may occur in a tree both as a node and as a file.
      const one = found?.cid.code === cid.code ? found : undefined
      if (one !== undefined) discovered.delete(one.key)
      if (one?.bytes !== undefined) buffered.count--
      const bytes = await (one?.bytes ?? fetchNode({ cid, position: one?.position ?? [] }))
      if (one?.bytes !== undefined) buffered.bytes -= bytes.length
      refill()
      return bytes
    },
    end() {
      isStopped = true
    }
  }
}

function isBefore(one: readonly number[], other: readonly number[]): boolean {
  const at = one.findIndex((link, i) => link !== other[i])
  return at < 0 || (one[at] as number) < (other[at] ?? -1)
}

/** A directory's non-leaf children. Empty for a malformed block, which the walk reports. */
function nodesBelow(cid: CID, bytes: Uint8Array): CID[] {
  try {
    const node = readNode(cid, bytes)
    if (node.type !== 'directory' && node.type !== 'shard') return []
    // The second byte of a CID is its codec. Most links are to leaves, and need not be read further.
    const links = node.links.filter((link) => link.cid[1] !== CODECS.raw)
    return links.map(cidOfLink).filter((one) => !isInlined(one))
  } catch (error) {
    if (CairnError.is(error)) return []
    throw error
  }
}
