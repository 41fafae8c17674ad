/**
 * Prefetch of the remote blocks of a long request. Ordered read-ahead reserves a full chunk for each block of
 * unknown size, so small blocks would cost a round trip per few dozen. Here all are requested at once, and
 * memory is taken as they arrive. The first that does not fit ends the prefetch.
 */
import { setMaxListeners } from 'node:events'
import type { CarSection } from '@cairn/blocks'
import { NOT_WANTED } from '@cairn/core'
import { blockBuffers, type CairnNode, createSemaphore, type Release } from '@cairn/node'
import type { CID } from 'multiformats/cid'

/** Memory of this process for prefetched blocks. */
const memory = createSemaphore(16 * 1024 * 1024)
/** Clients request so many blocks at once only if they are small. */
const CIDS_MIN = 12
/** No prefetch begins after a block of this size: with such blocks, ordered read-ahead fills the line. */
const LARGE_BYTES = 512 * 1024
/** The prefetch begins when no block has been requested for this long, ms. On a LAN it would gain nothing. */
const WAIT_MS = 20

export type GetBlock = (cid: CID, signal: AbortSignal) => Promise<CarSection>
type Prefetched = { section: CarSection; release: Release } | undefined

/** `get` expects the very objects of `cids`, in their order. */
export function prefetchRemote(
  node: Pick<CairnNode, 'sizes'>,
  cids: readonly CID[],
  getBlock: GetBlock,
  disconnected: AbortSignal
): { get: GetBlock; end(): void } {
  if (cids.length < CIDS_MIN) return { get: getBlock, end() {} }
  const unrequested = new Set(cids)
  const prefetched = new Map<CID, Promise<Prefetched>>()
  const stopped = new AbortController()
  const stop = (): void => stopped.abort(NOT_WANTED)
  const admit = (section: CarSection): Prefetched => {
    const release = memory.tryAcquire(section.bytes.length)
    if (release !== undefined) return { section, release }
    blockBuffers.give(section.bytes)
    return void stop()
  }
  // After a failure, `get` reads the block itself, and reports the error.
  const start = async (): Promise<void> => {
    clearTimeout(timer)
    const rest = [...unrequested]
    const sizes = await node.sizes(rest)
    setMaxListeners(0, stopped.signal)
    for (const [i, cid] of rest.entries()) {
      if (sizes[i] === undefined && unrequested.delete(cid) && !stopped.signal.aborted)
        prefetched.set(
          cid,
          getBlock(cid, stopped.signal).then(admit, () => undefined)
        )
    }
  }
  const timer = setTimeout(() => start().catch(stop), WAIT_MS)
  disconnected.addEventListener('abort', stop)
  return {
    async get(cid, signal) {
      timer.refresh()
      unrequested.delete(cid)
      const pending = prefetched.get(cid)
      prefetched.delete(cid)
      const block = await pending
      block?.release()
      const section = block?.section ?? (await getBlock(cid, signal))
      if (section.bytes.length >= LARGE_BYTES) clearTimeout(timer)
      return section
    },
    end() {
      clearTimeout(timer)
      stop()
      for (const pending of prefetched.values()) void pending.then(discard)
      prefetched.clear()
    }
  }
}

function discard(block: Prefetched): void {
  if (block === undefined) return
  blockBuffers.give(block.section.bytes)
  block.release()
}
