/**
 * Model checker for the trim protocol on one block. It explores every interleaving of requests, replies,
 * verifications, deletions, timeouts and restarts, with differing views (any member may ask all others at any
 * time) and a network that delays, duplicates, reorders and loses messages. The search is breadth-first over
 * the real functions of `release.ts`, optionally with a deliberate bug.
 */
import type { PeerId } from '../../src/base/block.ts'
import {
  type Copy,
  cancel,
  createTrims,
  onGone,
  onPromise,
  onTrim,
  onVerified,
  openAttempt,
  type TrimAction,
  type TrimMessage,
  type Trims
} from '../../src/gc/trim.ts'
import { CONFIG, keyIn, peer } from './data.ts'

export type Bug =
  /** Attempt numbers restart with each run. */
  | 'numbers-repeat'
  /** A member promises while its own attempt is open. */
  | 'promise-in-attempt'
  /** A promise counts for whatever attempt is open. */
  | 'promise-for-any-attempt'
  /** A promise is an in-memory lease by the promiser's clock, and is given even during its own attempt. */
  | 'leases'

export interface Scope {
  members: number
  replicas: number
  /** Total limits on attempts, restarts and refetches after a trim. Unlimited by default. */
  attempts?: number
  restarts?: number
  fetches?: number
  /**
   * Drop the messages of finished attempts, after checking that they would change nothing. This makes the
   * state space finite for any number of attempts.
   */
  forgetful: boolean
  bug?: Bug
  /** The search fails beyond this many states. */
  statesMax: number
}

interface Member {
  trims: Trims
  has: boolean
  /** Deletion is requested but not yet done. */
  deleting: boolean
  leased: boolean
}

interface State {
  members: readonly Member[]
  /** Every message ever sent, sorted by name. Each may arrive at any time, any number of times, or never. */
  sent: readonly Mail[]
  left: { attempts: number; restarts: number; fetches: number }
  trace: Step | undefined
}

interface Mail {
  name: string
  from: number
  to: number
  message: TrimMessage
}

interface Step {
  what: string
  before: Step | undefined
}

const KEY = keyIn(7)
const runIdOf = (n: number) => String(n).padStart(16, '0')
const CLAIMS = [{ claimant: 'aa'.repeat(33), sequence: 1, live: true }]

/**
 * Explores all states, up to renaming of members. `lost` is a trace to a state with fewer than N replicas.
 */
export function explore(scope: Scope): { states: number; lost: string[] | undefined; letGo: number } {
  const first = initial(scope)
  const seen = new Set([fingerprint(first, scope)])
  let queue = [first]
  let letGo = 0
  while (queue.length > 0) {
    const next: State[] = []
    for (const state of queue) {
      for (const one of successors(state, scope)) {
        if (scope.forgetful) forgetOld(one)
        const print = fingerprint(one, scope)
        if (seen.has(print)) continue
        seen.add(print)
        if (seen.size > scope.statesMax) throw new Error(`more than ${scope.statesMax} states`)
        const copies = one.members.filter(({ has }) => has).length
        if (copies < scope.replicas) return { states: seen.size, lost: wayTo(one), letGo }
        if (copies < scope.members) letGo++
        next.push(one)
      }
    }
    queue = next
  }
  return { states: seen.size, lost: undefined, letGo }
}

function wayTo({ trace }: State): string[] {
  const way: string[] = []
  for (let step = trace; step !== undefined; step = step.before) way.unshift(step.what)
  return way
}

const ENDLESS = Number.POSITIVE_INFINITY

function initial(scope: Scope): State {
  const { members, attempts = ENDLESS, restarts = ENDLESS, fetches = ENDLESS } = scope
  return {
    members: Array.from({ length: members }, (_, n) => {
      return {
        trims: createTrims(peer(n), runIdOf(0), CONFIG),
        has: true,
        deleting: false,
        leased: false
      }
    }),
    sent: [],
    left: { attempts, restarts, fetches },
    trace: undefined
  }
}

/** A successor state, with a mutable copy of member `n`. */
function after(state: State, n: number, what: string): { next: State; own: Member } {
  const before = state.members[n] as Member
  const own = { ...before, trims: copyTrims(before.trims) }
  const members = state.members.map((member, i) => (i === n ? own : member))
  const trace = { what: `${n} ${what}`, before: state.trace }
  return { next: { members, sent: state.sent, left: { ...state.left }, trace }, own }
}

