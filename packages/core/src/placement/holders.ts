/**
 * Acting holders of a slot: the preference list combined with member state. A dead member keeps its place for
 * `repairDelayMs`, so that a restart moves no data, unless the slot is down to one replica. A sleeper keeps
 * it in any case. A full member keeps only its own slots, and the next member with space acts as an
 * additional holder. A member that offers no space is in no block's list.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import { isOnline, type Member, offersSpace } from '../membership/member.ts'
import { type CircuitBreaker, createCircuitBreaker, recordDeath, recordReturn } from './circuit-breaker.ts'
import { createPlacement, type Placement } from './placement.ts'
import { type PlacementMember, WEIGHT_QUANTUM_BYTES, weightOf } from './rendezvous.ts'
import { eldersFirst, type Seating, wouldHold } from './seating.ts'

interface Standing {
  online: boolean
  full: boolean
  /** Whether it offers space. */
  isStoring: boolean
  /**
   * When a dead member's repair delay ends, unless the circuit breaker is open. Undefined while it is alive,
   * and for a sleeper after that.
   */
  vacantAtMs: number | undefined
  /** Its counted capacity, bytes. */
  capacity: number
}

export interface Holders {
  readonly repairDelayMs: number
  /** The preference lists of blocks, over the storing members. */
  readonly placement: Placement
  /** The same lists with the members that offer no space. They order the voters of names. */
  readonly everyone: Placement
  /** The seats of a public network. Undefined in other networks, where every live member counts. */
  seating: Seating | undefined
  /** Members without a seat yet, whose replicas are not counted. */
  readonly newcomers: Placement
  readonly standing: Map<PeerId, Standing>
  /** The members that are asleep whenever they are offline (`sleepers.ts`). */
  readonly maySleep: Set<PeerId>
  readonly circuitBreaker: CircuitBreaker
  /** Members that failed an audit. They still act as holders, but their replicas are not counted. */
  readonly distrusted: Set<PeerId>
  /** Incremented whenever a result of the functions below may change. */
  version: number
  /** Acting holders by replication factor and slot, and reachable ones by its negative. */
  readonly cache: Map<number, (readonly PeerId[])[]>
  /** In a small network, the distinct lists in `cache`, which its 65,536 slots share. */
  readonly sharedLists: Map<string, readonly PeerId[]>
  /** Cached result of `onlineMembers`, in order of discovery. */
  online: readonly PeerId[] | undefined
  /** Cached result of `onlineStoringMembers`. */
  onlineStoring: readonly PeerId[] | undefined
  /** Cached result of `sleepingStoringMembers`. */
  sleepingStoring: readonly PeerId[] | undefined
}

/**
 * The cached length of each preference list. A longer list costs a pass over all members, which peers could
 * trigger at will because they choose the slots that we look up.
 */
const DEPTH = REPLICAS_MAX + LIMITS.standIns
/** Above this many members, too few slots have the same list for sharing to save memory. */
const SHARING_MEMBERS_MAX = 16

export function createHolders(repairDelayMs: number, seating?: Seating): Holders {
  const canLead = (id: PeerId) => holders.seating?.elders.has(id) === true && acceptsReplicas(holders, id)
  const createLists = (): Placement => {
    const lists = createPlacement({ depth: DEPTH })
    return seating === undefined ? lists : eldersFirst(lists, canLead)
  }
  const holders: Holders = {
    repairDelayMs,
    placement: createLists(),
    everyone: createLists(),
    seating,
    newcomers: createPlacement({ depth: 1 }),
    standing: new Map(),
    maySleep: new Set(),
    circuitBreaker: createCircuitBreaker(),
    distrusted: new Set(),
    version: 0,
    cache: new Map(),
    sharedLists: new Map(),
    online: undefined,
    onlineStoring: undefined,
    sleepingStoring: undefined
  }
  return holders
}

/**
 * Whether a member is neither full nor distrusted. A recently dead one qualifies: it will probably return.
 */
function acceptsReplicas({ standing, distrusted }: Holders, id: PeerId): boolean {
  return standing.get(id)?.full === false && !distrusted.has(id)
}

/** Applies a new seating of a public network. */
export function seatMembers(
  holders: Holders,
  seating: Seating,
  members: Iterable<Member>,
  nowMs: number
): void {
  holders.seating = seating
  for (const member of members) applyMember(holders, member, nowMs)
  changed(holders)
}

