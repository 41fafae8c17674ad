/**
 * NAT and relay model. A router admits no connection from outside. Nodes behind different routers exchange
 * bytes only over a circuit, which lasts as long as their connections to its relay.
 */

export interface Nat {
  /** The router in front of each node that has one. Its number decides its outside address. */
  readonly routers: Map<number, number>
  /** The relay of each pair of nodes that has a circuit. */
  readonly circuits: Map<string, { ends: readonly [number, number]; relay: number }>
  /** The nodes that have a reservation, by relay. */
  readonly reservations: Map<number, Set<number>>
}

export function createNat(): Nat {
  return { routers: new Map(), circuits: new Map(), reservations: new Map() }
}

export function canDial({ routers }: Nat, from: number, to: number): boolean {
  return !routers.has(to) || routers.get(to) === routers.get(from)
}

export function needsCircuit(nat: Nat, a: number, b: number): boolean {
  return !canDial(nat, a, b) && !canDial(nat, b, a)
}

/** The host that `by` observes for a node behind a router. Each router has an address range of its own. */
export function observedHost(nat: Nat, by: number, of: number): string | undefined {
  const router = nat.routers.get(of)
  if (router === undefined || needsCircuit(nat, by, of)) return undefined
  return canDial(nat, by, of) ? `/ip4/192.168.0.${of & 255}` : `/ip4/11.${router >> 8}.${router & 255}.1`
}

const pairOf = (a: number, b: number): string => (a < b ? `${a} ${b}` : `${b} ${a}`)

export function relayBetween({ circuits }: Nat, a: number, b: number): number | undefined {
  return circuits.size === 0 ? undefined : circuits.get(pairOf(a, b))?.relay
}

export function openCircuit({ circuits }: Nat, a: number, b: number, relay: number): void {
  circuits.set(pairOf(a, b), { ends: [a, b], relay })
}

/** Ends the circuits and reservations of which a node is the relay. Returns the ends of those circuits. */
export function stopRelaying({ circuits, reservations }: Nat, node: number): (readonly [number, number])[] {
  reservations.delete(node)
  const closed = [...circuits.values()].filter(({ relay }) => relay === node).map(({ ends }) => ends)
  for (const ends of closed) circuits.delete(pairOf(...ends))
  return closed
}
