/** A put under way: awaited for its result, and iterated for its progress. */
import type { CID } from 'multiformats/cid'
import type { Replaced } from '../names/ref-types.ts'
import type { RefWithReceipts } from '../names/refs.ts'
import type { Outcome, Pin } from '../nodes/types.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import { type KeepRoot, type UploadDependencies, type UploadOptions, upload } from './upload.ts'

export interface Progress {
  /** `hashing` while there is still something to read; sending goes on beside it. */
  phase: 'hashing' | 'sending'
  /** Of the files: hashed so far, or confirmed so far. */
  bytes: number
  /** Of all files, once that is known. */
  total?: number
  /** Confirmed copies, as a mean over all bytes: from 0 up to N. */
  replicas: number
}

export interface PutResult extends Pick<Outcome, 'blocks' | 'replicas' | 'wanted' | 'holders' | 'short'> {
  cid: CID
  /** Bytes of the file, or of all files of the directory. */
  size: number
  /** Undefined when a ref was to keep it. */
  pin: Pin | undefined
  /** The ref that was to point to it, and does. */
  ref: RefWithReceipts | undefined
  /** What the ref pointed to before, if most of it is not in this. */
  replaced?: Replaced | undefined
  /** The record of its files' digests. */
  digests: CID | undefined
  /**
   * Each block has as many copies as were wanted. Else `short` names blocks that have not: the nodes make
   * the other copies as soon as they can. `ack: 'strict'` makes an error of that.
   */
  complete: boolean
}

/** A promise like any other, whose work has begun. */
export interface Put extends Promise<PutResult> {
  /**
   * The latest state whenever it has changed; steps that nobody waited for are left out. When the put fails
   * this just ends: the error goes to whoever awaits the put.
   */
  progress(): AsyncIterable<Progress>
}

export function startPut(
  means: UploadDependencies,
  source: { blocks: UploadBlocks; total: number | undefined },
  options: UploadOptions,
  keep?: KeepRoot
): Put {
  const meter = newMeter(source.total)
  const result = upload(means, meter.over(source.blocks), { ...options, watcher: meter, keep })
    .then(({ root, blocks, replicas, wanted, holders, short, pin, ref, replaced }) => {
      const { cid, digests, encrypted } = root
      const size = encrypted?.size ?? root.size
      const complete = replicas >= wanted
      return { cid, size, blocks, replicas, wanted, holders, short, pin, ref, replaced, digests, complete }
    })
    .finally(meter.end)
  return putOf(result, () => meter.progress())
}

/** What is wrong with the source of a put is told as any other failure is. */
export function begun(put: () => Put): Put {
  try {
    return put()
  } catch (error) {
    return putOf(Promise.reject(error), async function* () {})
  }
}

function putOf(result: Promise<PutResult>, progress: () => AsyncIterable<Progress>): Put {
  return Object.assign(result, {
    progress() {
      // The caller may await the result later: a failure must not end the process meanwhile.
      result.catch(() => {})
      return progress()
    }
  })
}

interface Meter {
  hashed(bytes: number): void
  confirmed(bytes: number, replicas: number): void
  over(blocks: UploadBlocks): UploadBlocks
  end: () => void
  progress(): AsyncIterable<Progress>
}

function newMeter(known: number | undefined): Meter {
  let hashedBytes = 0
  let confirmedBytes = 0
  let copiedBytes = 0
  let total = known
  let allHashed = false
  let ended = false
  let version = 0
  /** Made by those that wait: blocks go by the thousand. */
  let changed: PromiseWithResolvers<void> | undefined

  const change = (): void => {
    version++
    changed?.resolve()
    changed = undefined
  }
  const now = (): Progress => {
    const ofAll = total ?? hashedBytes
    return {
      phase: allHashed ? 'sending' : 'hashing',
      bytes: allHashed ? confirmedBytes : hashedBytes,
      ...(total === undefined ? {} : { total }),
      replicas: ofAll === 0 ? 0 : copiedBytes / ofAll
    }
  }
  return {
    hashed(bytes) {
      hashedBytes += bytes
      change()
    },
    confirmed(bytes, replicas) {
      confirmedBytes += bytes
      copiedBytes += bytes * replicas
      change()
    },
    async *over(blocks) {
      const root = yield* blocks
      allHashed = true
      total = hashedBytes
      change()
      return root
    },
    end() {
      ended = true
      change()
    },
    async *progress() {
      for (let seen = -1; ; ) {
        if (seen !== version) {
          seen = version
          yield now()
        } else if (ended) return
        else {
          changed ??= Promise.withResolvers()
          await changed.promise
        }
      }
    }
  }
}
