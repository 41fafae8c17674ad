/** DAG completeness check for blocks that arrive in any order. Uses about 100 bytes per link. */
import { CID } from 'multiformats/cid'
import type { Block } from '../dag/cid.ts'
import { linksOf } from '../dag/links.ts'

export interface Completeness {
  /** @throws CairnError BAD_DAG if the bytes do not match the CID's codec */
  add(block: Block): void
  /** The blocks that are linked to below the root and were not added, at most `limit` of them. */
  missing(limit?: number): CID[]
  /** The number of added blocks to which no link below the root leads. */
  unreached(): number
}

export function completeness(root: CID): Completeness {
  const added = new Set<string>()
  /** The links of each block that has any. Binary strings take a fifth of the memory of CID objects. */
  const children = new Map<string, readonly string[]>()

  function* linked(): Generator<CID> {
    const seen = new Set<string>()
    const pending = [packed(root.bytes)]
    for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
      if (seen.has(at)) continue
      seen.add(at)
      yield CID.decode(Uint8Array.from(at, (char) => char.charCodeAt(0)))
      for (const link of children.get(at) ?? []) pending.push(link)
    }
  }

  return {
    add({ cid, bytes }) {
      added.add(packed(cid.multihash.bytes))
      const links = linksOf(cid, bytes)
      if (links.length > 0)
        children.set(
          packed(cid.bytes),
          links.map((link) => packed(link.cid.bytes))
        )
    },
    missing(limit = Number.POSITIVE_INFINITY) {
      const found: CID[] = []
      for (const cid of linked()) {
        if (found.length >= limit) break
        if (!added.has(packed(cid.multihash.bytes))) found.push(cid)
      }
      return found
    },
    unreached() {
      const left = new Set(added)
      for (const cid of linked()) left.delete(packed(cid.multihash.bytes))
      return left.size
    }
  }
}

function packed(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes)
}
