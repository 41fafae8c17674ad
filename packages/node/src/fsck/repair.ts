/** Repairs of the check: claims for reachable blocks, and tombstones for leaked claims. */
import { canName, cidOfKey, keyOf } from '@cairn/blocks'
import {
  adoptedUploads,
  type BlockKey,
  CairnError,
  claimSequence,
  claimsAnew,
  PIN_CLAIM_KEYS,
  type Register,
  UPLOAD_TOMBSTONE_SEQUENCE
} from '@cairn/core'
import { rootsOf } from '../claims/trees.ts'
import { recordView } from '../names/ref-views.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { Cluster } from './cluster.ts'
import type { CheckedName } from './names.ts'

export type RepairDeps = Pick<
  Shell,
  | 'network'
  | 'crypto'
  | 'trusted'
  | 'claimer'
  | 'siblings'
  | 'uploads'
  | 'reads'
  | 'refs'
  | 'claims'
  | 'nameOf'
>

/**
 * Claims blocks for a name. A claim must outrank the name's tombstone on the block, which wins a tie.
 * @returns true if that has claimed all blocks of the name
 */
export async function restoreClaims(
  shell: RepairDeps,
  { record }: CheckedName,
  blocks: readonly { key: BlockKey; tombstone: Register | undefined }[]
): Promise<boolean> {
  const { claimer, uploads, reads, refs } = shell
  if (adoptedUploads(record, claimer.id).uploads.length > 0) {
    // An upload's claim cannot follow its tombstone, so the pin gets claims of its own.
    const view = recordView(shell, record)
    const others = Object.entries(view.metadata).filter(([key]) => !PIN_CLAIM_KEYS.includes(key))
    const metadata = { ...Object.fromEntries(others), ...claimsAnew(view) }
    await refs.set(record.name, { root: 'same', metadata, ifSequence: record.sequence }, claimer)
    await shell.claims.releaseReplaced(record)
    return true
  }
  const { id, replicas } = record
  const sequence = Math.max(claimSequence(record), ...blocks.map((one) => (one.tombstone?.sequence ?? 0) + 1))
  const claim = { kind: 'ref', id, sequence, live: true, by: claimer } as const
  // A full node may have paused its collection for these claims, so they may use its reserve.
  const options = { replicas, ack: 'quorum', claim, reserve: true } as const
  // An expiry ends claims above its record only if it finds one on the root (`fenceRenewal`).
  const root = record.lifetimeMs > 0 ? rootsOf(record).slice(0, 1).filter(canName).map(keyOf) : []
  const keys = new Set([...blocks.map(({ key }) => key), ...root])
  const cids = [...keys].map((key) => ({ cid: cidOfKey(key, 'raw') }))
  const { absent } = await uploads.put(id.slice(0, 32), cids, options)
  for (const cid of absent)
    await uploads.put(id.slice(0, 32), [{ cid, bytes: await reads.get(cid) }], options)
  return false
}

/** Ends the leaked claims of one claimant. */
export async function endClaims(
  shell: RepairDeps,
  cluster: Cluster,
  name: CheckedName | undefined,
  blocks: readonly [Leak, ...Leak[]]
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
  const sequence = kind === 'ref' && name !== undefined ? name.sequence : UPLOAD_TOMBSTONE_SEQUENCE
  const claim = { kind, id, sequence, live: false, by }
  const keys = blocks.map((one) => one.key)
  await shell.uploads.claim(id.slice(0, 32), keys, { replicas, ack: 'quorum', claim })
}

interface Leak {
  key: BlockKey
  claim: Register
}
