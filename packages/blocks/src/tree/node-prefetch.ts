/**
 * Prefetching of directory nodes for a tree walk, in the walk's order. Without it, each nested directory
 * would cost a round trip.
 */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { CODECS, type GetBlock, isInlined, keyOf } from '../dag/cid.ts'
import { cidOfLink, readNode } from '../dag/unixfs.ts'

/** Maximum fetches in flight. Refilled when half have arrived, so that they share requests. */
export const IN_FLIGHT_MAX = 64
/** Prefetching pauses while this many nodes or bytes await the walk. */
export const HELD_MAX = 1_024
const HELD_BYTES_MAX = 8 * 1024 * 1024
/** Limit on discovered but unfetched nodes. The furthest are left for the walk to fetch. */
const KNOWN_MAX = 4_096

interface Ahead {
  readonly key: string
  readonly cid: CID
  /** The link indexes from the root to this node, which give the walk's order. */
  readonly way: readonly number[]
  bytes: Promise<Uint8Array> | undefined
}

export interface NodePrefetch {
  getBlock: GetBlock
  /** Stops prefetching. */
  end(): void
}

export function prefetchNodes(getBlock: GetBlock): NodePrefetch {
  /** The discovered nodes that the walk has not requested yet. */
  const ahead = new Map<string, Ahead>()
  /** The nodes not yet fetched, nearest first. */
  const known: Ahead[] = []
  const held = { count: 0, bytes: 0 }
  let inFlight = 0
  let isOver = false

  const ask = async ({ cid, way }: Pick<Ahead, 'cid' | 'way'>): Promise<Uint8Array> => {
    const bytes = await getBlock(cid)
    const below: Ahead[] = []
    for (const [i, one] of nodesBelow(cid, bytes).slice(0, KNOWN_MAX).entries()) {
      const next = { key: keyOf(one), cid: one, way: [...way, i], bytes: undefined }
      if (ahead.has(next.key)) continue
      ahead.set(next.key, next)
      below.push(next)
    }
    const at = below.length === 0 ? 0 : known.findIndex((other) => isBefore(way, other.way))
    known.splice(at < 0 ? known.length : at, 0, ...below)
    for (const one of known.splice(KNOWN_MAX)) if (ahead.get(one.key) === one) ahead.delete(one.key)
    return bytes
  }
  const askEarly = async (one: Ahead): Promise<Uint8Array> => {
    inFlight++
    held.count++
    try {
      const bytes = await ask(one)
      held.bytes += bytes.length
      return bytes
    } finally {
      inFlight--
      askMore()
    }
  }
  const askMore = (): void => {
    const available = Math.min(IN_FLIGHT_MAX - inFlight, HELD_MAX - held.count)
    if (isOver || 2 * available < IN_FLIGHT_MAX || held.bytes > HELD_BYTES_MAX) return
    for (let left = available; left > 0 && known.length > 0; ) {
      const one = known.shift() as Ahead
      if (ahead.get(one.key) !== one) continue
      left--
      one.bytes = askEarly(one)
      one.bytes.catch(() => {}) // the walk gets the error when it reaches this node
    }
  }
  return {
    async getBlock(cid) {
      const found = ahead.get(keyOf(cid))
      // The same bytes may occur in a tree both as a node and as a file.
      const one = found?.cid.code === cid.code ? found : undefined
      if (one !== undefined) ahead.delete(one.key)
      if (one?.bytes !== undefined) held.count--
      const bytes = await (one?.bytes ?? ask({ cid, way: one?.way ?? [] }))
      if (one?.bytes !== undefined) held.bytes -= bytes.length
      askMore()
      return bytes
    },
    end() {
      isOver = true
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
