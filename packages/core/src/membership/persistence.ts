/** Persistence of the member list for the next start, and expiry of offline members. */
import type { Config } from '../base/config.ts'
import { GOSSIP_LIMITS as LIMITS } from '../base/limits.ts'
import { forget } from './gossip.ts'
import { missedMembers, pruneRemembered, remember } from './join.ts'
import { isOnline } from './member.ts'
import { type KeptMember, type Membership, onlineCount, ownMember } from './state.ts'
import { excludeFromSync, sampleIds } from './table.ts'

export function persistMembers(state: Membership, nowMs: number): void {
  const { table, random, self, config } = state
  // After an early write, write again at the regular time, to record the members' greater age.
  const dueMs = state.keptMs + config.keepIntervalMs
  const isEarly = nowMs < dueMs
  state.persistDueMs = isEarly ? dueMs : Number.POSITIVE_INFINITY
  const all = table.online.length <= LIMITS.kept
  const ids = all ? table.online : sampleIds(table.online, LIMITS.kept, random, () => true)
  const stored = ids
    .filter((id) => id !== self)
    .map((id) => ({ id, addresses: table.known.get(id)?.member.addresses ?? [] }))
  // A write without peers does not count, so the first peer is persisted at once. A member that restarts
  // without peers would consider itself the whole network.
  if (stored.length > 0 && !isEarly) state.keptMs = nowMs
  state.hasUnsavedMember = false
  state.keptOf = onlineCount(state) - 1
  // Offline members are persisted too. Otherwise the last node to shut down would remember nobody.
  const members = [...stored, ...missedMembers(state)].slice(0, LIMITS.kept)
  const { incarnation } = ownMember(state)
  const { isHidden, host } = state.reach
  state.out.push({
    type: 'persist-members',
    incarnation,
    isHidden,
    ...(host && { externalHost: host }),
    ...(state.site.ipv4Host && { siteHost: state.site.ipv4Host }),
    members
  })
}

export function pruneIntervalMs(config: Config): number {
  return Math.min(config.forgetMs / 16, 3_600_000) // the maximum delay in expiring a member
}

/** Excludes long-gone members from table sync, and later drops them. Dead ones are still dialled. */
export function pruneMembers(state: Membership, nowMs: number): void {
  const { forgetMs } = state.config
  state.pruneDueMs = nowMs + pruneIntervalMs(state.config)
  const expired: KeptMember[] = []
  for (const [id, known] of [...state.table.known]) {
    if (isOnline(known.member.state)) continue
    const offlineMs = nowMs - known.sinceMs
    if (offlineMs > forgetMs) {
      const { addresses, name } = known.member
      if (known.member.state === 'dead') expired.push({ id, addresses, name })
      forget(state, id)
    } else if (offlineMs > forgetMs / 2 && !known.quiet) excludeFromSync(state.table, known)
  }
  remember(state, expired, nowMs)
  pruneRemembered(state, nowMs)
}
