/** Test harness: one membership state machine, driven by hand. */
import { createHash } from 'node:crypto'
import {
  type Config,
  configure,
  createMembership,
  deadline,
  type Facts,
  type Gossip,
  type LivingMember,
  type Member,
  type Membership,
  type MembershipAction,
  type MembershipEvent,
  type MembershipOptions,
  type PeerId,
  seeded,
  signFacts,
  step
} from '@cairn/core'

export const peer = (name: string) => name as PeerId
export const NO_DIGEST = { a: 0, b: 0 }

export function factsOf(name: string): Facts {
  const none = { zone: undefined, name: undefined, http: undefined }
  return { addresses: [`/dns/${name}`], capacity: 1, full: false, version: '1', ...none }
}

export function alive(name: string, incarnation = 0): LivingMember {
  return { id: peer(name), incarnation, state: 'alive', ...factsOf(name) }
}

/** A fake signature of the real length, distinct for each signer and statement. */
export function sealOf(name: string, bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(createHash('sha512').update(`${name}\n`).update(bytes).digest())
}

export interface Scene {
  state: Membership
  nowMs: number
  /** Applies an event at the current time and returns its actions. */
  on(event: MembershipEvent): MembershipAction[]
  hear(from: string, message: Gossip): MembershipAction[]
  /** Ticks until `untilMs` and returns all actions. */
  runTo(untilMs: number): MembershipAction[]
  member(name: string): Member | undefined
}

/** A member, `me` by default, that knows and is connected to `others`. */
export function scene(
  others: string[] = [],
  config: Partial<Config> = {},
  name = 'me',
  among: Pick<MembershipOptions, 'isPublic' | 'isVouched'> = {}
): Scene {
  const id = peer(name)
  const crypto = {
    sign: (bytes: Uint8Array) => sealOf(id, bytes),
    verify: (by: PeerId, bytes: Uint8Array, signature: Uint8Array) =>
      sealOf(by, bytes).join() === signature.join()
  }
  const options = { id, facts: factsOf(name), incarnation: 0, random: seeded(1), crypto, ...among }
  const state = createMembership({ ...options, config: configure(config) }, 0)
  const self: Scene = {
    state,
    nowMs: 0,
    on: (event) => step(state, event, self.nowMs),
    hear: (from, message) => self.on({ type: 'message', from: peer(from), message }),
    runTo(untilMs) {
      const actions: MembershipAction[] = []
      while (deadline(state) <= untilMs) {
        self.nowMs = Math.max(self.nowMs, deadline(state))
        actions.push(...self.on({ type: 'tick' }))
      }
      self.nowMs = untilMs
      return actions
    },
    member: (of) => state.table.known.get(peer(of))?.member
  }
  for (const other of others) {
    const member = signFacts(alive(other), { sign: (bytes) => sealOf(other, bytes) })
    const said = among.isPublic === true ? member : alive(other)
    self.hear(other, { type: 'news', rumours: [{ type: 'facts', member: said }] })
    self.on({ type: 'connected', peer: peer(other) })
  }
  return self
}

type Sent<T extends Gossip['type']> = { to: PeerId; message: Extract<Gossip, { type: T }> }

export function sent<T extends Gossip['type']>(actions: MembershipAction[], type: T): Sent<T>[] {
  return actions.flatMap((action) =>
    action.type === 'send' && action.message.type === type ? [action as unknown as Sent<T>] : []
  )
}

/** Answers every ping in `actions` from members in `from`. */
export function answer(self: Scene, actions: MembershipAction[], from: string[]): MembershipAction[] {
  const answers = sent(actions, 'ping').filter(({ to }) => from.includes(to))
  return answers.flatMap(({ to, message: { seq } }) =>
    self.hear(to, { type: 'ack', seq, digest: NO_DIGEST, rumours: [] })
  )
}
