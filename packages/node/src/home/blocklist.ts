/** The operator's blocklist: blocks that this node serves to no reader, local or remote. */
import { keyOf, parseCid } from '@cairn/blocks'
import { type BlockKey, CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** Each takes some 300 bytes of memory. */
const REFUSED_MAX = 100_000

export interface Blocklist {
  has(key: BlockKey): boolean
  /** The CIDs in the form in which they were added. */
  list(): CID[]
  /** @throws CairnError TOO_LARGE */
  add(cids: readonly CID[]): Promise<void>
  remove(cids: readonly CID[]): Promise<void>
}

/** @param save persists the list; a change takes effect only after it is saved */
export function createBlocklist(
  stored: readonly string[],
  save: (cids: readonly string[]) => Promise<void>
): Blocklist {
  let refused: ReadonlyMap<BlockKey, CID> = mapOf(stored.map(parseCid))
  const change = async (next: ReadonlyMap<BlockKey, CID>): Promise<void> => {
    await save([...next.values()].map(String))
    refused = next
  }
  return {
    has: (key) => refused.has(key),
    list: () => [...refused.values()],
    async add(cids) {
      const next = new Map([...refused, ...mapOf(cids)])
      if (next.size > REFUSED_MAX) {
        throw new CairnError(
          'TOO_LARGE',
          `a node can refuse at most ${REFUSED_MAX} blocks, not ${next.size}`,
          {
            hint: 'refuse only the root; the other blocks cannot be found without it'
          }
        )
      }
      await change(next)
    },
    async remove(cids) {
      const removed = mapOf(cids)
      await change(new Map([...refused].filter(([key]) => !removed.has(key))))
    }
  }
}

const mapOf = (cids: readonly CID[]) => new Map(cids.map((cid) => [keyOf(cid), cid]))
