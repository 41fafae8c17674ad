/**
 * A client's writer of an encrypted bucket. It builds each tree itself and has a node install it, so nodes
 * see only ciphertext. A tree is rebuilt only after a node has proved that it was not installed.
 */
import type { Runtime, Task } from '../base/task.ts'
import { compareAndSwap } from './compare-and-swap.ts'
import type { RefVersion } from './dedup.ts'
import type { BatchOutcome, PreparedCommit, RequestTraits } from './ports.ts'
import { createWriteQueue } from './queue.ts'

/** Changes per commit. Their tree nodes fit into one request. */
const BATCH_CHANGES_MAX = 50

export interface ClientWriterPorts<Ref extends RefVersion & { root?: unknown }, Request, Update> {
  readonly runtime: Runtime
  readonly traits: RequestTraits<Request>
  /** Linearizable read. Undefined if the name has never existed. */
  read(): Task<Ref | undefined>
  /** Called only for a version that has a root. */
  prepare(ref: Ref, requests: readonly Request[]): Task<PreparedCommit<Update>>
  /** Has a node install the tree on this version. @throws REF_STALE if that did not and will not happen */
  install(from: Ref | undefined, update: Update): Task<void>
}

export interface ClientWriter<Request, Update> {
  /** Returns false if the bucket exists. */
  create(empty: Update): Task<boolean>
  /** Ends once the request is committed. @throws its refusal, BUSY, TOO_FEW_REPLICAS */
  write(request: Request): Task<unknown>
}

/** @param emptyFor builds the first tree for a request that finds no bucket */
export function createClientWriter<Ref extends RefVersion & { root?: unknown }, Request, Update>(
  { runtime, traits, read, prepare, install }: ClientWriterPorts<Ref, Request, Update>,
  emptyFor: (request: Request) => Task<Update>
): ClientWriter<Request, Update> {
  const loop = { read, isIdempotent: false, freesSpace: () => false }
  const { write } = createWriteQueue<Request>({
    traits,
    batchChangesMax: BATCH_CHANGES_MAX,
    submit: (requests) =>
      compareAndSwap<Ref | undefined, BatchOutcome>(runtime, {
        ...loop,
        *attempt({ ref }) {
          if (ref?.root === undefined) {
            const put = requests.find((request) => !traits.isRemoval(request))
            if (put === undefined) return requests.map(() => undefined)
            yield* install(ref, yield* emptyFor(put))
            return undefined
          }
          const { refused, update } = yield* prepare(ref, requests)
          if (update !== undefined) yield* install(ref, update)
          return refused
        }
      })
  })
  const create = (empty: Update) =>
    compareAndSwap<Ref | undefined, boolean>(runtime, {
      ...loop,
      *attempt({ ref }) {
        if (ref?.root !== undefined) return false
        yield* install(ref, empty)
        return true
      }
    })
  return { create, write }
}
