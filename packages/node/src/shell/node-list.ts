/** The nodes that users see: the members, and those that this node remembers or the roster names. */
import { ELECTORATE_MIN, isAsleep, type Member, members, missedMembers, type PeerId } from '@cairn/core'
import { onlineNodes } from './queries.ts'
import type { Shell } from './shell.ts'

/** All known nodes, and those remembered from the last run, except the forgotten ones. */
export function listedNodes(shell: Pick<Shell, 'core' | 'home' | 'nameOf'>): Member[] {
  return allNodes(shell).filter((member) => !shell.home.forgotten.has(member))
}

/** Offline nodes that have neither left nor been forgotten. */
export function offlineNodes({ core, home }: Pick<Shell, 'core' | 'home'>): PeerId[] {
  const missed = missedMembers(core.membership).map(({ id }) => id)
  const offline = new Set([...missed, ...onlyOnRoster(core)])
  return [...offline].filter((id) => !home.forgotten.has({ id, state: 'dead' }))
}

/**
 * Whether this node reaches too few nodes for all copies of a block, and misses enough that they may have
 * them all. It needs both, because some strangers are always offline. The copies of sleepers are known.
 */
export function isCutOff(shell: Pick<Shell, 'core' | 'home' | 'network'>): boolean {
  const copies = Math.min(shell.network.replicas, ELECTORATE_MIN)
  if (onlineNodes(shell).length >= copies) return false
  return offlineNodes(shell).filter((id) => !isAsleep(shell.core.holders, id)).length >= copies
}

/** The roster may have more nodes than membership remembers, such as a sleeper that this node never met. */
function onlyOnRoster({ membership, roster }: Shell['core']): PeerId[] {
  return [...(roster?.nodes.keys() ?? [])].filter(
    (id) => id !== membership.self && !membership.table.known.has(id)
  )
}

/** Includes the forgotten nodes. */
export function allNodes({ core, nameOf }: Pick<Shell, 'core' | 'nameOf'>): Member[] {
  const { membership } = core
  const unknown = { incarnation: 0, capacity: 0, full: false, version: '', zone: undefined, http: undefined }
  // Of a node that has not been seen since this node started, only the id and addresses are known.
  const missed = new Map(missedMembers(membership).map(({ id, addresses }) => [id, addresses]))
  const remembered = [...new Set([...missed.keys(), ...onlyOnRoster(core)])]
    .filter((id) => !membership.table.known.has(id))
    .map(
      (id): Member => ({ ...unknown, id, addresses: missed.get(id) ?? [], name: nameOf(id), state: 'dead' })
    )
  return [...members(membership), ...remembered]
}
