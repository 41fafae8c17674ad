/** `Put`: the handle of a running upload, with its result and progress. */
import type { CID } from 'multiformats/cid'
import type { Replaced } from '../names/ref-types.ts'
import type { RefWithReceipts } from '../names/refs.ts'
import type { Outcome, Pin } from '../nodes/types.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import { createSourceStreams, type SourceStreams } from './source-streams.ts'
import {
  type RetainRoot,
  type UploadDependencies,
  type Uploaded,
  upload,
  type ValueUploadOptions
} from './upload.ts'

export interface Progress {
  /** `hashing` until all input has been read. Sending runs concurrently. */
  phase: 'hashing' | 'sending'
  /** File bytes hashed so far, or confirmed so far, depending on the phase. */
  bytes: number
  /** File bytes that are durable at the requested `ack` level, in either phase. */
  storedBytes: number
  /** Total file bytes, once known. */
  total?: number
  /** Mean number of confirmed replicas per byte, from 0 to the replication factor. */
  replicas: number
}

export interface PutResult extends Pick<Outcome, 'blocks' | 'replicas' | 'wanted' | 'holders' | 'short'> {
  cid: CID
  /** Bytes of the file, or of all files of the directory. */
  size: number
  /** Bytes of the blocks that were sent, as one node stores them after compression. */
  sentBytes: number
  /** The new pin. Undefined if a ref retains the content instead. */
  pin: Pin | undefined
  /** The ref that now points to the content. */
  ref: RefWithReceipts | undefined
  /** The ref's previous version, if most of its content is not in the new one. */
  replaced?: Replaced | undefined
  /** The record of its files' digests. */
  digests: CID | undefined
  /**
   * Whether every block has all requested replicas, including those that the put did not have to send. If
   * not, `short` lists such blocks (the root stands for those that were skipped), and the nodes repair them
   * as soon as they can. With `ack: 'strict'` this is an error instead.
   */
  complete: boolean
}

/** A promise for the result of an upload that has already started. */
export interface Put<Result = PutResult> extends Promise<Result> {
  /**
   * Yields the latest progress, skipping states that a slow consumer missed. On failure it simply ends; the
   * error rejects the put itself.
   */
  progress(): AsyncIterable<Progress>
}

export function startPut(
  deps: UploadDependencies,
  source: { blocks: UploadBlocks; total: number | undefined },
  options: ValueUploadOptions,
  retainRoot?: RetainRoot
): Put {
  const meter = newMeter(source.total)
  const result = upload(deps, meter.track(source.blocks), { ...options, watcher: meter, retainRoot })
    .then(resultOf)
    .finally(meter.end)
  return putOf(result, () => meter.progress())
}

export function resultOf(uploaded: Uploaded): PutResult {
  const { root, blocks, sentBytes, replicas, wanted, holders, short, pin, ref, replaced } = uploaded
  const { cid, digests, encrypted } = root
  const size = encrypted?.size ?? root.size
  const complete = replicas >= wanted
  return {
    cid,
    size,
    sentBytes,
    blocks,
    replicas,
    wanted,
    holders,
    short,
    pin,
    ref,
    replaced,
    digests,
    complete
  }
}

/** A put whose only progress is its end. */
export function putInOneStep<Result extends PutResult>(result: Promise<Result>): Put<Result> {
  return putOf(result, async function* () {
    const [ending] = await Promise.allSettled([result])
    if (ending.status === 'rejected') return
    const { size, replicas } = ending.value
    yield { phase: 'sending', bytes: size, storedBytes: size, total: size, replicas }
  })
}

/** Starts a put, and closes its streams when it ends. A synchronous error becomes a rejected put. */
export function asPut<Result>(start: (streams: SourceStreams) => Put<Result>): Put<Result> {
  const streams = createSourceStreams()
  try {
    const put = start(streams)
    return putOf(put.finally(streams.close), put.progress)
  } catch (error) {
    streams.close()
    return putOf(Promise.reject(error), async function* () {})
  }
}

export function putOf<Result>(result: Promise<Result>, progress: () => AsyncIterable<Progress>): Put<Result> {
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
  track(blocks: UploadBlocks): UploadBlocks
  end: () => void
  progress(): AsyncIterable<Progress>
}

function newMeter(known: number | undefined): Meter {
  let hashedBytes = 0
  let confirmedBytes = 0
  let copiedBytes = 0
  let total = known
  let allHashed = false
  let isDone = false
  let version = 0
  /** Created only when a consumer waits, because changes come by the thousand. */
  let changed: PromiseWithResolvers<void> | undefined

  const change = (): void => {
    version++
    changed?.resolve()
    changed = undefined
  }
  const snapshot = (): Progress => {
    const allBytes = total ?? hashedBytes
    return {
      phase: allHashed ? 'sending' : 'hashing',
      bytes: allHashed ? confirmedBytes : hashedBytes,
      storedBytes: confirmedBytes,
      ...(total === undefined ? {} : { total }),
      replicas: allBytes === 0 ? 0 : copiedBytes / allBytes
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
    async *track(blocks) {
      const root = yield* blocks
      allHashed = true
      total = hashedBytes
      change()
      return root
    },
    end() {
      isDone = true
      change()
    },
    async *progress() {
      for (let seen = -1; ;) {
        if (seen !== version) {
          seen = version
          yield snapshot()
        } else if (isDone) return
        else {
          changed ??= Promise.withResolvers()
          await changed.promise
        }
      }
    }
  }
}
