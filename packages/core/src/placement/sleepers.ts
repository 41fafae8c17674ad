/**
 * Sleepers in placement. A member that has announced that it may be offline keeps its place for that long,
 * also on a node that has started meanwhile. `../sleep` decides which members that applies to.
 */
import type { PeerId } from '../base/block.ts'
import { type Member, offersSpace } from '../membership/member.ts'
import { addOrUpdate, changed, type Holders, isPeerOnline, removeMember } from './holders.ts'
import { weightOf } from './rendezvous.ts'

/** A member that may sleep, with the terms that it has announced. */
export type SleepingMember = Pick<Member, 'id' | 'capacity' | 'zone' | 'full'>

/** Replaces the set of members that may sleep. One that is offline and no longer in it is gone. */
export function allowSleep(holders: Holders, members: readonly SleepingMember[]): void {
  const { maySleep } = holders
  const ids = new Set(members.map(({ id }) => id))
  for (const id of maySleep) if (!ids.has(id)) endSleep(holders, id)
  for (const member of members) {
    const isNew = !maySleep.has(member.id)
    maySleep.add(member.id)
    if (isPeerOnline(holders, member.id)) continue
    if (addSleeper(holders, member) || isNew) changed(holders)
  }
}

/** Whether a member stands in for a holder of the slot whenever enough others are asleep. */
export function mayStandIn(
  { maySleep, placement }: Holders,
  id: PeerId,
  { slot, replicas }: { slot: number; replicas: number }
): boolean {
  return maySleep.size > 0 && placement.order(slot, replicas + maySleep.size).includes(id)
}

/** Withdraws a member's permission to sleep. */
export function endSleep(holders: Holders, id: PeerId): void {
  holders.maySleep.delete(id)
  const member = holders.standing.get(id)
  if (member?.online !== false) return
  if (member.vacantAtMs === undefined) removeMember(holders, id)
  changed(holders)
}

/**
 * Every node places a sleeper by its announcement, whatever it last saw. Returns whether that is a change.
 */
function addSleeper({ standing, placement }: Holders, member: SleepingMember): boolean {
  const { id, capacity, zone } = member
  const isStoring = offersSpace(member)
  const full = member.full || !isStoring
  const [before, version] = [standing.get(id), placement.version]
  if (isStoring) addOrUpdate(placement, { id, weight: weightOf(capacity), zone })
  else if (placement.has(id)) placement.remove(id)
  standing.set(id, { online: false, full, isStoring, vacantAtMs: before?.vacantAtMs, capacity })
  return before?.full !== full || placement.version !== version
}
