/** The offline nodes as `status` shows them: asleep or gone, and when they were last seen. */
import type { AbsentNode } from '@cairn/blocks/api'
import { isAsleep, type PeerId, stateAgeMs } from '@cairn/core'
import { offlineNodes } from '../shell/node-list.ts'
import type { Shell } from '../shell/shell.ts'

type AbsenceDeps = Pick<Shell, 'core' | 'home' | 'sleep' | 'nameOf'>

export function sleepingNodes({ core: { holders } }: Pick<Shell, 'core'>): PeerId[] {
  return [...holders.maySleep].filter((id) => isAsleep(holders, id))
}

/** The offline nodes whose copies do not count. */
export function goneNodes(shell: Pick<Shell, 'core' | 'home'>): PeerId[] {
  return offlineNodes(shell).filter((id) => !isAsleep(shell.core.holders, id))
}

/** Of a node that has announced no limit, only this node's own sighting is known. */
export function lastSeenAgoMs(
  { core, sleep }: Pick<Shell, 'core' | 'sleep'>,
  id: PeerId
): number | undefined {
  return sleep.presenceOf(id)?.lastSeenAgoMs ?? stateAgeMs(core.membership, id, performance.now())
}

/** The offline nodes that have announced a limit. */
export function absentNodes(shell: AbsenceDeps): AbsentNode[] {
  return [...sleepingNodes(shell), ...goneNodes(shell)].flatMap((peer) => {
    const presence = shell.sleep.presenceOf(peer)
    if (presence === undefined) return []
    const { lastSeenAgoMs: agoMs, goneInMs } = presence
    const state = isAsleep(shell.core.holders, peer) ? 'asleep' : 'gone'
    return { peer, name: shell.nameOf(peer), state, lastSeenAgoMs: agoMs, goneInMs }
  })
}
