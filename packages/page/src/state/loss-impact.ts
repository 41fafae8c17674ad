/** Impact of losing each node, from one what-if query per node. Reloaded when the network changes. */
import type { PeerInfo } from '@cairn/client'
import { signal } from '@preact/signals'
import { type Loss, lossOf } from '../text/loss-impact.ts'
import { client, peers, status } from './state.ts'

export const losses = signal<ReadonlyMap<PeerInfo['id'], Loss>>(new Map())

/** In a larger network these surveys cost too much. Use `cairn whatif` there. */
const MEMBERS_MAX = 16

/** The network state of the cached results, and that of the last poll. */
let cachedKey = ''
let previousKey = ''
let isLoading = false

/** Queries only while the network is healthy. During a repair the results would be stale on arrival. */
export async function loadLossImpact(): Promise<void> {
  const { value: now } = status
  const online = peers.value.filter(({ state }) => state === 'alive')
  const key = `${now?.verdict} ${now?.blocks} ${online.map(({ id }) => id).sort()}`
  // New blocks count as under-replicated until anti-entropy confirms them, which would skew the results.
  const isSettled = key === previousKey
  previousKey = key
  if (isLoading || key === cachedKey || (cachedKey !== '' && !isSettled)) return
  if (now?.verdict !== 'healthy' || online.length > MEMBERS_MAX) return
  isLoading = true
  try {
    const impacts = new Map<PeerInfo['id'], Loss>()
    for (const { id } of online) {
      const whatIf = await client.value?.admin.safetyWithout([`node:${id}`])
      if (whatIf === undefined) return
      impacts.set(id, lossOf(whatIf))
    }
    losses.value = impacts
    cachedKey = isSettled ? key : 'unsettled'
  } catch {
    losses.value = new Map() // polling reports the silent node, and the query is retried later
  } finally {
    isLoading = false
  }
}
