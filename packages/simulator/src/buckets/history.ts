/** Bucket operations as clients see them: each is performed through a node or the library, and recorded. */
import {
  CairnError,
  type ClientWriter,
  commitCreation,
  commitRemoval,
  noSuchBucket,
  type Task
} from '@cairn/core'
import { type Request, type Tree, type Version, valueOfEtag } from './content.ts'
import { type BucketWorld, createLibraryClient, type Host, hostAt } from './hosts.ts'
import { checkLinearizable } from './linearizability.ts'
import { type BucketCommand, bucketModel, NO_BUCKET } from './model.ts'
import { call } from './rpc.ts'
import { compute, createProcess } from './world.ts'

/** A client's timeout, ms. The operation may still take effect after it. */
const TIMEOUT_MS = 6_000
const LIST_MAX = 100
export const UNKNOWN = 'unknown'
/** Errors after which a write may still take effect. Any other promises that it never does. */
const UNKNOWN_CODES: readonly string[] = ['TOO_FEW_REPLICAS', 'UNREACHABLE']
/** Errors that say nothing about the bucket's state. */
const NEUTRAL_CODES: readonly string[] = ['FULL', 'BUSY', 'WRONG_SECRET', 'REF_STALE', 'REF_CONFLICT']
const NOT_EMPTY = new CairnError('NOT_EMPTY', 'the bucket is not empty')

export interface BucketOperation {
  readonly command: BucketCommand
  readonly request: Request | undefined
  /** A node, or the library. */
  readonly via: number | 'library'
  readonly calledAt: number
  readonly calledMs: number
  returned: { at: number; atMs: number; result: string } | undefined
}

export interface History {
  readonly name: string
  readonly operations: BucketOperation[]
  /** Returns the result as the model spells it, an error code, or UNKNOWN. */
  perform(via: BucketOperation['via'], command: BucketCommand, timeoutMs?: number): Task<string>
}

export function createHistory(world: BucketWorld, name: string): History {
  const { cluster, content } = world
  const client = { node: undefined, process: createProcess(world) }
  const operations: BucketOperation[] = []
  let events = 0
  const begin = (via: BucketOperation['via'], command: BucketCommand): BucketOperation => {
    const request = command.type === 'write' ? content.requestOf(command.changes) : undefined
    const times = { calledAt: events++, calledMs: cluster.nowMs, returned: undefined }
    operations.push({ command, request, via, ...times })
    return operations.at(-1) as BucketOperation
  }
  // A put through the library first creates a missing bucket, and reports nothing about that.
  const libraries = [0, 1].map(() =>
    createLibraryClient(world, name, () => begin('library', { type: 'create' }))
  )
  function* send(operation: BucketOperation, timeoutMs: number): Task<string> {
    const { via, calledAt } = operation
    if (via !== 'library') {
      const host = hostAt(world, via)
      return yield* call(client, host, timeoutMs, () => onNode(world, host, name, operation))
    }
    const library = libraries[calledAt % libraries.length] as ClientWriter<Request, Tree>
    if (operation.request === undefined) return (yield* library.create(content.empty)) ? 'ok' : 'exists'
    yield* library.write(operation.request)
    return 'ok'
  }
  return {
    name,
    operations,
    *perform(via, command, timeoutMs = TIMEOUT_MS) {
      const operation = begin(via, command)
      let result: string
      try {
        result = yield* send(operation, timeoutMs)
      } catch (error) {
        if (!CairnError.is(error) || error.code === 'INTERNAL') throw error
        if (UNKNOWN_CODES.includes(error.code)) return UNKNOWN
        result = error.code
      }
      operation.returned = { at: events++, atMs: cluster.nowMs, result }
      return result
    }
  }
}

function* onNode(world: BucketWorld, host: Host, name: string, operation: BucketOperation): Task<string> {
  const { command, request } = operation
  const { ports, process } = host
  const { content } = world
  host.requireKey()
  const list = (version: Version, prefix: string) =>
    compute(process, content.snapshot(version).page({ prefix, limit: LIST_MAX }))
  switch (command.type) {
    case 'write':
      yield* host.leader.write(name, request as Request)
      return 'ok'
    case 'create': {
      const empty = () => compute(process, Promise.resolve(content.empty))
      return (yield* commitCreation(ports, name, { empty, metadata: {} })) ? 'ok' : 'exists'
    }
    case 'remove':
      yield* commitRemoval(ports, name, function* (ref) {
        return (yield* list(ref, '')).entries.length > 0 ? NOT_EMPTY : undefined
      })
      return 'ok'
  }
  // Some listings read the root, as a read of the whole name does.
  const readsRoot = command.type === 'list' && command.prefix === 'dir/'
  const found = yield* readsRoot ? host.readRoot(name) : host.log.read(name)
  if (found?.root === undefined) throw noSuchBucket(name)
  const version = { ...found, root: found.root }
  if (command.type === 'get') {
    return valueOfEtag((yield* compute(process, content.snapshot(version).get(command.key)))?.etag ?? '')
  }
  const { entries } = yield* list(version, command.prefix)
  return entries.map((entry) => ('key' in entry ? `${entry.key}=${valueOfEtag(entry.etag)}` : '')).join()
}

/**
 * The violation in a history, if any. A write with an unknown outcome is left out if no proposal contained
 * it. That shortens the search, and can only make the check stricter.
 */
export function violationOf(
  { name, operations }: Omit<History, 'perform'>,
  proposed: ReadonlySet<Request>
): string | undefined {
  const relevant = operations.filter(({ command, request, returned }) => {
    if (returned !== undefined) return !NEUTRAL_CODES.includes(returned.result)
    return request === undefined
      ? command.type === 'create' || command.type === 'remove'
      : proposed.has(request)
  })
  const verdict = checkLinearizable(relevant, bucketModel, NO_BUCKET)
  if (verdict.type === 'linearizable') return undefined
  const what = verdict.type === 'violated' ? 'is not linearizable' : 'has no order that the search could find'
  return `the history of ${name} ${what}: ${formatOperation(verdict.stuck)}, in the state [${verdict.state}]`
}

export function formatOperation({ command, via, calledMs, returned }: BucketOperation): string {
  const result =
    returned === undefined ? UNKNOWN : `${JSON.stringify(returned.result)} at ${returned.atMs} ms`
  return `${JSON.stringify(command)} via ${via} at ${calledMs} ms gives ${result}`
}
