/** The operator's blocklist: blocks that this node serves to no reader, local or remote. */
import { keyOf, parseCid } from '@cairn/blocks'
import { type BlockKey, CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { serialQueue } from '../base/serial-queue.ts'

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
  const serialize = serialQueue()
  const change = (compute: () => ReadonlyMap<BlockKey, CID>): Promise<void> =>
    serialize(async () => {
      const next = compute()
      if (next.size > REFUSED_MAX) {
        const message = `a node can refuse at most ${REFUSED_MAX} blocks, not ${next.size}`
        throw new CairnError('TOO_LARGE', message, {
          hint: 'refuse only the root; the other blocks cannot be found without it'
        })
      }
      await save([...next.values()].map(String))
      refused = next
    })
  return {
    has: (key) => refused.has(key),
    list: () => [...refused.values()],
    add: (cids) => change(() => new Map([...refused, ...mapOf(cids)])),
    remove(cids) {
      const removed = mapOf(cids)
      return change(() => new Map([...refused].filter(([key]) => !removed.has(key))))
    }
  }
}

const mapOf = (cids: readonly CID[]) => new Map(cids.map((cid) => [keyOf(cid), cid]))
