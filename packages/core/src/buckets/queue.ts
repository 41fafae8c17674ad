/**
 * Write queue of one bucket on one node or client. Requests accumulate only while earlier work is in flight,
 * so a lone writer never waits. On the leader a batch is formed when the next commit starts, and joins the
 * batches of other nodes. Between sites, batches and commits are pipelined instead.
 */
import { CairnError } from '../base/errors.ts'
import { startTask, suspend, type Task } from '../base/task.ts'
import { CALLERS_MAX, CONDITIONAL_CALLERS_MAX, type CommitReply, type WriteBatch } from './batch.ts'
import type { BatchOutcome, RequestTraits, Versioning } from './ports.ts'

/** Queued changes per bucket. One S3 request deletes up to 1,000 objects. */
const CHANGES_WAITING_MAX = 20_000
/** Changes per batch: about 200 KB with typical keys. */
const BATCH_CHANGES_MAX = 1_000
/** Inlined bytes per batch and per commit. Together with their keys they fit into one message. */
export const BATCH_BYTES_MAX = 512 * 1024
/** Queued inlined bytes per bucket. */
const BYTES_WAITING_MAX = 64 * 1024 * 1024
/** Queued batches per bucket: more than the nodes that ever write to one. A guess. */
const BATCHES_WAITING_MAX = 1_000

export interface WriteQueuePorts<Request> {
  readonly traits: RequestTraits<Request>
  /** A lower limit on the changes per batch. */
  readonly batchChangesMax?: number
  /** Gets the requests committed, here or elsewhere. */
  submit(requests: readonly Request[]): Task<BatchOutcome>
  /** Absent on a client, which receives no batches. */
  readonly node?: {
    isLeader(): boolean
    /** Whether another batch may be submitted beside that many. */
    mayPipeline?(submitting: number): boolean
    /** @param onOrdered lets the next commit start before this one ends */
    commit(batches: readonly WriteBatch<Request>[], onOrdered: () => void): Task<readonly CommitReply[]>
    onIdle(): void
  }
}

export interface WriteQueue<Request> {
  /** Ends once the request is committed. @throws BUSY, or the reason for its refusal */
  write(request: Request): Task<Versioning | undefined>
  /** Adds a batch to this node's next commit. @throws BUSY */
  commit(batch: WriteBatch<Request>): Task<CommitReply>
}

interface Waiter<Item, Result> {
  readonly item: Item
  resolve(result: Result): void
  reject(error: unknown): void
}

export function createWriteQueue<Request>(ports: WriteQueuePorts<Request>): WriteQueue<Request> {
  const { traits, node } = ports
  const requests: Waiter<Request, BatchOutcome[number]>[] = []
  const batches: Waiter<WriteBatch<Request>, CommitReply>[] = []
  const running = { submits: 0, commits: 0 }
  /** The commit that the next one must wait for. */
  let deciding: object | undefined
  const waiting = { changes: 0, bytes: 0 }

  function run<Item, Result>(
    stage: keyof typeof running,
    waiters: readonly Waiter<Item, Result>[],
    work: (items: Item[]) => Task<readonly Result[]>
  ): void {
    const end = (answer: (waiter: Waiter<Item, Result>, i: number) => void): void => {
      waiters.forEach(answer)
      running[stage]--
      if (deciding === waiters) deciding = undefined
      advance()
    }
    running[stage]++
    startTask(
      work(waiters.map(({ item }) => item)),
      (results) => end(({ resolve }, i) => resolve(results[i] as Result)),
      (error) => end(({ reject }) => reject(error))
    )
  }
  function maySubmit(): boolean {
    if (requests.length === 0 || (deciding !== undefined && node?.isLeader())) return false
    return running.submits === 0 || node?.mayPipeline?.(running.submits) === true
  }
  function advance(): void {
    while (maySubmit()) run('submits', requests.splice(0, batchLength(ports, requests)), ports.submit)
    if (node === undefined || deciding !== undefined) return
    if (batches.length > 0) {
      const group = batches.splice(0, groupLength(traits, batches))
      const onOrdered = (): void => {
        deciding = undefined
        advance()
      }
      deciding = group
      run('commits', group, (items) => node.commit(items, onOrdered))
    } else if (running.submits + running.commits === 0) node.onIdle()
  }
  function enqueue<Item, Result>(waiters: Waiter<Item, Result>[], item: Item): Task<Result> {
    return suspend((resolve, reject) => {
      waiters.push({ item, resolve, reject })
      advance()
    })
  }
  return {
    *write(request) {
      const [changes, bytes] = [traits.changes(request), traits.inlinedBytes(request)]
      if (waiting.changes + changes > CHANGES_WAITING_MAX || waiting.bytes + bytes > BYTES_WAITING_MAX) {
        throw queueFull(waiting.changes)
      }
      waiting.changes += changes
      waiting.bytes += bytes
      try {
        const outcome = yield* enqueue(requests, request)
        if (typeof outcome === 'object') throw outcome
        return outcome
      } finally {
        waiting.changes -= changes
        waiting.bytes -= bytes
      }
    },
    *commit(batch) {
      if (batches.length >= BATCHES_WAITING_MAX) throw queueFull(batches.length)
      return yield* enqueue(batches, batch)
    }
  }
}

/** The number of leading requests that fit into one batch. At least one. */
function batchLength<Request>(
  { traits, batchChangesMax = BATCH_CHANGES_MAX }: WriteQueuePorts<Request>,
  requests: readonly { item: Request }[]
): number {
  let [changes, bytes, conditional] = [0, 0, 0]
  const end = requests.findIndex(({ item }, i) => {
    changes += traits.changes(item)
    bytes += traits.inlinedBytes(item)
    if (traits.isConditional(item)) conditional++
    if (i === CALLERS_MAX) return true
    return changes > batchChangesMax || bytes > BATCH_BYTES_MAX || conditional > CONDITIONAL_CALLERS_MAX
  })
  return end < 0 ? requests.length : Math.max(1, end)
}

/** The number of leading batches that fit into one commit. At least one. */
function groupLength<Request>(
  traits: RequestTraits<Request>,
  batches: readonly { item: WriteBatch<Request> }[]
): number {
  let bytes = 0
  const end = batches.findIndex(({ item }) => {
    for (const request of item.callers) bytes += traits.inlinedBytes(request)
    return bytes > BATCH_BYTES_MAX
  })
  return end < 0 ? batches.length : Math.max(1, end)
}

function queueFull(waiting: number): CairnError {
  return new CairnError('BUSY', `${waiting} writes to this bucket are already queued`, {
    hint: 'try again in a moment'
  })
}
