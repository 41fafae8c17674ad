/** The Nodes section: each node's state, capacity and the impact of losing it; graphs; the activity log. */

import type { NodeInfo, PeerInfo } from '@cairn/client'
import { sized } from '@cairn/core'
import { Plus, Server } from 'lucide'
import { useLoaded } from '../controls/action.tsx'
import { openDialog } from '../controls/dialog.tsx'
import { Icon } from '../controls/icon.tsx'
import { Heading } from '../controls/layout.tsx'
import { ActivityLog } from '../network/activity.tsx'
import { Graphs } from '../network/graphs.tsx'
import { Invite } from '../network/invite.tsx'
import { Standing } from '../network/standing.tsx'
import { api } from '../state/api.ts'
import { losses } from '../state/loss-impact.ts'
import { client, isOwner, peers, status } from '../state/state.ts'
import { runTask } from '../state/tasks.ts'
import { LOSS_OF_RELAY } from '../text/loss-impact.ts'
import { ago } from '../text/times.ts'

const STATES: Record<PeerInfo['state'], string> = {
  alive: 'online',
  suspect: 'not responding',
  dead: 'offline',
  leaving: 'leaving',
  left: 'has left'
}

type Usage = Pick<NodeInfo['usage'], 'diskBytes' | 'capacity' | 'readOnly'> & { id: string }

/** Changes with each poll, but only every ten seconds during a repair, which is polled far more often. */
const usageRound = (): unknown => status.value && Math.floor(performance.now() / 10_000)

export function Nodes() {
  const all = [...peers.value].sort(
    (a, b) => Number(b.self) - Number(a.self) || nameOf(a).localeCompare(nameOf(b))
  )
  const { value } = useLoaded(() => api<{ nodes: Usage[] }>('GET', 'nodes/usage'), [usageRound()])
  const online = all.filter(({ state }) => state === 'alive').length
  const count = online === all.length ? `all ${online} online` : `${online} of ${all.length} online`
  const add = { label: 'Add a node', icon: Plus, run: () => openDialog(<Invite />) }
  return (
    <>
      <Heading title="Nodes" badge={<span class="badge">{count}</span>} primary={isOwner.value && add} />
      <Standing />
      <ul class="machines">
        {all.map((peer) => (
          <NodeRow key={peer.id} peer={peer} usage={value?.nodes.find(({ id }) => id === peer.id)} />
        ))}
      </ul>
      <div class="columns">
        <Graphs />
        <ActivityLog />
      </div>
    </>
  )
}

function nameOf({ name, id }: PeerInfo): string {
  return name ?? id.slice(-8)
}

function stateOf({ state, goneMs }: PeerInfo): string {
  return goneMs === undefined ? STATES[state] : `${STATES[state]}, last seen ${ago(goneMs)}`
}

/** Button for a dead node. It is hidden until repair has replaced the node's copies. */
function Forget({ peer }: { peer: PeerInfo }) {
  const isRepaired = status.value?.verdict === 'healthy'
  if (!isOwner.value || !isRepaired || (peer.state !== 'dead' && peer.state !== 'left')) return null
  const forget = async (): Promise<undefined> => {
    await client.value?.forget(peer.id)
    peers.value = peers.value.filter(({ id }) => id !== peer.id)
  }
  return (
    <button type="button" onClick={() => runTask('Removing the node', forget)}>
      Remove from list
    </button>
  )
}

function connectionOf({ self, relays, via }: PeerInfo): string[] {
  const own = status.value?.connection
  if (self) return own === undefined || own.type === 'unknown' ? [] : [own.message]
  if (via !== undefined) return ['connected through a relay']
  return relays === undefined ? [] : ['behind a router']
}

function NodeRow({ peer, usage }: { peer: PeerInfo; usage: Usage | undefined }) {
  const { state, self, capacity, zone, full, audit } = peer
  const space =
    usage === undefined ? sized(capacity) : `${sized(usage.diskBytes)} of ${sized(usage.capacity)} used`
  const offersNoSpace = state === 'alive' && capacity === 0 && !full
  const details = [
    offersNoSpace ? 'offers no space' : space,
    ...(zone === undefined ? [] : [zone]),
    ...connectionOf(peer),
    ...(full ? ['full'] : []),
    ...(usage?.readOnly ? ['disk is read-only'] : []),
    ...(peer.version === '' ? [] : [`v${peer.version}`])
  ]
  // The what-if results are valid only while the network is healthy.
  const isHealthy = status.value?.verdict === 'healthy'
  const copies = state === 'alive' && isHealthy ? losses.value.get(peer.id) : undefined
  const isOnlyRelay = status.value?.connection?.onlyRelay === peer.id
  const loss = isOnlyRelay && copies?.tone !== 'bad' ? LOSS_OF_RELAY : copies
  return (
    <li class={`card ${state}`}>
      <div class="entry">
        <Icon of={Server} />
        <div>
          <strong>{nameOf(peer)}</strong>
        </div>
        <span class="state">{self ? 'this node' : stateOf(peer)}</span>
      </div>
      {usage && !offersNoSpace && (
        <progress aria-label={`Disk of ${nameOf(peer)}`} value={usage.diskBytes} max={usage.capacity} />
      )}
      <p class="soft small">{details.join(' · ')}</p>
      {loss !== undefined && <p class={`small ${loss.tone}`}>{loss.text}</p>}
      {audit?.fault !== undefined && (
        <p class="small bad">Failed a storage audit: its copies do not count.</p>
      )}
      <Forget peer={peer} />
    </li>
  )
}
