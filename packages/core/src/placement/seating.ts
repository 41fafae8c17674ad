/**
 * Placement in a public network: the seated members, their weights and the elders, as decided by `../seats`.
 * A private network has no seating, and every live member counts with its declared capacity.
 */
import type { PeerId } from '../base/block.ts'
import type { Placement } from './placement.ts'
import { costOf, hashId, type PlacementMember, seedOf, WEIGHT_QUANTUM_BYTES } from './rendezvous.ts'

export interface Seating {
  /** Seated members with their counted weight and address range, oldest first. */
  readonly members: ReadonlyMap<PeerId, PlacementMember>
  /** The older half of them by weight. */
  readonly elders: ReadonlySet<PeerId>
  /** Members on probation, whose replicas are not counted. The local member is here or in `members`. */
  readonly newcomers: ReadonlyMap<PeerId, PlacementMember>
}

/** Whether two seatings have the same members in the same order, with the same weight, range and role. */
export function isSameSeating(a: Seating | undefined, b: Seating): boolean {
  return (
    a !== undefined &&
    a.elders.size === b.elders.size &&
    [...a.elders].every((id) => b.elders.has(id)) &&
    isSamePlacement(a.members, b.members) &&
    isSamePlacement(a.newcomers, b.newcomers)
  )
}

type PlacementMembers = ReadonlyMap<PeerId, PlacementMember>

function isSamePlacement(a: PlacementMembers, b: PlacementMembers): boolean {
  const others = b.values()
  return (
    a.size === b.size &&
    [...a.values()].every(({ id, weight, zone }) => {
      const other = others.next().value
      return other?.id === id && other.weight === weight && other.zone === zone
    })
  )
}

/** A member's counted capacity, range and elder status. Undefined without a seat or in a private network. */
export function seatIn(
  { seating }: { seating: Seating | undefined },
  id: PeerId
): { bytes: number; range: string; isElder: boolean } | undefined {
  const member = seating?.members.get(id)
  if (seating === undefined || member === undefined) return undefined
  const { weight, zone: range = '' } = member
  return { bytes: weight * WEIGHT_QUANTUM_BYTES, range, isElder: seating.elders.has(id) }
}

/** The list prefix searched for elders before falling back to the full list. */
const SEARCH_PREFIX = 32

/**
 * Wraps a placement so that the first elder leads each list. An elder is then among the first N for any N, so
 * later arrivals never hold all replicas, and the prefix property still holds.
 * @param canLead whether a member is an elder that can accept blocks
 */
export function eldersFirst(placement: Placement, canLead: (id: PeerId) => boolean): Placement {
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
      const order = orderUntil(placement, slot, { count, isEnough: (ids) => ids.some(canLead) })
      const at = order.findIndex(canLead)
      if (at > 0) order.unshift(...order.splice(at, 1))
      return order.slice(0, count)
    }
  }
}

/** The voters of a slot's names. Elders come first, so that grinding keys for a name does not help. */
export function votersIn(
  { everyone, seating }: { everyone: Placement; seating: Seating | undefined },
  slot: number,
  count: number
): PeerId[] {
  if (seating === undefined) return everyone.order(slot, count)
  const isElder = (id: PeerId) => seating.elders.has(id)
  const isEnough = (ids: readonly PeerId[]) => ids.filter(isElder).length >= count
  const order = orderUntil(everyone, slot, { count, isEnough })
  return [...order.filter(isElder), ...order.filter((id) => !isElder(id))].slice(0, count)
}

/** A prefix of the preference list if it satisfies `isEnough`, otherwise the full list. */
function orderUntil(
  placement: Placement,
  slot: number,
  { count, isEnough }: { count: number; isEnough: (ids: readonly PeerId[]) => boolean }
): PeerId[] {
  const nearest = placement.order(slot, Math.max(count, SEARCH_PREFIX))
  return isEnough(nearest) || nearest.length === placement.size
    ? nearest
    : placement.order(slot, placement.size)
}

/** Whether a newcomer would be a holder of a slot if it had a seat: it comes before one of the first N. */
export function wouldHold(
  slot: number,
  newcomer: PlacementMember,
  holders: readonly (PlacementMember | undefined)[]
): boolean {
  const cost = ({ id }: PlacementMember): number => {
    const { low, high } = hashId(id)
    return costOf(low, high, seedOf(slot))
  }
  const own = cost(newcomer)
  return holders.some((one) => one !== undefined && own * one.weight < cost(one) * newcomer.weight)
}
