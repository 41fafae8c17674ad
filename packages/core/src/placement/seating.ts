/**
 * Placement in a public network: the seated members, their weights and the elders, as decided by `../seats`.
 * A private network has no seating, and every live member counts with its declared capacity.
 */
import type { PeerId } from '../base/block.ts'
import type { Placement } from './placement.ts'
import { costOf, hashId, type PlacedMember, seedOf, WEIGHT_QUANTUM_BYTES } from './rendezvous.ts'

export interface Seating {
  /** The members that have a seat, with the weight and the address range that count. The oldest first. */
  readonly members: ReadonlyMap<PeerId, PlacedMember>
  /** The older half of them by weight. */
  readonly elders: ReadonlySet<PeerId>
  /** Members that are tried: they hold copies that are not counted. Whoever looks is always here or above. */
  readonly newcomers: ReadonlyMap<PeerId, PlacedMember>
}

/** Whether the same members have the same weight, range and part in two seatings, in the same order. */
export function isSameSeating(a: Seating | undefined, b: Seating): boolean {
  return (
    a !== undefined &&
    a.elders.size === b.elders.size &&
    [...a.elders].every((id) => b.elders.has(id)) &&
    isSamePlaced(a.members, b.members) &&
    isSamePlaced(a.newcomers, b.newcomers)
  )
}

type Placed = ReadonlyMap<PeerId, PlacedMember>

function isSamePlaced(a: Placed, b: Placed): boolean {
  const others = b.values()
  return (
    a.size === b.size &&
    [...a.values()].every(({ id, weight, zone }) => {
      const other = others.next().value
      return other?.id === id && other.weight === weight && other.zone === zone
    })
  )
}

/** What counts of a member in a public network. Undefined if it has no seat, and in other networks. */
export function seatIn(
  { seating }: { seating: Seating | undefined },
  id: PeerId
): { bytes: number; range: string; isElder: boolean } | undefined {
  const placed = seating?.members.get(id)
  if (seating === undefined || placed === undefined) return undefined
  const { weight, zone: range = '' } = placed
  return { bytes: weight * WEIGHT_QUANTUM_BYTES, range, isElder: seating.elders.has(id) }
}

/** How much of an order is searched for elders before all of it is. */
const SEARCHED = 32

/**
 * The same orders, but with the first elder before all others. So an elder is among the first N for any N,
 * who came later never holds all copies, and the order for a smaller N is still the beginning of that for a
 * larger.
 * @param leads whether a member is an elder that can take blocks
 */
export function eldersFirst(placement: Placement, leads: (id: PeerId) => boolean): Placement {
  return {
    get version() {
      return placement.version
    },
    get size() {
      return placement.size
    },
    has: placement.has,
    add: placement.add,
    update: placement.update,
    remove: placement.remove,
    order(slot, count) {
      const order = orderUntil(placement, slot, { count, enough: (ids) => ids.some(leads) })
      const at = order.findIndex(leads)
      if (at > 0) order.unshift(...order.splice(at, 1))
      return order.slice(0, count)
    }
  }
}

/**
 * The members of a slot that vote on its names: elders first, so that keys made to suit a name don't help.
 */
export function votersIn(
  { placement, seating }: { placement: Placement; seating: Seating | undefined },
  slot: number,
  count: number
): PeerId[] {
  if (seating === undefined) return placement.order(slot, count)
  const isElder = (id: PeerId) => seating.elders.has(id)
  const enough = (ids: readonly PeerId[]) => ids.filter(isElder).length >= count
  const order = orderUntil(placement, slot, { count, enough })
  return [...order.filter(isElder), ...order.filter((id) => !isElder(id))].slice(0, count)
}

/** The beginning of an order if that has enough, else all of it. */
function orderUntil(
  placement: Placement,
  slot: number,
  { count, enough }: { count: number; enough: (ids: readonly PeerId[]) => boolean }
): PeerId[] {
  const near = placement.order(slot, Math.max(count, SEARCHED))
  return enough(near) || near.length === placement.size ? near : placement.order(slot, placement.size)
}

/** Whether a newcomer would be a holder of a slot if it had a seat: it comes before one of the first N. */
export function wouldHold(
  slot: number,
  newcomer: PlacedMember,
  holders: readonly (PlacedMember | undefined)[]
): boolean {
  const cost = ({ id }: PlacedMember): number => {
    const { low, high } = hashId(id)
    return costOf(low, high, seedOf(slot))
  }
  const own = cost(newcomer)
  return holders.some((one) => one !== undefined && own * one.weight < cost(one) * newcomer.weight)
}
