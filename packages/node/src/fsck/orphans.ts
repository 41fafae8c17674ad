/**
 * The end of orphaned claims, for `fsck --repair`. No record accounts for them, so no collector can end them.
 * The caller has seen every node, name and running upload.
 */
import { cidOfKey } from '@cairn/blocks'
import { type BlockKey, CairnError, leakKindOf, UPLOAD_TOMBSTONE_SEQUENCE } from '@cairn/core'
import { readNameById } from '../claims/checked-names.ts'
import { raiseFence } from '../claims/fences.ts'
import { uploadFor } from '../claims/trees.ts'
import { type AllPeersDeps, allPeers } from '../health/all-peers.ts'
import { type OwnKeysDeps, ownKey, sharesClaims } from '../shell/own-keys.ts'
import { namesOf } from '../shell/peer-names.ts'
import { type QueryDeps, queryNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { IS_CREATING } from './rpc.ts'
import type { FoundLeak, SuspectsDeps } from './suspects.ts'

export type OrphansDeps = SuspectsDeps &
  QueryDeps &
  AllPeersDeps &
  OwnKeysDeps &
  Pick<Shell, 'uploads' | 'claims'>

export async function endOrphans(shell: OrphansDeps, { claim: leaked, keys }: FoundLeak): Promise<void> {
  const { kind, owner, id, replicas } = leaked
  const by = ownKey(shell, owner)
  if (by === undefined) {
    const cid = cidOfKey(keys[0] as BlockKey, 'raw')
    throw new CairnError('FORBIDDEN', `a claim on ${cid} was signed with a key that this node lacks`)
  }
  if (kind === 'ref') {
    await raiseFence(shell, leaked, by)
    await checkNoCreation(shell, leaked)
  }
  const sequence = kind === 'ref' ? leaked.sequence : UPLOAD_TOMBSTONE_SEQUENCE
  const claim = { kind, id, sequence, live: false, by }
  await shell.uploads.claim(uploadFor(claim), keys, { replicas, ack: 'quorum', claim })
}

/** A creation that began before the fence is either still running, or has committed a record by now. */
async function checkNoCreation(shell: OrphansDeps, claim: FoundLeak['claim']): Promise<void> {
  const { online, offline } = allPeers(shell)
  const peers = [...online, ...offline].filter((peer) => sharesClaims(shell, peer))
  const { answers } = await queryNodes(shell, IS_CREATING, claim, peers)
  const silent = peers.filter((peer) => !answers.has(peer))
  if (silent.length > 0)
    throw new CairnError('UNREACHABLE', `${namesOf(shell, silent)} must be online and upgraded`)
  const isRunning = [...answers.values(), await shell.claims.uploads.has(claim)].includes(true)
  const name = await readNameById(shell, claim.id)
  const isOrphaned = name ? leakKindOf(claim, name) === 'orphaned' : await shell.refs.isAbsent(claim.id)
  if (isRunning || !isOrphaned) throw new CairnError('BUSY', 'a name with leaked claims is being created')
}
