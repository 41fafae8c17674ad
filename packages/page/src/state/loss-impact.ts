/** Impact of losing each node, from one what-if query per node. Reloaded when the network changes. */
import type { PeerInfo } from '@cairn/client'
import { signal } from '@preact/signals'
import { type Loss, lossOf } from '../text/loss-impact.ts'
import { client, peers, status } from './state.ts'

export const losses = signal<ReadonlyMap<PeerInfo['id'], Loss>>(new Map())

/** In a larger network these surveys cost too much. Use `cairn whatif` there. */
const MEMBERS_MAX = 16

/** The network state of the cached results, and that of the last poll. */
let known = ''
let last = ''
let asking = false

/** Queries only while the network is healthy. During a repair the results would be stale on arrival. */
export async function loadLossImpact(): Promise<void> {
  const { value: now } = status
  const here = peers.value.filter(({ state }) => state === 'alive')
  const what = `${now?.verdict} ${now?.blocks} ${here.map(({ id }) => id).sort()}`
  // New blocks count as under-replicated until anti-entropy confirms them, which would skew the results.
  const isSettled = what === last
  last = what
  if (asking || what === known || (known !== '' && !isSettled)) return
  if (now?.verdict !== 'healthy' || here.length > MEMBERS_MAX) return
  asking = true
  try {
    const weighed = new Map<PeerInfo['id'], Loss>()
    for (const { id } of here) {
      const supposed = await client.value?.safetyWithout([`node:${id}`])
      if (supposed === undefined) return
      weighed.set(id, lossOf(supposed))
    }
    losses.value = weighed
    known = isSettled ? what : 'to be asked again'
  } catch {
    losses.value = new Map() // polling reports the silent node, and the query is retried later
  } finally {
    asking = false
  }
}
