/**
 * Search for the next key that lifecycle rules may expire. It remembers the earliest expiry below each tree
 * node by CID, so a later search reads only the nodes that have changed or have something due. It only lets a
 * pass skip keys: the pass still judges each version itself.
 */
import { createLru, omitUndefined, toHex, toUtf8 } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { cidOf, type GetBlock } from '../dag/cid.ts'
import { compareKeys } from './keys.ts'
import { deltasOf, mergeDeltas, openLayers } from './layers.ts'
import { earliestExpiry, expiringPrefix } from './lifecycle.ts'
import { childPosition, type NodeEntry, type NodePosition, nodeAt } from './node.ts'
import { isRemoved } from './overlay.ts'
import { isBefore, isPast, overlaps, type Range } from './range.ts'
import { objectOf } from './read.ts'
import type { LifecycleRule } from './settings.ts'
import { keyOfVersion, VERSIONS_PREFIX, versionKey, versionsBelow } from './versions.ts'

/** About 15 MB, for the leaves of three million objects. */
const CACHED_NODES_MAX = 65_536
const NEVER = Number.POSITIVE_INFINITY

export interface ExpiryQuery {
  readonly rules: readonly LifecycleRule[]
  /** As for `expiryOf`. */
  readonly sinceMs: number
  readonly nowMs: number
  /** Exclusive lower bound. */
  readonly after: string | undefined
}

/**
 * Resolves to a new exclusive lower bound, up to which no version is due, or to undefined if none is due at
 * all. The bucket must not be an overlay.
 */
export type ExpirySearch = (root: CID, getBlock: GetBlock, query: ExpiryQuery) => Promise<string | undefined>

export function createExpirySearch(): ExpirySearch {
  const cache = createLru<string, number>({ max: CACHED_NODES_MAX })
  return async (root, getBlock, { rules, sinceMs, nowMs, after }) => {
    const prefix = expiringPrefix(rules)
    if (prefix === undefined) return undefined
    const rulesId = toHex(cidOf(toUtf8(JSON.stringify([rules, sinceMs]))).multihash.digest.subarray(0, 8))
    const spaces: [Range, Range] = [{ prefix }, { prefix: versionsBelow(prefix) }]
    const expiryOfEntry = (entry: NodeEntry): number => {
      const { key } = entry
      if (isRemoved(entry) || spaces.every((space) => isBefore(key, space) || isPast(key, space)))
        return NEVER
      const isCurrent = !key.startsWith(VERSIONS_PREFIX)
      return earliestExpiry(rules, { ...objectOf(entry), key: userKey(key) }, { isCurrent, sinceMs })
    }
    const read = async (position: NodePosition, ranges: readonly Range[]) => {
      const node = nodeAt(position, await getBlock(position.cid))
      if (node.level === 0) return { entries: node.entries, children: [] }
      const children = node.entries
        .map((_, i) => childPosition(position, node, i))
        .filter(({ from = '', to }) => ranges.some((range) => overlaps({ from, to }, range)))
      return { entries: [], children }
    }
    const expiryBelow = async (position: NodePosition): Promise<number> => {
      const id = `${rulesId} ${position.cid}`
      const cached = cache.get(id)
      if (cached !== undefined) return cached
      const { entries, children } = await read(position, spaces)
      const times = entries.map(expiryOfEntry)
      if (position.level === 1) times.push(...(await Promise.all(children.map(expiryBelow))))
      else for (const child of children) times.push(await expiryBelow(child))
      cache.set(id, Math.min(...times))
      return Math.min(...times)
    }
    const firstInTree = async (position: NodePosition, range: Range): Promise<string | undefined> => {
      const { entries, children } = await read(position, [range])
      for (const child of children) {
        const found = (await expiryBelow(child)) <= nowMs ? await firstInTree(child, range) : undefined
        if (found !== undefined) return found
      }
      const isInRange = (key: string) => !isBefore(key, range) && !isPast(key, range)
      return entries.find((entry) => isInRange(entry.key) && expiryOfEntry(entry) <= nowMs)?.key
    }
    const layers = await openLayers({ cid: root, bytes: await getBlock(root) }, getBlock)
    const deltas = await deltasOf(layers, getBlock)
    const firstInDeltas = async (range: Range): Promise<string | undefined> => {
      for await (const entry of mergeDeltas(deltas, (key) => isBefore(key, range), getBlock)) {
        if (isPast(entry.key, range)) break
        if (expiryOfEntry(entry) <= nowMs) return entry.key
      }
      return undefined
    }
    const bounds = after === undefined ? [] : [after, versionKey(after, 0)]
    const found: (string | undefined)[] = []
    for (const [i, space] of spaces.entries()) {
      const range = { ...space, ...omitUndefined({ after: bounds[i] }) }
      found.push(await firstInTree({ cid: layers.tree }, range), await firstInDeltas(range))
    }
    const [first] = found.flatMap((key) => (key === undefined ? [] : userKey(key))).sort(compareKeys)
    if (first === undefined) return undefined
    const bound = keyJustBefore(first)
    return after !== undefined && compareKeys(after, bound) > 0 ? after : bound
  }
}

function userKey(entryKey: string): string {
  return entryKey.startsWith(VERSIONS_PREFIX) ? keyOfVersion(entryKey) : entryKey
}

/** A key that sorts before this one, with hardly any keys in between. */
function keyJustBefore(key: string): string {
  const chars = [...key]
  const last = chars.pop()?.codePointAt(0) ?? 0
  // No code point lies between the surrogates.
  return (
    chars.join('') + (last === 0 ? '' : String.fromCodePoint(last === 0xe000 ? 0xd7ff : last - 1, 0x10ffff))
  )
}
