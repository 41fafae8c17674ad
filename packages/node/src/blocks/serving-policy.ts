/** Serving policy: the operator's rules for giving out locally stored blocks. */
import { keyOf } from '@cairn/blocks'
import { actingHolders, type BlockKey, CairnError, type PeerId, slotOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'

/** What the reader of a block is told if this copy was damaged. */
export const DAMAGED = 'its copy was damaged and is put aside'

/**
 * Why another member does not get it. A member that must keep it, too, gets what is refused to readers: else
 * the network would lose a copy of it with each disk.
 */
export function refusalToServe(
  { home, core, lending, network }: Shell,
  { from, key, forRepair }: { from: PeerId; key: BlockKey; forRepair: boolean }
): string | undefined {
  const keepsIt = () => actingHolders(core.holders, slotOf(key), network.replicas).includes(from)
  if (home.refused.has(key) && !(forRepair && keepsIt())) return 'its owner refuses to serve it'
  return lending.refusal(Date.now())
}

/** @throws CairnError FORBIDDEN for what the owner of this node serves to nobody */
export function checkServed({ home }: Pick<Shell, 'home'>, cid: CID): void {
  const key = keyOf(cid)
  if (!home.refused.has(key)) return
  throw new CairnError('FORBIDDEN', `this node refuses to serve ${cid}`, {
    hint: 'its owner can take that back: cairn refuse --undo CID'
  })
}
