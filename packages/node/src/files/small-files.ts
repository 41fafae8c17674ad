/**
 * Batching of one-block files into a shared upload. A claim update costs one signature and a write one sync
 * regardless of the block count, so files that arrive during an upload share the next one.
 */
import type { Block } from '@cairn/blocks'
import type { FileOptions } from '../api/files.ts'

/** Blocks and bytes that one put takes. Above them the next one begins. */
const BLOCKS_MAX = 256
const BYTES_MAX = 8 * 1024 * 1024

/** Keeps blocks; resolves with what lets go of them again. */
export type KeepBlocks = (blocks: readonly Block[], options: FileOptions) => Promise<() => Promise<void>>

interface Waiting {
  block: Block
  resolve(release: () => Promise<void>): void
  reject(error: unknown): void
}

interface Group {
  readonly options: FileOptions
  readonly waiting: Waiting[]
  busy: boolean
}

/** As `keep` of one block, for many callers at once. Those that want another number of copies wait apart. */
export function grouped(
  keep: KeepBlocks
): (block: Block, options: FileOptions) => Promise<() => Promise<void>> {
  const groups = new Map<string, Group>()

  const run = async (key: string, group: Group): Promise<void> => {
    group.busy = true
    while (group.waiting.length > 0) {
      const all = group.waiting.splice(0, fitting(group.waiting))
      try {
        const release = shared(
          all.length,
          await keep(
            all.map(({ block }) => block),
            group.options
          )
        )
        for (const { resolve } of all) resolve(release())
      } catch (error) {
        for (const { reject } of all) reject(error)
      }
    }
    groups.delete(key)
  }
  return (block, { replicas, ack }) => {
    const key = `${replicas} ${ack}`
    const options = { ...(replicas === undefined ? {} : { replicas }), ...(ack === undefined ? {} : { ack }) }
    const group: Group = groups.get(key) ?? { options, waiting: [], busy: false }
    groups.set(key, group)
    return new Promise((resolve, reject) => {
      group.waiting.push({ block, resolve, reject })
      if (!group.busy) void run(key, group)
    })
  }
}

function fitting(waiting: readonly Waiting[]): number {
  let bytes = 0
  const over = waiting.findIndex(({ block }, i) => {
    bytes += block.bytes.length
    return i === BLOCKS_MAX || (i > 0 && bytes > BYTES_MAX)
  })
  return over < 0 ? waiting.length : over
}

/** Each owner gets a release of its own; the last one that is called lets go of all. */
function shared(owners: number, release: () => Promise<void>): () => () => Promise<void> {
  let left = owners
  return () => {
    let isHeld = true
    return async () => {
      if (!isHeld) return
      isHeld = false
      if (--left === 0) await release()
    }
  }
}
