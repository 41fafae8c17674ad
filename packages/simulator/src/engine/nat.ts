/**
 * Reachability of each pair. A router admits no connection from outside, and a barrier parts two nodes, as
 * different address families do. A pair of which neither can dial exchanges bytes only through a punched
 * hole, or over a circuit of a node that both reach.
 */
import type { RelayAllowance } from '@cairn/core'

/**
 * What a router does with a packet that nobody inside has asked for. One that `tracks` it can be punched only
 * if its own side dials first. `symmetric` gives each destination another port, which no punch guesses.
 */
export const ROUTER_KINDS = ['drops', 'resets', 'tracks', 'symmetric'] as const
export type RouterKind = (typeof ROUTER_KINDS)[number]

export interface Nat {
  /** The router in front of each node that has one. Its number decides its outside address. */
  readonly routers: Map<number, number>
  /** The kind of each node's router. By default it is symmetric. */
  readonly kinds: Map<number, RouterKind>
  readonly barriers: Set<string>
  readonly punched: Set<string>
  /** The relay of each pair of nodes that has a circuit. */
  readonly circuits: Map<string, { ends: readonly [number, number]; relay: number }>
  /** The relays that have reached their owner's limit, with the allowance that they still pass. */
  readonly allowances: Map<number, RelayAllowance>
}

export function createNat(): Nat {
  return {
    routers: new Map(),
    kinds: new Map(),
    barriers: new Set(),
    punched: new Set(),
    circuits: new Map(),
    allowances: new Map()
  }
}

export const pairOf = (a: number, b: number): string => (a < b ? `${a} ${b}` : `${b} ${a}`)

export function canDial({ routers, barriers }: Nat, from: number, to: number): boolean {
  if (barriers.size > 0 && barriers.has(pairOf(from, to))) return false
  return !routers.has(to) || routers.get(to) === routers.get(from)
}

export function canPunch({ kinds, barriers }: Nat, a: number, b: number): boolean {
  const both = [a, b].map((node) => kinds.get(node) ?? 'symmetric')
  return !barriers.has(pairOf(a, b)) && !both.includes('symmetric') && both.some((kind) => kind !== 'tracks')
}

export function needsCircuit(nat: Nat, a: number, b: number): boolean {
  return !canDial(nat, a, b) && !canDial(nat, b, a) && !nat.punched.has(pairOf(a, b))
}

/** Whether routers or a barrier block the path of a pair, or a leg of its circuit. */
export function isSevered(nat: Nat, a: number, b: number): boolean {
  if (nat.routers.size === 0 && nat.barriers.size === 0) return false
  const relay = relayBetween(nat, a, b)
  if (relay === undefined) return needsCircuit(nat, a, b)
  return needsCircuit(nat, a, relay) || needsCircuit(nat, relay, b)
}

/** The host that `by` observes for a node behind a router. Each router has an address range of its own. */
export function observedHost(nat: Nat, by: number, of: number): string | undefined {
  const router = nat.routers.get(of)
  if (router === undefined || needsCircuit(nat, by, of)) return undefined
  return canDial(nat, by, of) ? `/ip4/192.168.0.${of & 255}` : `/ip4/11.${router >> 8}.${router & 255}.1`
}

export function relayBetween({ circuits }: Nat, a: number, b: number): number | undefined {
  return circuits.size === 0 ? undefined : circuits.get(pairOf(a, b))?.relay
}

export function openCircuit({ circuits }: Nat, a: number, b: number, relay: number): void {
  circuits.set(pairOf(a, b), { ends: [a, b], relay })
}

/** Ends the circuit or the hole of a pair. */
export function closePath({ circuits, punched }: Nat, a: number, b: number): void {
  circuits.delete(pairOf(a, b))
  punched.delete(pairOf(a, b))
}

/** The ends of the circuits of which a node is the relay. */
export function circuitsThrough({ circuits }: Nat, node: number): (readonly [number, number])[] {
  return [...circuits.values()].filter(({ relay }) => relay === node).map(({ ends }) => ends)
}
