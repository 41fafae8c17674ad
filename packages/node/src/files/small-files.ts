/**
 * Group commit of one-block files. An upload costs a sync of its journal, and a transfer and a sync for each
 * holder, regardless of its block count. Files that arrive while one is in flight therefore share the next,
 * and then reach their bucket's commit together. On one site, a small batch also waits briefly for more
 * (`commit-delay.ts`).
 */
import { type Block, createGroupCommit, fitWithin, type GroupCommit } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { PutFileOptions } from '../api/files.ts'
import type { OpenUpload } from '../shell/direct-uploads.ts'
import { type CommitDelay, createCommitDelay } from './commit-delay.ts'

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
  const delay = createCommitDelay()
  return async (block, { replicas, ack, bucket }) => {
    const key = `${replicas} ${ack} ${bucket?.id} ${bucket?.sequence} ${bucket?.minCopies}`
    const queue =
      queues.get(key) ??
      createQueue((blocks) => store(blocks, omitUndefined({ replicas, ack, bucket })), {
        isDistant,
        delay,
        onIdle: () => queues.delete(key)
      })
    queues.set(key, queue)
    const onFinished = delay.onQueued(block.bytes.length)
    try {
      return once(await queue.add(block), onFinished)
    } catch (error) {
      onFinished()
      throw error
    }
  }
}

interface QueueOptions {
  isDistant(): boolean
  delay: CommitDelay
  onIdle(): void
}

function createQueue(
  store: (blocks: readonly Block[]) => Promise<Release>,
  { isDistant, delay, onIdle }: QueueOptions
) {
  let storing = 0
  let startNext: (() => void) | undefined
  const mayStart = (): boolean => storing === 0 || (storing < PIPELINED_FILES_MAX && isDistant())
  const forSiblings = () => (isDistant() ? undefined : delay.wait())
  const queue: GroupCommit<Block, Release> = createGroupCommit({
    fit: fitWithin({ itemsMax: BLOCKS_MAX, bytesMax: BYTES_MAX }, (block) => block.bytes.length),
    concurrent: true,
    linger() {
      if (mayStart()) return forSiblings()
      return new Promise<void>((resolve) => {
        startNext = resolve
      }).then(forSiblings)
    },
    async commit(blocks) {
      storing += blocks.length
      const bytes = blocks.reduce((sum, block) => sum + block.bytes.length, 0)
      const onUploaded = delay.onUpload(blocks.length, bytes)
      try {
        return new Array<Release>(blocks.length).fill(shared(blocks.length, await store(blocks)))
      } finally {
        onUploaded()
        storing -= blocks.length
        if (mayStart()) startNext?.()
        if (storing === 0 && queue.isIdle()) onIdle()
      }
    }
  })
  return queue
}

/** Reference count: each owner calls the result once, and the last one releases the claim. */
function shared(owners: number, release: Release): Release {
  let remaining = owners
  let areCommitted = true
  return async (isCommitted) => {
    areCommitted &&= isCommitted
    if (--remaining === 0) await release(areCommitted)
  }
}

/** The release of one file, which its owner may call several times. */
function once(release: Release, onFinished: () => void): Release {
  let isOpen = true
  return async (isCommitted) => {
    if (!isOpen) return
    isOpen = false
    onFinished()
    await release(isCommitted)
  }
}
