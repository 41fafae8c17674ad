/**
 * Group commit of one-block files. An upload costs a sync of its journal, and a transfer and a sync for each
 * holder, regardless of its block count. Files that arrive while one is in flight therefore share the next,
 * and then reach their bucket's commit together.
 */
import { type Block, createGroupCommit, type GroupCommit } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { PutFileOptions } from '../api/files.ts'
import type { OpenUpload } from '../shell/subsystems.ts'

/** Limits of one shared upload. */
const BLOCKS_MAX = 256
const BYTES_MAX = 8 * 1024 * 1024
/** Between sites, a file does not wait for the round trip of others while fewer than these are in flight. */
const PIPELINED_FILES_MAX = 4

type FileOptions = Pick<PutFileOptions, 'replicas' | 'ack' | 'bucket'>
export type Release = OpenUpload['end']

/** Stores and claims blocks. Resolves with the function that releases the claim. */
export type StoreBlocks = (blocks: readonly Block[], options: FileOptions) => Promise<Release>

/**
 * Stores one block per call, with a separate queue for each combination of options.
 * @param isDistant whether some node is at another site
 */
export function grouped(
  store: StoreBlocks,
  isDistant: () => boolean
): (block: Block, options: FileOptions) => Promise<Release> {
  const queues = new Map<string, GroupCommit<Block, Release>>()
  return (block, { replicas, ack, bucket }) => {
    const key = `${replicas} ${ack} ${bucket?.id} ${bucket?.sequence} ${bucket?.minCopies}`
    const queue =
      queues.get(key) ??
      createQueue(
        (blocks) => store(blocks, omitUndefined({ replicas, ack, bucket })),
        isDistant,
        () => queues.delete(key)
      )
    queues.set(key, queue)
    return queue.add(block)
  }
}

function createQueue(
  store: (blocks: readonly Block[]) => Promise<Release>,
  isDistant: () => boolean,
  onIdle: () => void
) {
  let storing = 0
  let startNext: (() => void) | undefined
  const mayStart = (): boolean => storing === 0 || (storing < PIPELINED_FILES_MAX && isDistant())
  const queue: GroupCommit<Block, Release> = createGroupCommit({
    fit: batchLength,
    concurrent: true,
    linger() {
      if (mayStart()) return undefined
      return new Promise((resolve) => {
        startNext = resolve
      })
    },
    async commit(blocks) {
      storing += blocks.length
      try {
        return blocks.map(shared(blocks.length, await store(blocks)))
      } finally {
        storing -= blocks.length
        if (mayStart()) startNext?.()
        if (storing === 0 && queue.isIdle()) onIdle()
      }
    }
  })
  return queue
}

function batchLength(waiting: readonly Block[]): number {
  let bytes = 0
  const end = waiting.findIndex((block, i) => {
    bytes += block.bytes.length
    return i === BLOCKS_MAX || (i > 0 && bytes > BYTES_MAX)
  })
  return end < 0 ? waiting.length : end
}

/** Reference count: each owner gets its own release, and the last one releases the claim. */
function shared(owners: number, release: Release): () => Release {
  let remaining = owners
  let areCommitted = true
  return () => {
    let isOpen = true
    return async (isCommitted) => {
      if (!isOpen) return
      isOpen = false
      areCommitted &&= isCommitted
      if (--remaining === 0) await release(areCommitted)
    }
  }
}