/** Applies a membership change. Only this function maps member states to placement. */
export function applyMember(holders: Holders, member: Member, nowMs: number): void {
  const { placement, everyone, standing, repairDelayMs } = holders
  const { id } = member
  const isStoring = offersSpace(member)
  const full = member.full || !isStoring
  const before = standing.get(id)
  const online = isOnline(member.state) && member.state !== 'leaving'
  const seated = seatOf(holders, member)
  if (seated === undefined) {
    addNewcomer(holders, member, online)
    return
  }
  const capacity = holders.seating === undefined ? member.capacity : seated.weight * WEIGHT_QUANTUM_BYTES
  removeFrom(holders.newcomers, id)
  if (online) {
    const version = placement.version + everyone.version
    addOrUpdate(everyone, seated)
    if (isStoring) addOrUpdate(placement, seated)
    else removeFrom(placement, id)
    standing.set(id, { online, full, isStoring, vacantAtMs: undefined, capacity })
    if (before?.online !== true) recordReturn(holders.circuitBreaker, id, onlineCapacity(holders))
    if (before?.online && before.full === full && placement.version + everyone.version === version) return
  } else if (member.state === 'dead') {
    if (before === undefined || !before.online) return
    standing.set(id, { ...before, online, full, vacantAtMs: nowMs + repairDelayMs, capacity })
    if (!holders.maySleep.has(id))
      recordDeath(holders.circuitBreaker, { id, capacity }, onlineCapacity(holders), nowMs)
  } else removeMember(holders, id)
  changed(holders)
}

export function addOrUpdate(placement: Placement, member: PlacementMember): void {
  if (placement.has(member.id)) placement.update(member)
  else placement.add(member)
}

function removeFrom(placement: Placement, id: PeerId): void {
  if (placement.has(id)) placement.remove(id)
}

export function removeMember({ placement, everyone, newcomers, standing }: Holders, id: PeerId): void {
  for (const lists of [placement, everyone, newcomers]) removeFrom(lists, id)
  standing.delete(id)
}

/** A member's placement weight and zone. Undefined if it has no seat. */
function seatOf({ seating }: Holders, { id, capacity, zone }: Member): PlacementMember | undefined {
  return seating === undefined ? { id, weight: weightOf(capacity), zone } : seating.members.get(id)
}

/** Places an unseated member among the newcomers, if it is one. No repair delay applies to newcomers. */
function addNewcomer(holders: Holders, { id, full, capacity }: Member, online: boolean): void {
  const { newcomers, standing, seating } = holders
  const isStoring = offersSpace({ capacity })
  const before = standing.get(id)
  const member = online ? seating?.newcomers.get(id) : undefined
  const isKnown = before?.online === true && before.full === full && before.isStoring === isStoring
  if (member === undefined ? !standing.has(id) : isKnown && newcomers.has(id)) return
  removeMember(holders, id)
  if (member !== undefined) {
    newcomers.add(member)
    standing.set(id, { online, full, isStoring, vacantAtMs: undefined, capacity: 0 })
  }
  changed(holders)
}

function onlineCapacity({ standing }: Holders): number {
  let sum = 0
  for (const { online, capacity } of standing.values()) if (online) sum += capacity
  return sum
}

/**
 * Removes members dead for longer than the repair delay, unless the circuit breaker is open. A sleeper only
 * leaves the lists of voters.
 */
export function removeExpiredMembers(holders: Holders, nowMs: number): void {
  if (nowMs < holders.circuitBreaker.untilMs) return
  for (const [id, member] of holders.standing) {
    if (member.vacantAtMs === undefined || member.vacantAtMs > nowMs) continue
    member.vacantAtMs = undefined
    if (holders.maySleep.has(id)) removeFrom(holders.everyone, id)
    else removeMember(holders, id)
    changed(holders)
  }
}

/** When `removeExpiredMembers` is next due. */
export function vacancyDeadline(holders: Holders): number {
  let next = Number.POSITIVE_INFINITY
  for (const { vacantAtMs } of holders.standing.values()) {
    if (vacantAtMs !== undefined && vacantAtMs < next) next = vacantAtMs
  }
  return Math.max(next, holders.circuitBreaker.untilMs)
}

/** Time until all dead storing members have lost their places, ms. 0 if none has one. */
export function vacantInMs({ standing, circuitBreaker }: Holders, nowMs: number): number {
  let last = nowMs
  for (const { isStoring, vacantAtMs = nowMs } of standing.values()) {
    if (isStoring) last = Math.max(last, vacantAtMs)
  }
  return last === nowMs ? 0 : Math.ceil(Math.max(last, circuitBreaker.untilMs) - nowMs)
}

