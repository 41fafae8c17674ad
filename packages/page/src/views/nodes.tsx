/** The members: who is there, what each offers, and what would go with it. */
import type { PeerInfo } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { losses } from '../state/loss-impact.ts'
import { client, isOwner, node, peers, status } from '../state/state.ts'
import { ago } from '../text/times.ts'
import { Invite } from './invite.tsx'

const STATES: Record<PeerInfo['state'], string> = {
  alive: 'here',
  suspect: 'does not answer',
  dead: 'gone',
  leaving: 'leaving',
  left: 'has left'
}

export function Nodes() {
  const all = [...peers.value].sort(
    (a, b) => Number(b.self) - Number(a.self) || nameOf(a).localeCompare(nameOf(b))
  )
  const here = all.filter(({ state }) => state === 'alive').length
  return (
    <section class="panel machines" aria-labelledby="machines">
      <header>
        <h2 id="machines">Machines</h2>
        <span class="soft">
          {here === all.length ? `all ${here} here` : `${here} of ${counted(all.length, 'machine')} here`}
        </span>
      </header>
      <ul>
        {all.map((peer) => (
          <Machine key={peer.id} peer={peer} />
        ))}
      </ul>
      <Invite />
    </section>
  )
}

export function nameOf({ name, id }: PeerInfo): string {
  return name ?? id.slice(-8)
}

function stateOf({ state, goneMs }: PeerInfo): string {
  return goneMs === undefined ? STATES[state] : `${STATES[state]}, last seen ${ago(goneMs)}`
}

/** Offered for a member that will not come back, once its copies are made up for. */
function Forget({ peer }: { peer: PeerInfo }) {
  const isMadeUpFor = status.value?.verdict === 'healthy'
  if (!isOwner.value || !isMadeUpFor || (peer.state !== 'dead' && peer.state !== 'left')) return null
  const forget = async (): Promise<void> => {
    await client.value?.forget(peer.id)
    peers.value = peers.value.filter(({ id }) => id !== peer.id)
  }
  return (
    <button type="button" class="quiet small" onClick={forget}>
      Forget it
    </button>
  )
}

function Machine({ peer }: { peer: PeerInfo }) {
  const { state, self, capacity, zone, full, audit } = peer
  const usage = self ? node.value?.usage : undefined
  const room =
    usage === undefined ? sized(capacity) : `${sized(usage.diskBytes)} of ${sized(usage.capacity)} taken`
  const facts = [room, ...(zone === undefined ? [] : [zone]), ...(full ? ['full'] : [])]
  // The answers hold only while the network is whole.
  const isWhole = status.value?.verdict === 'healthy'
  const loss = state === 'alive' && isWhole ? losses.value.get(peer.id) : undefined
  return (
    <li class={state}>
      <span class="dot" aria-hidden="true" />
      <div>
        <strong>{nameOf(peer)}</strong> <span class="soft">{self ? 'this one' : stateOf(peer)}</span>
        <div class="soft small">{facts.join(' · ')}</div>
        <Forget peer={peer} />
        {loss !== undefined && <div class={`small ${loss.tone}`}>{loss.text}</div>}
        {audit?.fault !== undefined && (
          <div class="small bad">It lied about what it holds: its copies do not count.</div>
        )}
      </div>
    </li>
  )
}
