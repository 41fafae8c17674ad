/** Scrub on demand: verifies the whole disk now, then waits for corrupt replicas to be fetched again. */
import { setTimeout as wait } from 'node:timers/promises'
import { type BlockKey, CairnError } from '@cairn/core'
import type { DiskStore } from '@cairn/store'
import type { CairnNode, ScrubOptions, ScrubResult } from '../api/node.ts'

/** Time without a repaired replica after which waiting stops, ms. Longer than `retryMaxMs`. */
const STALL_MS = 45_000
/** Interval between checks for repaired replicas, ms. */
const POLL_MS = 200
/** Blocks checked per poll. A disk may have lost very many. */
const LOOKUPS_PER_POLL = 64

export type ScrubTarget = Pick<DiskStore, 'heads' | 'scrubNow' | 'scrubStatus' | 'usage'>

/** @param isSurplus whether a replica was surplus, and so is not fetched again */
export function scrubOf(
  disk: ScrubTarget,
  usable: () => void,
  isSurplus: (key: BlockKey) => boolean
): CairnNode['scrub'] {
  let busy = false
  return async (options = {}) => {
    usable()
    if (busy) {
      throw new CairnError('BUSY', 'a scrub is already running', {
        hint: 'cairn status shows its progress'
      })
    }
    busy = true
    try {
      return await scrub({ disk, usable, isSurplus }, options)
    } finally {
      busy = false
    }
  }
}

async function scrub(
  {
    disk,
    usable,
    isSurplus
  }: { disk: ScrubTarget; usable: () => void; isSurplus: (key: BlockKey) => boolean },
  { onProgress, signal }: ScrubOptions
): Promise<ScrubResult> {
  const total = disk.usage().bytes
  const { blocks, bytes, lost } = await disk.scrubNow({
    signal,
    onProgress: ({ blocks, bytes, lost }) =>
      onProgress?.({ blocks, bytes, total, damaged: lost.length, refetched: 0, besides: 0 })
  })
  const damaged = new Set(lost)
  const missing = [...damaged]
  let besides = 0
  const result = (): ScrubResult => ({
    blocks,
    bytes,
    damaged: damaged.size,
    refetched: damaged.size - missing.length - besides,
    besides
  })
  for (let waitedMs = 0; missing.length > 0 && waitedMs < STALL_MS; waitedMs += POLL_MS) {
    await wait(POLL_MS, undefined, signal === undefined ? {} : { signal }).catch(() => undefined)
    signal?.throwIfAborted()
    usable()
    if (await dropRepaired(disk, missing)) waitedMs = 0
    const waiting = missing.splice(0)
    missing.push(...waiting.filter((key) => !isSurplus(key)))
    besides += waiting.length - missing.length
    onProgress?.({ ...result(), total })
  }
  return result()
}

/** Looks up the first blocks in `missing`, and removes those that are held again. False if none was. */
async function dropRepaired(disk: ScrubTarget, missing: BlockKey[]): Promise<boolean> {
  const batch = missing.splice(0, LOOKUPS_PER_POLL)
  const heads = await disk.heads(batch)
  const absent = batch.filter((_, i) => heads[i] === undefined)
  missing.push(...absent) // moved to the end, so that unrepairable blocks do not hide the others
  return absent.length < batch.length
}
