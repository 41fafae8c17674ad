/** Writer of directories that are sharded by ranges of names (`dag/ranges.ts`), at keyed boundaries. */
import { concat } from '@cairn/core'
import type { Link } from '../dag/dag-pb.ts'
import { compareNames } from '../dag/names.ts'
import { encodeDirectory, encodeRanges } from '../dag/unixfs.ts'
import type { ShardWriter } from '../tree/directory.ts'
import { createGrouper } from './boundaries.ts'

/** The links in a node: about 16 kB when compressed. */
const LINKS_MAX = 256

/** A directory within the limit becomes one plain block. */
export function rangeShards(key: Uint8Array, linksMax = LINKS_MAX): ShardWriter {
  const groupsOf = (links: Link[], level: number): Link[][] => {
    if (links.length <= linksMax) return [links]
    const grouper = createGrouper<Link>(concat([key, Uint8Array.of(0, level)]), linksMax)
    return [...links.flatMap((link) => grouper.add(link, link.name, 1)), ...grouper.end()]
  }
  return function* (entries, block, attributes) {
    let links = [...entries].sort((a, b) => compareNames(a.name, b.name))
    for (let level = 0; ; level++) {
      const encode = level === 0 ? encodeDirectory : encodeRanges
      const groups = groupsOf(links, level)
      links = []
      for (const group of groups) {
        const { cid, bytes } = block(encode(group, groups.length === 1 ? attributes : undefined))
        yield { cid, bytes }
        const size = group.reduce((sum, link) => sum + link.size, bytes.length)
        links.push({ name: (group[0] as Link).name, cid: cid.bytes, size })
      }
      if (links.length === 1) return links[0] as Link
    }
  }
}
