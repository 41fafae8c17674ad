/** The other nodes that may have a block, in the networks that know all their members. */
import { type OtherNodes, otherNodes } from '../blocks/lost-blocks.ts'
import { isAmongFriends } from '../home/network.ts'
import { offlineNodes } from '../shell/node-list.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

export type AllPeersDeps = Pick<Shell, 'id' | 'core' | 'home' | 'network'>

/** Whether `allPeers` is complete. Strangers come and go without notice. */
export function knowsAllPeers({ core, network }: AllPeersDeps): boolean {
  return core.refs.roster !== undefined || isAmongFriends(network)
}

/** Leaves out the nodes that have left, or were expelled or forgotten. */
export function allPeers(shell: AllPeersDeps): OtherNodes {
  if (!isAmongFriends(shell.network)) return otherNodes(shell)
  return { online: onlineNodes(shell).filter((id) => id !== shell.id), offline: offlineNodes(shell) }
}