export function changed(holders: Holders): void {
  holders.version++
  holders.cache.clear()
  holders.sharedLists.clear()
  holders.online = undefined
  holders.onlineStoring = undefined
  holders.sleepingStoring = undefined
}

/** Sets whether a member is distrusted. Its replicas then do not count, and another holder is added. */
export function distrust(holders: Holders, id: PeerId, value: boolean): void {
  if (holders.distrusted.has(id) === value) return
  if (value) holders.distrusted.add(id)
  else holders.distrusted.delete(id)
  changed(holders)
}

/** A suspected member counts as online. One that is leaving or unknown does not. */
export function isPeerOnline({ standing }: Pick<Holders, 'standing'>, id: PeerId): boolean {
  return standing.get(id)?.online === true
}

export function isDistrusted({ distrusted }: Holders, id: PeerId): boolean {
  return distrusted.has(id)
}

/**
 * Whether a member's replicas do not count, because it is distrusted or has no seat yet. It still acts as a
 * holder, in addition to the N counted ones.
 */
export function isUncounted({ distrusted, newcomers }: Holders, id: PeerId): boolean {
  return distrusted.has(id) || newcomers.has(id)
}

/** Filters out members whose replicas do not count. */
export function onlyCounted(holders: Holders, ids: readonly PeerId[]): readonly PeerId[] {
  const allCount = holders.distrusted.size === 0 && holders.newcomers.size === 0
  return allCount ? ids : ids.filter((id) => !isUncounted(holders, id))
}

/** The live members that take part in placement. */
export function onlineMembers(holders: Holders): readonly PeerId[] {
  holders.online ??= [...holders.standing].filter(([, { online }]) => online).map(([id]) => id)
  return holders.online
}

/** The live members that offer space, including full ones. */
export function onlineStoringMembers(holders: Holders): readonly PeerId[] {
  holders.onlineStoring ??= onlineMembers(holders).filter((id) => holders.standing.get(id)?.isStoring)
  return holders.onlineStoring
}

export function isAsleep({ standing, maySleep }: Holders, id: PeerId): boolean {
  return maySleep.has(id) && standing.get(id)?.online === false
}

/** The sleepers that offer space. */
export function sleepingStoringMembers(holders: Holders): readonly PeerId[] {
  const isStoring = (id: PeerId) => holders.placement.has(id)
  holders.sleepingStoring ??= [...holders.maySleep].filter((id) => isAsleep(holders, id) && isStoring(id))
  return holders.sleepingStoring
}

/** The sleepers among a slot's first `n` members. */
export function sleepingHolders(holders: Holders, slot: number, n: number): PeerId[] {
  if (sleepingStoringMembers(holders).length === 0) return []
  return holders.placement.order(slot, n).filter((id) => isAsleep(holders, id))
}

/** Whether a member is an acting holder of the slot and has free space to repair it. */
export function mayFetch(holders: Holders, id: PeerId, slot: number, n: number): boolean {
  const own = holders.standing.get(id)
  return own?.online === true && !own.full && actingHolders(holders, slot, n).includes(id)
}

/** The live members that must hold this slot's blocks with replication factor `n`, in preference order. */
export function actingHolders(holders: Holders, slot: number, n: number): readonly PeerId[] {
  const slots = cachedSlots(holders, n)
  const known = slots[slot]
  if (known !== undefined) return known
  const inOrder = computeActing(holders, n, (count) => holders.placement.order(slot, count))
  const acting = shared(holders, withNewcomer(holders, slot, { n, acting: inOrder }))
  slots[slot] = acting
  return acting
}

/** Where every member holds every slot, this computes no preference list. That suits a full pass. */
export function isActingHolder(holders: Holders, id: PeerId, slot: number, n: number): boolean {
  const { placement, newcomers } = holders
  if (placement.size <= n && newcomers.size === 0) return placement.has(id) && isPeerOnline(holders, id)
  return actingHolders(holders, slot, n).includes(id)
}

/**
 * The acting holders, and a stand-in for each sleeper. A stand-in fetches none of the sleeper's blocks. It
 * takes the tombstones and records of the slot, so that deletions and names need not wait for the sleeper.
 */
export function reachableHolders(holders: Holders, slot: number, n: number): readonly PeerId[] {
  const sleepers = sleepingStoringMembers(holders)
  if (sleepers.length === 0) return actingHolders(holders, slot, n)
  const slots = cachedSlots(holders, -n)
  const known = slots[slot]
  if (known !== undefined) return known
  const awake = (count: number) =>
    holders.placement
      .order(slot, count + sleepers.length)
      .filter((id) => !sleepers.includes(id))
      .slice(0, count)
  const reachable = shared(holders, computeActing(holders, n, awake))
  slots[slot] = reachable
  return reachable
}

