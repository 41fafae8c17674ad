/** Test harness for refs: members whose actions are performed at once, unless the disk is slow. */
import { type PeerId, type RefRecord, type RefWant, signRef } from '@cairn/core'
import { setClock } from '../../src/refs/expiry.ts'
import { createRefs, onRefEvent, onRefMessage, refsTick } from '../../src/refs/refs.ts'
import type { RefAction, RefContext, Refs } from '../../src/refs/state.ts'
import { witnessOf } from '../../src/refs/voter-state.ts'
import { holdersOf, peer } from './data.ts'
import { cryptoOf, NETWORK, OWNER } from './refs.ts'

export interface World {
  refs: Refs[]
  states: Map<string, Uint8Array>[]
  /** Each member's stored voter state. */
  voters: (Uint8Array | undefined)[]
  holders: ReturnType<typeof holdersOf>
  nowMs: number
  reported: RefAction[]
  /** While set, disk writes are queued in `waiting`. */
  slowDisk: boolean
  waiting: (() => void)[]
  /** Members whose writes fail. */
  failing: Set<number>
  /** The number of disk writes of each member. */
  writes: number[]
  down: Set<number>
  sent: string[]
  /** All have just started. */
  young: boolean
}

export function contextOf({ holders, nowMs, young }: World): RefContext {
  return { holders, nowMs, isIsolated: false, isStarting: young }
}

export function world(count: number): World {
  const states = Array.from({ length: count }, () => new Map<string, Uint8Array>())
  const refs = states.map((_, n) => start(n, 1, []))
  const writes = states.map(() => 0)
  const none = { writes, reported: [], waiting: [], failing: new Set<number>(), sent: [], young: false }
  const down = new Set<number>()
  const at = { refs, states, voters: [], holders: holdersOf(count), nowMs: 0, slowDisk: false, down, ...none }
  // The members have exchanged their counters, as they do when they start.
  for (const [n, { voter }] of refs.entries())
    for (const other of refs.keys()) if (other !== n) witnessOf(voter, peer(other))
  tick(at, 0)
  at.sent.length = 0
  return at
}

let starts = 0
/** The key that all members have. */
export const SHARED = 'shared' as PeerId

export function start(n: number, boot: number, states: readonly Uint8Array[], voter?: Uint8Array): Refs {
  const table = { self: peer(n), crypto: cryptoOf(peer(n)), replicas: 3 }
  const start = (++starts).toString(16).padStart(16, '0')
  const refs = createRefs({ network: NETWORK, boot, voter, start, states, shared: SHARED }, table, 0)
  setClock(refs.gc, 5, 0)
  return refs
}

/** Performs actions until there are none, in order. */
export function perform(at: World, n: number, actions: readonly RefAction[]): void {
  for (const action of actions) {
    if (action.type === 'send') {
      const to = Number(action.to.slice(5))
      at.sent.push(action.message.type)
      if (at.down.has(to) || at.down.has(n)) continue
      perform(at, to, onRefMessage(at.refs[to] as Refs, contextOf(at), peer(n), action.message))
    } else if (action.type === 'persist-ref') {
      at.writes[n] = (at.writes[n] as number) + 1
      const done = () => {
        const failed = at.failing.has(n) ? { failed: 'full' } : {}
        if (failed.failed === undefined) at.states[n]?.set(action.id, action.bytes)
        const event = { type: 'ref-persisted', token: action.token, atMs: 5, ...failed } as const
        perform(at, n, onRefEvent(at.refs[n] as Refs, contextOf(at), event))
      }
      if (at.slowDisk) at.waiting.push(done)
      else done()
    } else if (action.type === 'persist-boot') {
      at.voters[n] = action.bytes
      perform(
        at,
        n,
        onRefEvent(at.refs[n] as Refs, contextOf(at), { type: 'ref-persisted', token: action.token, atMs: 5 })
      )
    } else at.reported.push(action)
  }
}

export function tick(at: World, ms: number): void {
  at.nowMs += ms
  at.refs.forEach((refs, n) => {
    if (!at.down.has(n)) perform(at, n, refsTick(refs, contextOf(at)))
  })
}

export function draft(at: World, n: number, root: number): RefRecord | undefined {
  return draftOf(at, n, { owner: OWNER, name: 'photos', root: Uint8Array.of(root) })
}

/** Long enough for a request to fall back to other members if the first is down. */
const LATE_MS = 50

export function draftOf(at: World, n: number, want: RefWant): RefRecord | undefined {
  at.reported.length = 0
  perform(at, n, onRefEvent(at.refs[n] as Refs, contextOf(at), { type: 'ref-draft', request: 1, want }))
  const find = () => at.reported.find((one) => one.type === 'ref-drafted')
  if (find() === undefined) tick(at, LATE_MS)
  const reported = find()
  if (reported?.type !== 'ref-drafted' || reported.draft.type !== 'draft') return undefined
  return signRef(reported.draft.body, cryptoOf(want.owner))
}

export function propose(at: World, n: number, record: RefRecord): string | undefined {
  at.reported.length = 0
  perform(at, n, onRefEvent(at.refs[n] as Refs, contextOf(at), { type: 'ref-propose', request: 2, record }))
  // A committed record waits briefly for the remaining votes.
  if (at.refs[n]?.updates.get(2)?.confirmation !== undefined) tick(at, LATE_MS)
  return outcome(at)
}

/** Each member proposes its own record while isolated, which splits the vote. */
export function proposeApart(at: World, records: readonly (readonly [n: number, record: RefRecord])[]): void {
  const { down } = at
  for (const [n, record] of records) {
    at.down = new Set([...at.refs.keys()].filter((other) => other !== n))
    propose(at, n, record)
  }
  at.down = down
}

export function outcome(at: World): string | undefined {
  const reported = at.reported.find((one) => one.type === 'ref-updated')
  return reported?.type === 'ref-updated' ? reported.outcome.type : undefined
}

export function set(at: World, n: number, root: number): string | undefined {
  const record = draft(at, n, root)
  return record && propose(at, n, record)
}
