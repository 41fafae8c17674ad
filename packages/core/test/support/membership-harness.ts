/** Test harness: one membership state machine, driven by hand. */
import { createHash } from 'node:crypto'
import {
  type Config,
  configure,
  createMembership,
  deadline,
  type Gossip,
  type Member,
  type MemberMetadata,
  type Membership,
  type MembershipAction,
  type MembershipEvent,
  type MembershipOptions,
  type OnlineMember,
  type PeerId,
  seeded,
  signMetadata,
  step
} from '@cairn/core'

export const peer = (name: string) => name as PeerId
export const NO_DIGEST = { a: 0, b: 0 }

export function metadataOf(name: string): MemberMetadata {
  const none = { zone: undefined, name: undefined, http: undefined }
  return { addresses: [`/dns/${name}`], capacity: 1, full: false, version: '1', ...none }
}

export function alive(name: string, incarnation = 0): OnlineMember {
  return signed({ id: peer(name), incarnation, state: 'alive', ...metadataOf(name) })
}

/** A dead or departed member was signed while it was alive. */
export function signed<M extends Member>(member: M, by: string = member.id): M {
  const state = member.state === 'leaving' ? 'leaving' : 'alive'
  const { signature } = signMetadata({ ...member, state }, { sign: (bytes) => sealOf(by, bytes) })
  return { ...member, signature }
}

/** A fake signature of the real length, distinct for each signer and statement. */
export function sealOf(name: string, bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(createHash('sha512').update(`${name}\n`).update(bytes).digest())
}

export interface Context {
  state: Membership
  nowMs: number
  /** Applies an event at the current time and returns its actions. */
  on(event: MembershipEvent): MembershipAction[]
  receive(from: string, message: Gossip): MembershipAction[]
  /** Ticks until `untilMs` and returns all actions. */
  runTo(untilMs: number): MembershipAction[]
  member(name: string): Member | undefined
}

/** A member, `me` by default, that knows and is connected to `others`. */
export function context(
  others: string[] = [],
  config: Partial<Config> = {},
  name = 'me',
  among: Partial<Omit<MembershipOptions, 'config'>> = {}
): Context {
  const id = peer(name)
  const crypto = {
    sign: (bytes: Uint8Array) => sealOf(id, bytes),
    verify: (by: PeerId, bytes: Uint8Array, signature: Uint8Array) =>
      sealOf(by, bytes).join() === signature.join()
  }
  const options = { id, facts: metadataOf(name), incarnation: 0, random: seeded(1), crypto, ...among }
  const state = createMembership({ ...options, config: configure(config) }, 0)
  const self: Context = {
    state,
    nowMs: 0,
    on: (event) => step(state, event, self.nowMs),
    receive: (from, message) => self.on({ type: 'message', from: peer(from), message }),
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
    self.receive(other, { type: 'news', rumours: [{ type: 'metadata', member: alive(other) }] })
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
export function answer(self: Context, actions: MembershipAction[], from: string[]): MembershipAction[] {
  const answers = sent(actions, 'ping').filter(({ to }) => from.includes(to))
  return answers.flatMap(({ to, message: { seq } }) =>
    self.receive(to, { type: 'ack', seq, digest: NO_DIGEST, rumours: [] })
  )
}
