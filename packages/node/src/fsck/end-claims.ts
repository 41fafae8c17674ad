/** The tombstones with which `fsck --repair` ends leaked claims, also those that belong to no name. */
import { cidOfKey } from '@cairn/blocks'
import { type BlockKey, CairnError, type Register, UPLOAD_TOMBSTONE_SEQUENCE } from '@cairn/core'
import type { CheckedName } from '../claims/checked-names.ts'
import { uploadFor } from '../claims/trees.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { Cluster } from './cluster.ts'

export type EndClaimsDeps = OwnKeysDeps & Pick<Shell, 'uploads'>

interface LeakedBlock {
  key: BlockKey
  claim: Register
}

/** Ends the leaked claims of one claimant. */
export async function endClaims(
  shell: EndClaimsDeps,
  cluster: Cluster,
  name: CheckedName | undefined,
  blocks: readonly [LeakedBlock, ...LeakedBlock[]]
): Promise<void> {
  const [{ key, claim: leaked }] = blocks
  const change = await cluster.changeBehind(key, leaked.claimant)
  const by = change && ownKey(shell, change.owner)
  if (change === undefined || by === undefined) {
    throw new CairnError(
      'FORBIDDEN',
      `a claim on ${cidOfKey(key, 'raw')} was signed with a key that this node lacks`
    )
  }
  const { kind, id, replicas } = change
  const sequence = kind === 'ref' ? (name ?? leaked).sequence : UPLOAD_TOMBSTONE_SEQUENCE
  const claim = { kind, id, sequence, live: false, by }
  const keys = blocks.map((one) => one.key)
  await shell.uploads.claim(uploadFor(claim), keys, { replicas, ack: 'quorum', claim })
}