function copyTrims(trims: Trims): Trims {
  const copies = [...trims.copies].map(([key, copy]) => {
    return [key, { ...copy, promised: new Set(copy.promised) }] as const
  })
  const checks = [...trims.checks].map(([token, check]) => {
    return [token, { ...check, keys: new Set(check.keys) }] as const
  })
  return {
    ...trims,
    copies: new Map(copies),
    attempts: new Map(trims.attempts),
    checks: new Map(checks)
  }
}

const lastChecks = new WeakMap<Member, string>()

/**
 * A canonical form that is equal only for equivalent states. Members are symmetric, so they are sorted by
 * everything except their names and then numbered. This merges most states that differ only in names.
 */
function fingerprint({ members, sent, left }: State, { forgetful }: Scope): string {
  // Without messages of old attempts, a number shows only that an attempt is open.
  const kindOf = ({ name, message }: Mail): string =>
    forgetful ? message.type : name.slice(0, name.indexOf(' ', name.indexOf('.')))
  const seen = members.map((member) => {
    const check = lastChecks.get(member) ?? printOf(member, forgetful, () => 'one')
    lastChecks.set(member, check)
    return [check]
  })
  for (const mail of sent) {
    seen[mail.from]?.push(`sent ${kindOf(mail)}`)
    seen[mail.to]?.push(`gets ${kindOf(mail)}`)
  }
  const texts = seen.map((all) => all.sort().join())
  const order = [...members.keys()].sort((a, b) => ((texts[a] as string) < (texts[b] as string) ? -1 : 1))
  const partitionOf = (n: number): string => String(order.indexOf(n))
  const parts = order.map((n) => printOf(members[n] as Member, forgetful, (id) => partitionOf(numberOf(id))))
  const mail = sent.map((one) => `${kindOf(one)} ${partitionOf(one.from)} ${partitionOf(one.to)}`)
  return [...parts, mail.sort().join(), left.attempts, left.restarts, left.fetches].join('|')
}

function printOf(
  { trims, has, deleting, leased }: Member,
  forgetful: boolean,
  nameOf: (id: PeerId) => string
): string {
  const own = trims.copies.get(KEY)
  const attempt = own && `${[...own.promised].map(nameOf).sort().join()} ${own.going}`
  const checks = [...trims.checks.values()].map(({ to, message, keys }) => {
    return [nameOf(to), keys.size, forgetful || `${message.runId} ${message.attempt}`].join(' ')
  })
  const numbers = forgetful ? [] : [own?.attempt, trims.runId, trims.nextAttempt]
  return [attempt, checks.join(), ...numbers, has, deleting, leased].join()
}

/** Drops the messages of finished attempts. @throws Error if one of them would still have an effect */
function forgetOld(state: State): void {
  const isOpen = (n: number, { runId, attempt }: TrimMessage): boolean => {
    const { trims } = state.members[n] as Member
    return trims.runId === runId && trims.copies.get(KEY)?.attempt === attempt
  }
  state.sent = state.sent.filter(({ from, to, message, name }) => {
    if (isOpen(message.type === 'promise' ? to : from, message)) return true
    if (message.type === 'release') return false
    const trims = copyTrims((state.members[to] as Member).trims)
    const print = (): string => printOf({ ...(state.members[to] as Member), trims }, false, (id) => id)
    const before = print()
    const done = onPromise(trims, peer(from), message)
    if (done.length > 0 || print() !== before) {
      throw new Error(`${name} counts after its attempt: ${wayTo(state).join('; ')}`)
    }
    return false
  })
  state.members = state.members.map((member) => {
    const old = [...member.trims.checks].filter(([, { to, message }]) => !isOpen(numberOf(to), message))
    if (old.length === 0) return member
    const trims = copyTrims(member.trims)
    for (const [token] of old) trims.checks.delete(token)
    return { ...member, trims }
  })
}

function numberOf(id: string): number {
  return Number(id.slice('peer-'.length))
}

function* successors(state: State, scope: Scope): Generator<State> {
  for (let n = 0; n < scope.members; n++) {
    yield* ownSteps(state, scope, n)
    yield* storeSteps(state, scope, n)
  }
  for (const mail of state.sent) yield* arrival(state, scope, mail)
}

