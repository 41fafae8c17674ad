/**
 * The operations of one store on a modelled disk, each with an empty page cache. One runs at a time, so the
 * counts hardly depend on the machine's load.
 */
import './mount.ts'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { blockBuffers, type Entry, openStore } from '@cairn/store'
import { sampleBlock, sampleClaim } from '@cairn/store/contract'
import type { Costs } from './disk-model.ts'
import { mount } from './mount.ts'

const MIB = 1024 * 1024
/** Enough for the records of a segment, which recovery reads twice. */
const CACHE_BYTES = 16 * MIB
/** The size of a signed claim. */
const PROOF_BYTES = 650
/** Blocks that are read one by one. */
const READS = 8
/** Blocks that are put at once, each by its own call, as in a repair. */
const BACKLOG = 12

export interface Load {
  blocks: number
  blockBytes: number
  /** Blocks per call of `put`. */
  batch: number
  /** The store's capacity, which sets the segment size: a sixteenth, up to 256 MiB. */
  capacity: number
}

export interface Measured extends Costs {
  /** The blocks that the operation handled. */
  blocks: number
}

export type Operation = 'put' | 'backlog' | 'read' | 'serve' | 'scrub' | 'start' | 'rebuild' | 'compact'

export async function measureOperations(load: Load): Promise<Record<Operation, Measured>> {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-spinning-'))
  const { disk } = mount(directory)
  const options = { directory, capacity: load.capacity, memory: blockBuffers.take }
  let store = await openStore(options)
  const measure = async (blocks: number, work: () => Promise<unknown>): Promise<Measured> => {
    disk.reset(CACHE_BYTES)
    await work()
    return { ...disk.costs, blocks }
  }
  const reopen = async (rebuild: boolean): Promise<Measured> => {
    const { blocks } = store.usage()
    await store.close()
    return measure(blocks, async () => {
      store = await openStore({ ...options, rebuild })
    })
  }
  try {
    const keys: Entry['key'][] = []
    const add = (entries: Entry[]): Promise<void> => {
      keys.push(...entries.map(({ key }) => key))
      return store.put(entries)
    }
    const put = await measure(load.blocks, async () => {
      while (keys.length < load.blocks) await add(batchOf(load, keys.length, load.batch))
    })
    const queued = Array.from({ length: BACKLOG }, (_, i) => batchOf(load, keys.length + i, 1))
    const backlog = await measure(BACKLOG, () => Promise.all(queued.map(add)))
    const shuffled = keys.toSorted()
    const read = await measure(READS, async () => {
      for (const key of shuffled.slice(0, READS)) await store.get(key)
    })
    const serve = await measure(READS, async () => {
      for (const key of shuffled.slice(-READS)) await store.read([key])
    })
    const scrub = await measure(keys.length, () => store.scrubNow())
    const dead = keys.filter((_, i) => i % 5 < 3)
    const compact = await measure(keys.length - dead.length, async () => {
      await store.delete(dead)
      await store.compactNow()
    })
    return {
      put,
      backlog,
      read,
      serve,
      scrub,
      compact,
      start: await reopen(false),
      rebuild: await reopen(true)
    }
  } finally {
    await store.close()
    await rm(directory, { recursive: true })
  }
}

/** Blocks that share a claim. The caller has verified them, as a node does. */
function batchOf({ blockBytes }: Load, first: number, length: number): Entry[] {
  const claims = [sampleClaim('01', { proof: randomBytes(PROOF_BYTES) })]
  return Array.from({ length }, (_, i) => ({ ...sampleBlock(first + i, blockBytes), claims, verified: true }))
}
