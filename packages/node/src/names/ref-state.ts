/** State shared by the ref modules of a node, and their requests to the core. */
import { quorumCount, type RefAction, type RefEvent, refId } from '@cairn/core'
import { lostRelayOf } from '../health/connectivity.ts'
import type { RefFiles } from '../home/ref-files.ts'
import type { NodeClaims } from '../shell/claims.ts'
import type { LockedStates } from '../shell/locks.ts'
import type { NodeRefs } from '../shell/names.ts'
import type { Siblings } from '../shell/people.ts'
import type { Reads, RefName } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import type { Uploads } from '../shell/uploads.ts'

export interface RefsComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly uploads: Uploads
  readonly reads: Reads
  readonly claims: NodeClaims
  readonly locks: LockedStates
}

/** An update may cause others, such as the pin of a fork, so the parts also get the whole API. */
export type RefStateDeps = RefsComponents & { readonly refs: NodeRefs }

export type ActionOf<T extends RefAction['type']> = RefAction & { type: T }
type CoreRequest =
  Extract<RefEvent, { request: number }> extends infer E
    ? E extends RefEvent
      ? Omit<E, 'request'>
      : never
    : never

interface Waiting {
  resolve(action: RefAction): void
  reject(error: unknown): void
}

export interface RefsState {
  readonly shell: RefStateDeps
  files: RefFiles
  /** Pending requests to the core, by id. */
  waiting: Map<number, Waiting>
  nextRequest: number
  /** See `GoneSync.catchUp`. Listings and comparisons wait for it. */
  catchUpOnDrops?: () => Promise<void> | undefined
}

/** Sends a request to the core, and resolves with the answering action of type `T`. */
export function ask<T extends RefAction['type']>(state: RefsState, query: CoreRequest): Promise<ActionOf<T>> {
  const waiting = query.type === 'ref-list' && query.isLocal !== true ? state.catchUpOnDrops?.() : undefined
  return waiting === undefined ? submit<T>(state, query) : waiting.then(() => submit<T>(state, query))
}

function submit<T extends RefAction['type']>(state: RefsState, query: CoreRequest): Promise<ActionOf<T>> {
  state.shell.usable()
  const request = state.nextRequest++
  const { promise, resolve, reject } = Promise.withResolvers<RefAction>()
  state.waiting.set(request, { resolve, reject })
  state.shell.dispatch({ ...query, request } as RefEvent)
  return promise as Promise<ActionOf<T>>
}

export function votersOnline(shell: RefStateDeps, ref: RefName): ReturnType<typeof quorumCount> {
  const { core, crypto } = shell
  const relay = lostRelayOf(shell)
  const count = quorumCount(core.refs, core.holders, refId(ref, crypto.sha256))
  return { ...count, lostRelay: relay && shell.nameOf(relay) }
}
