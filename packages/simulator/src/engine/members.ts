/** Membership-only simulation, with the queries that tests and benchmarks need. */

import {
  type Config,
  configure,
  createMembership,
  deadline,
  decode,
  encode,
  enterKnown,
  equalBytes,
  GOSSIP_LIMITS,
  type Gossip,
  gossipCodec,
  type Known,
  type Member,
  type MemberState,
  type Membership,
  type MembershipAction,
  type MembershipEvent,
  members,
  OLDEST_RELEASE,
  type PeerId,
  SIGNATURE_BYTES,
  step,
  toUtf8
} from '@cairn/core'
import type { Link } from './network.ts'
import { createSimulation, feed, nodeOf, peerOf, runUntil, type Simulation } from './simulation.ts'

/** A change of one node's state as observed by another. */
export interface Verdict {
  atMs: number
  by: number
  of: number
  state: MemberState
}

export interface MembersOptions {
  seed: number
  nodes: number
  link: Link
  config?: Partial<Config>
  isPublic?: boolean
  /** Rewrites a node's actions, to simulate Byzantine behaviour. */
  twist?: (node: number, actions: readonly MembershipAction[], nowMs: number) => readonly MembershipAction[]
}

export interface Members extends Simulation<Gossip, MembershipEvent, MembershipAction> {
  /** Each node's membership state in its current run. */
  readonly states: Membership[]
  readonly verdicts: Verdict[]
}

export function simulateMembers(options: MembersOptions): Members {
  const { seed, nodes, link, config, isPublic = false, twist } = options
  const states: Membership[] = []
  const verdicts: Verdict[] = []
  const configured = configure(config)
  const sim = createSimulation<Gossip, MembershipEvent, MembershipAction>({
    seed,
    nodes,
    link,
    wire: {
      encode: (message) => encode(gossipCodec, message),
      decode: (bytes) => decode(gossipCodec, bytes)
    },
    messageBytesMax: GOSSIP_LIMITS.messageBytes,
    create(node, _boot, random, nowMs) {
      const id = peerOf(node)
      const own = {
        id,
        facts: metadataOf(node),
        incarnation: 0,
        config: configured,
        random,
        crypto: seals(id),
        isPublic
      }
      const state = createMembership(own, nowMs)
      states[node] = state
      const act = (event: MembershipEvent, at: number) => step(state, event, at)
      return {
        step: twist === undefined ? act : (event, at) => twist(node, act(event, at), at),
        deadline: () => deadline(state)
      }
    },
    observe(by, action, atMs) {
      if (action.type !== 'member' || action.member.state === action.was) return
      verdicts.push({ atMs, by, of: nodeOf(action.member.id), state: action.member.state })
    }
  })
  return Object.assign(sim, { states, verdicts })
}

export function metadataOf(node: number) {
  const addresses = [peerOf(node) as string]
  const none = { zone: undefined, name: undefined, http: undefined }
  return { addresses, capacity: 2 ** 40, full: false, version: OLDEST_RELEASE, ...none }
}

/**
 * Fake signatures that only distinguish signers. No node forges them, and Ed25519 would dominate the run
 * time.
 */
export function seals(id: PeerId) {
  return {
    sign: (bytes: Uint8Array) => fakeSignature(id, bytes),
    verify: (by: PeerId, bytes: Uint8Array, signature: Uint8Array) =>
      equalBytes(fakeSignature(by, bytes), signature)
  }
}

function fakeSignature(by: PeerId, bytes: Uint8Array): Uint8Array {
  let hash = 0x811c9dc5 // FNV-1a
  for (const part of [toUtf8(by), bytes]) {
    for (let i = 0; i < part.length; i++) hash = Math.imul(hash ^ (part[i] as number), 0x01000193)
  }
  const signature = new Uint8Array(SIGNATURE_BYTES)
  signature.set(toUtf8(`${by} ${hash >>> 0}`).subarray(0, SIGNATURE_BYTES))
  return signature
}

/**
 * Puts all nodes into a converged state at once; at ten thousand nodes, each would otherwise need ten
 * thousand messages. Table entries are shared between nodes until they change.
 */
export function acquaint({ states }: Members): void {
  const own = states.map(({ self, table }) => table.known.get(self) as Known)
  for (const { table, self, rumours } of states) {
    rumours.levels.length = 0 // nothing is left to gossip
    rumours.size = 0
    for (const known of own) if (known.member.id !== self) enterKnown(table, known)
  }
}

/** Joins all nodes through node 0 and waits until all know each other. @throws Error on timeout */
export function gather(sim: Members, limitMs = 60_000): number {
  for (let node = 1; node < sim.nodes.length; node++) {
    feed(sim, node, { type: 'join', addresses: [peerOf(0)] })
  }
  const tookMs = runUntil(sim, limitMs, () => sim.states.every((_, node) => sees(sim, node, 'alive')))
  if (tookMs === undefined)
    throw new Error(`seed ${sim.options.seed}: membership did not converge in ${limitMs} ms`)
  return tookMs
}

export function memberAt(sim: Members, by: number, of: number): Member | undefined {
  return sim.states[by]?.table.known.get(peerOf(of))?.member
}

/** Whether node `by` sees these members in this state. By default, all that are up. */
export function sees(sim: Members, by: number, state: MemberState, of?: readonly number[]): boolean {
  const others = of ?? [...sim.nodes.keys()].filter((node) => sim.nodes[node]?.up)
  return others.every((other) => other === by || memberAt(sim, by, other)?.state === state)
}

/** Whether all nodes that are up and running, except `except`, see `of` in this state. */
export function allSee(
  sim: Members,
  of: number,
  state: MemberState,
  except: readonly number[] = []
): boolean {
  return sim.nodes.every(
    ({ up }, by) => !up || by === of || except.includes(by) || memberAt(sim, by, of)?.state === state
  )
}

/** The declarations of death since a time, except those by or about the nodes in `dead`. */
export function falseDeaths(sim: Members, sinceMs: number, dead: readonly number[] = []): Verdict[] {
  return sim.verdicts.filter(
    ({ state, atMs, of, by }) =>
      state === 'dead' && atMs >= sinceMs && !dead.includes(of) && !dead.includes(by)
  )
}

/** A node's member table in a canonical text form. */
export function tableOf(sim: Members, node: number): string {
  const state = sim.states[node]
  if (state === undefined) return ''
  const lines = members(state).map(({ id, state: is, incarnation }) => `${id} ${is} ${incarnation}`)
  return lines.sort().join('\n')
}
