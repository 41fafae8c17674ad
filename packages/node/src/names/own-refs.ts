/**
 * The refs of this node's user. A private network has one user, who owns them all. In any other network a
 * stranger can create any name or label, so only the signer tells whose a ref is.
 */
import { type PeerId, refId } from '@cairn/core'
import { hasOneOwner } from '@cairn/core/internal'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'
import { isEscrow } from './key-escrow.ts'

type OwnRefsDeps = Pick<Shell, 'id' | 'network' | 'refs' | 'claims' | 'crypto'>
type Signers = readonly { id: PeerId }[]

/** Unless the network has one owner, the refs of this node and its siblings. */
export async function ownRefs(shell: OwnRefsDeps, siblings: Signers): Promise<RefRecordView[]> {
  if (hasOneOwner(shell.network)) return await shell.refs.list()
  return (await Promise.all([shell, ...siblings].map(({ id }) => shell.refs.list(id)))).flat()
}

/** Adds the names of signing keys that were stored through this node, which use its quota and its lease. */
export async function chargedRefs(shell: OwnRefsDeps, siblings: Signers): Promise<RefRecordView[]> {
  const all = await shell.refs.list()
  return all.filter(await chargedTest(shell, siblings))
}

export async function chargedTest(
  shell: OwnRefsDeps,
  siblings: Signers
): Promise<(ref: RefRecordView) => boolean> {
  if (hasOneOwner(shell.network)) return (ref) => !isEscrow(ref)
  const owners = new Set([shell, ...siblings].map(({ id }) => id))
  const claimed = new Set(await shell.claims.claimedNames())
  return (ref) => !isEscrow(ref) && (owners.has(ref.owner) || claimed.has(refId(ref, shell.crypto.sha256)))
}
