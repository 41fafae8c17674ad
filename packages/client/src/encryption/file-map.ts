/**
 * Compact map of an encrypted tree's files. A CID object takes several times the memory of its bytes, so it
 * is decoded on each lookup.
 */
import { cidOfLink } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

/** In an encrypted tree, bytes must be a view of the decrypted directory, whose buffer has the accesses. */
export type LazyCid = CID | Uint8Array

export const decodeLazy = (cid: LazyCid): CID =>
  ArrayBuffer.isView(cid) ? cidOfLink({ name: '', cid, size: 0 }) : cid

export function fileMap(files: ReadonlyMap<string, LazyCid>): ReadonlyMap<string, CID> {
  const map: ReadonlyMap<string, CID> = {
    size: files.size,
    has: (key) => files.has(key),
    get(key) {
      const cid = files.get(key)
      return cid && decodeLazy(cid)
    },
    keys: () => files.keys(),
    *values(): Generator<CID, undefined> {
      for (const cid of files.values()) yield decodeLazy(cid)
    },
    *entries(): Generator<[string, CID], undefined> {
      for (const [key, cid] of files) yield [key, decodeLazy(cid)]
    },
    [Symbol.iterator]: () => map.entries(),
    forEach(visit, self) {
      for (const [key, cid] of map) visit.call(self, cid, key, map)
    }
  }
  return map
}
