/** The warning before a forced recovery: for how long the voters have been offline, and what is at stake. */
import type { PeerInfo, Ref } from '@cairn/client'
import { isOnline, isRecentOutage, outageText } from '@cairn/core'
import { safe } from './format.ts'

type Peer = Pick<PeerInfo, 'id' | 'name' | 'state' | 'self' | 'goneMs'>

/** Undefined if no voter of these names is listed as offline. A forgotten node is not listed. */
export function recoveryRiskText(
  refs: readonly Pick<Ref, 'electorate'>[],
  peers: readonly Peer[]
): string | undefined {
  const voters = new Set(refs.flatMap(({ electorate }) => electorate.map(({ peer }) => peer)))
  const offline = peers
    .filter(({ id, state }) => voters.has(id) && !isOnline(state))
    .map(({ id, name = id, goneMs }) => ({ name, goneMs }))
  if (offline.length === 0) return undefined
  const isAlone = peers.every(({ self, state }) => self || !isOnline(state))
  const doubt = isAlone
    ? 'This node reaches no other, so it may be the one that is cut off: check its connection.'
    : 'They may only be switched off, or cut off from this node.'
  return [
    `a recovery bypasses ${safe(outageText(offline))}.`,
    ...(isAlone || isRecentOutage(offline) ? [doubt] : []),
    'Writes that only they have, or that they still accept, are missing from the recovered names.',
    'Blocks that only they hold are reported as lost.',
    'When they return, their writes become a fork, from which you must copy them by hand.',
    'A token or S3 key that they have revoked may work again.'
  ].join('\n  ')
}