/** A member's spontaneous steps: open an attempt, cancel, restart, refetch. */
function* ownSteps(state: State, scope: Scope, n: number): Generator<State> {
  const { trims, has, leased } = state.members[n] as Member
  const { attempts, restarts, fetches } = state.left
  const isIn = trims.copies.has(KEY)
  if (has && attempts > 0 && !isIn && !leased) {
    // Ask everyone: asking fewer is equivalent to losing the other replies.
    yield asks(state, scope, n)
  }
  if (isIn && !(state.members[n] as Member).deleting) {
    const { next, own } = after(state, n, 'gives up')
    cancel(own.trims, KEY)
    yield next
  }
  if (leased) {
    const { next, own } = after(state, n, 'forgets its promise')
    own.leased = false
    yield next
  }
  if (restarts > 0) {
    const { next, own } = after(state, n, 'restarts')
    next.left.restarts--
    const runId = scope.bug === 'numbers-repeat' ? trims.runId : runIdOf(Number(trims.runId) + 1)
    Object.assign(own, { trims: createTrims(peer(n), runId, CONFIG), deleting: false, leased: false })
    yield next
  }
  if (!has && fetches > 0 && !isIn) {
    const { next, own } = after(state, n, 'fetches it')
    next.left.fetches--
    own.has = true
    yield next
  }
}

function asks(state: State, { members, replicas }: Scope, n: number): State {
  const { next, own } = after(state, n, 'asks')
  const others = Array.from({ length: members }, (_, i) => i).filter((i) => i !== n)
  next.left.attempts--
  const copy: Copy = { key: KEY, replicas, claims: CLAIMS }
  act(next, n, openAttempt(own.trims, [{ copy, others: others.map(peer) }], 0))
  return next
}

/** The store's asynchronous steps: report a verification, or delete. */
function* storeSteps(state: State, { bug, replicas }: Scope, n: number): Generator<State> {
  const { trims, deleting } = state.members[n] as Member
  for (const token of trims.checks.keys()) {
    const { next, own } = after(state, n, 'answers')
    const known = new Map([[KEY, { held: true, replicas, claims: CLAIMS }]])
    const { actions } = onVerified(own.trims, { token, known })
    if (bug === 'leases' && actions.length > 0) own.leased = true
    act(next, n, actions)
    yield next
  }
  if (deleting) {
    const { next, own } = after(state, n, 'DELETES')
    Object.assign(own, { deleting: false, has: false })
    onGone(own.trims, [KEY])
    yield next
  }
}

function* arrival(state: State, scope: Scope, { name, from, to, message }: Mail): Generator<State> {
  const { trims, has, deleting } = state.members[to] as Member
  if (message.type === 'promise') {
    const { next, own } = after(state, to, `hears: ${name}`)
    const actions = onPromise(own.trims, peer(from), counted(own.trims, message, scope))
    own.deleting = deleting || actions.length > 0
    yield next
    return
  }
  // Verify now; a later or second verification equals a later request. A missing replica is not verified.
  if (!has || trims.checks.size > 0) return
  for (const yields of trims.copies.has(KEY) ? [false, true] : [false]) {
    const { next, own } = after(state, to, `hears: ${name}${yields ? ', and gives way' : ''}`)
    const blind = scope.bug === 'promise-in-attempt' || scope.bug === 'leases'
    const hashing = blind ? new Map(own.trims.copies) : undefined
    if (blind) own.trims.copies.clear()
    onTrim(own.trims, peer(from), message, () => yields)
    for (const [key, copy] of hashing ?? []) own.trims.copies.set(key, copy)
    yield next
  }
}

type Promised = TrimMessage & { type: 'promise' }

/** The promise unchanged, unless the bug that ignores attempt numbers is active. */
function counted(trims: Trims, message: Promised, { bug }: Scope): Promised {
  const { attempt } = trims.copies.get(KEY) ?? message
  return bug === 'promise-for-any-attempt' ? { ...message, runId: trims.runId, attempt } : message
}

function act(state: State, n: number, actions: readonly TrimAction[]): void {
  for (const action of actions) {
    if (action.type !== 'send') continue
    const to = numberOf(action.to)
    const { type, runId, attempt } = action.message
    const name = `${type} ${Number(runId)}.${attempt} ${n} to ${to}`
    if (state.sent.some((mail) => mail.name === name)) continue
    const mail = { name, from: n, to, message: action.message }
    state.sent = [...state.sent, mail].sort((a, b) => (a.name < b.name ? -1 : 1))
  }
}
