/** Serving policy: the operator's rules for giving out locally stored blocks. */
import { keyOf } from '@cairn/blocks'
import {
  actingHolders,
  type BlockKey,
  CairnError,
  COPY_UNDER_WAY,
  isCopyUnderWay,
  type PeerId,
  slotOf
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'

type ServingPolicyDeps = Pick<Shell, 'home' | 'egress' | 'network' | 'core'>

/** Reason given to a reader when the local replica was corrupt. */
export const DAMAGED = 'its copy was damaged and is put aside'

/**
 * The reason for not serving a block to a peer, if any. Repair by another holder is always served, or the
 * network would lose a replica with each failed disk.
 */
export function refusalToServe(
  { home, core, egress, network }: ServingPolicyDeps,
  { from, key, forRepair }: { from: PeerId; key: BlockKey; forRepair: boolean }
): string | undefined {
  const isHolder = () => actingHolders(core.holders, slotOf(key), network.replicas).includes(from)
  if (home.refused.has(key) && !(forRepair && isHolder())) return 'its owner refuses to serve it'
  if (forRepair && isCopyUnderWay(core.writes, from, key)) return COPY_UNDER_WAY
  return egress.refusal(Date.now())
}

/** @throws CairnError FORBIDDEN for a block that the operator refuses to serve */
export function checkServed({ home }: Pick<Shell, 'home'>, cid: CID): void {
  const key = keyOf(cid)
  if (!home.refused.has(key)) return
  throw new CairnError('FORBIDDEN', `this node refuses to serve ${cid}`, {
    hint: 'its operator can allow it again: cairn refuse --undo CID'
  })
}
