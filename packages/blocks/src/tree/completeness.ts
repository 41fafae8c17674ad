/** DAG completeness check for blocks that arrive in any order. Uses about 100 bytes per link. */
import { CID } from 'multiformats/cid'
import type { Block } from '../dag/cid.ts'
import { linksOf } from '../dag/links.ts'

export interface Completeness {
  /** @throws CairnError BAD_DAG if the bytes do not match the CID's codec */
  add(block: Block): void
  /** The blocks that are linked to below the root and were not added, at most `most` of them. */
  missing(most?: number): CID[]
}

export function completeness(root: CID): Completeness {
  const added = new Set<string>()
  /** The links of each block that has any. Binary strings take a fifth of the memory of CID objects. */
  const below = new Map<string, readonly string[]>()

  return {
    add({ cid, bytes }) {
      added.add(packed(cid.multihash.bytes))
      const links = linksOf(cid, bytes)
      if (links.length > 0)
        below.set(
          packed(cid.bytes),
          links.map((link) => packed(link.cid.bytes))
        )
    },
    missing(most = Number.POSITIVE_INFINITY) {
      const found: CID[] = []
      const seen = new Set<string>()
      const open = [packed(root.bytes)]
      for (let at = open.pop(); at !== undefined && found.length < most; at = open.pop()) {
        if (seen.has(at)) continue
        seen.add(at)
        const cid = CID.decode(Uint8Array.from(at, (char) => char.charCodeAt(0)))
        if (!added.has(packed(cid.multihash.bytes))) found.push(cid)
        for (const link of below.get(at) ?? []) open.push(link)
      }
      return found
    }
  }
}

function packed(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes)
}
