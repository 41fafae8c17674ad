/**
 * Cache of recently read blocks, because each read by path asks for the same directories again. A block's
 * bytes never change, so only its absence can be missed: for a moment, after another program has deleted it.
 * `has` is never cached, since callers skip a put by it.
 */
import { BATCH_VALUE_BYTES_MAX, type BlockOperations, idOfCid } from '@cairn/blocks'
import { createLru } from '@cairn/core'

const CACHE_BYTES_MAX = 8 * 1024 * 1024
/** The memory of an entry apart from its block, bytes. An estimate. */
const ENTRY_BYTES = 256
const LIFETIME_MS = 1_000

export function withRecentBlocks(blocks: BlockOperations): BlockOperations {
  const recent = createLru<string, Uint8Array>({
    max: CACHE_BYTES_MAX,
    weigh: ({ length }) => ENTRY_BYTES + length,
    ttl: { ms: LIFETIME_MS, nowMs: () => performance.now() }
  })
  /** A read that overlaps a delete is not cached, because it may have found the deleted block. */
  let deletes = 0
  return {
    ...blocks,
    async get(cid, signal) {
      const id = idOfCid(cid.multihash.bytes)
      const known = recent.get(id)
      if (known !== undefined) return known.slice() // the caller may change its bytes
      const deletesBefore = deletes
      const bytes = await blocks.get(cid, signal)
      const isSmall = bytes !== undefined && bytes.length <= BATCH_VALUE_BYTES_MAX
      if (isSmall && deletes === deletesBefore) recent.set(id, bytes.slice())
      return bytes
    },
    delete: (cid, signal) =>
      blocks.delete(cid, signal).finally(() => {
        deletes++
        recent.delete(idOfCid(cid.multihash.bytes))
      })
  }
}
