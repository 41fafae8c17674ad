/** The list of nodes with their disk usage, their version, and the impact of losing each. */
import type { NodeInfo, PeerInfo } from '@cairn/client'
import { sized } from '@cairn/core'
import { useLoaded } from '../controls/action.tsx'
import { api } from '../state/api.ts'
import { losses } from '../state/loss-impact.ts'
import { client, isOwner, peers, status } from '../state/state.ts'
import { runTask } from '../state/tasks.ts'
import { withoutCommands } from '../text/advice.ts'
import { LOSS_OF_RELAY } from '../text/loss-impact.ts'
import { inOrder, nameOf } from '../text/network-map.ts'

type Usage = Pick<NodeInfo['usage'], 'diskBytes' | 'capacity' | 'readOnly'> & { id: string }

/** Changes with each poll, but only every ten seconds during a repair, which is polled far more often. */
const usageRound = (): unknown => status.value && Math.floor(performance.now() / 10_000)

export function Storage() {
  const { value } = useLoaded(() => api<{ nodes: Usage[] }>('GET', 'nodes/usage'), [usageRound()])
  return (
    <section class="card" aria-labelledby="storage">
      <div class="toolbar">
        <h2 id="storage">Storage</h2>
      </div>
      <ul class="machines">
        {inOrder(peers.value).map((peer) => (
          <NodeRow key={peer.id} peer={peer} usage={value?.nodes.find(({ id }) => id === peer.id)} />
        ))}
      </ul>
    </section>
  )
}

/** Button for a dead node. It is hidden until repair has replaced the node's copies. */
function Forget({ peer }: { peer: PeerInfo }) {
  const isRepaired = status.value?.verdict === 'healthy'
  if (!isOwner.value || !isRepaired || (peer.state !== 'dead' && peer.state !== 'left')) return null
  const forget = async (): Promise<undefined> => {
    await client.value?.admin.forget(peer.id)
    peers.value = peers.value.filter(({ id }) => id !== peer.id)
  }
  return (
    <button type="button" onClick={() => runTask('Removing the node', forget)}>
      Remove from list
    </button>
  )
}

function connectionOf({ self, relays }: PeerInfo): string[] {
  const own = status.value?.connection
  if (self) return own === undefined || own.type === 'unknown' ? [] : [withoutCommands(own.message)]
  return relays === undefined ? [] : ['behind a router']
}

function NodeRow({ peer, usage }: { peer: PeerInfo; usage: Usage | undefined }) {
  const { state, capacity, full, audit } = peer
  const space =
    usage === undefined ? sized(capacity) : `${sized(usage.diskBytes)} of ${sized(usage.capacity)} used`
  const offersNoSpace = state === 'alive' && capacity === 0 && !full
  const details = [
    offersNoSpace ? 'offers no space' : space,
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
    <li>
      <strong>{nameOf(peer)}</strong>
      <div>
        {usage && !offersNoSpace && (
          <progress aria-label={`Disk of ${nameOf(peer)}`} value={usage.diskBytes} max={usage.capacity} />
        )}
        <p class="soft small">{details.join(' · ')}</p>
      </div>
      <div>
        {loss !== undefined && <p class={`small ${loss.tone}`}>{loss.text}</p>}
        {audit?.fault !== undefined && (
          <p class="small bad">Failed a storage audit: its copies do not count.</p>
        )}
        <Forget peer={peer} />
      </div>
    </li>
  )
}
