/** The Nodes section: the map of the network, each node's storage, graphs and the activity log. */

import { Heading } from '../controls/layout.tsx'
import { ActivityLog } from '../network/activity.tsx'
import { COMPUTER_SETTINGS } from '../network/computer.tsx'
import { Graphs } from '../network/graphs.tsx'
import { inviteAction } from '../network/invite.tsx'
import { NetworkMap } from '../network/map.tsx'
import { People } from '../network/people.tsx'
import { Standing } from '../network/standing.tsx'
import { Storage } from '../network/storage.tsx'
import { Warnings } from '../network/warnings.tsx'
import { isLocal } from '../state/local.ts'
import { isOwner, peers } from '../state/state.ts'

export function Nodes() {
  const all = peers.value.length
  const online = peers.value.filter(({ state }) => state === 'alive').length
  const count = online === all ? `all ${online} online` : `${online} of ${all} online`
  const add = inviteAction()
  return (
    <>
      <Heading
        title="Nodes"
        badge={<span class="badge">{count}</span>}
        primary={isOwner.value && add}
        menu={isLocal.value ? [COMPUTER_SETTINGS] : []}
      />
      <People />
      <Warnings />
      <NetworkMap />
      <Standing />
      <Storage />
      <div class="columns">
        <Graphs />
        <ActivityLog />
      </div>
    </>
  )
}