function cachedSlots({ cache }: Holders, key: number): (readonly PeerId[])[] {
  let slots = cache.get(key)
  if (slots === undefined) {
    slots = []
    cache.set(key, slots)
  }
  return slots
}

function shared({ standing, sharedLists }: Holders, list: readonly PeerId[]): readonly PeerId[] {
  if (standing.size > SHARING_MEMBERS_MAX) return list
  const id = list.join()
  const known = sharedLists.get(id)
  if (known === undefined) sharedLists.set(id, list)
  return known ?? list
}

/** Adds the newcomer that would be a holder if it had a seat. Its replicas exist to be audited. */
function withNewcomer(
  { newcomers, seating, placement, standing }: Holders,
  slot: number,
  { n, acting }: { n: number; acting: readonly PeerId[] }
): readonly PeerId[] {
  if (seating === undefined || newcomers.size === 0) return acting
  const newcomer = seating.newcomers.get(newcomers.order(slot, 1)[0] as PeerId) as PlacementMember
  if (standing.get(newcomer.id)?.isStoring !== true) return acting
  const first = placement.size === 0 ? [] : placement.order(slot, n).map((one) => seating.members.get(one))
  return first.length < n || wouldHold(slot, newcomer, first) ? [...acting, newcomer.id] : acting
}

/** @param order returns the first members of the slot's preference list */
function computeActing(
  { placement, standing, distrusted, maySleep }: Holders,
  n: number,
  order: (count: number) => readonly PeerId[]
): readonly PeerId[] {
  if (placement.size === 0) return []
  const first = order(n)
  let replicas = 0
  let writable = 0
  for (const id of first) {
    const { online, full } = standing.get(id) as Standing
    const isCounted = (online || maySleep.has(id)) && !distrusted.has(id)
    if (isCounted) replicas++
    if (isCounted && online && !full) writable++
  }
  if (writable === first.length) return first
  const waitsForDead = replicas >= 2
  const acting: PeerId[] = []
  let filled = 0
  for (const id of order(n + LIMITS.standIns)) {
    if (filled === n) break
    const { online, full } = standing.get(id) as Standing
    if (online && (!full || first.includes(id))) acting.push(id)
    if (online || maySleep.has(id) ? !full && !distrusted.has(id) : waitsForDead) filled++
  }
  return acting
}

/** Write targets: live members with free space, the N holders first and then fallbacks. */
export function writeOrder(holders: Holders, slot: number, n: number): PeerId[] {
  const { placement } = holders
  if (placement.size === 0) return []
  const wanted = n + LIMITS.standIns
  const writable = (count: number) => placement.order(slot, count).filter((id) => isWriteTarget(holders, id))
  const nearest = writable(wanted)
  if (nearest.length >= n || placement.size <= wanted) return nearest
  // The circuit breaker keeps many dead members in the list, so the live ones may be far down.
  return writable(placement.size).slice(0, wanted)
}

/** The full members after the first N. They may have stood in before they filled up. */
export function fullStandIns(holders: Holders, slot: number, n: number): PeerId[] {
  const { placement, standing } = holders
  if (placement.size <= n) return []
  const isFull = (id: PeerId) => isPeerOnline(holders, id) && standing.get(id)?.full === true
  return placement
    .order(slot, n + LIMITS.standIns)
    .slice(n)
    .filter(isFull)
}

/** Whether a new block may be sent to a member. */
export function isWriteTarget(holders: Holders, id: PeerId): boolean {
  const member = holders.standing.get(id)
  return member?.online === true && !member.full && !isUncounted(holders, id)
}

/** Whether all counted storing members that are live are full or read-only. False if there are none. */
export function isFullEverywhere(holders: Holders): boolean {
  const online = onlyCounted(holders, onlineStoringMembers(holders))
  return online.length > 0 && online.every((id) => holders.standing.get(id)?.full)
}

/**
 * The live members that a read may ask, including those beyond the first N. Those that offer no space come
 * last: they have only blocks that they are still handing over.
 */
export function readOrder(holders: Holders, slot: number): PeerId[] {
  const { placement, everyone } = holders
  const order = placement.order(slot, LIMITS.readBreadth + sleepingStoringMembers(holders).length)
  if (onlineMembers(holders).length > onlineStoringMembers(holders).length) {
    order.push(...everyone.order(slot, LIMITS.readBreadth).filter((id) => !placement.has(id)))
  }
  return order.filter((id) => isPeerOnline(holders, id))
}
