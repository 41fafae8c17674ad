/**
 * Restoration of the claims that a name lacks on blocks that it retains. A claim is stored with its block, so
 * it is lost with the last copy, and a node that was offline may never have received it.
 */
import { canName, cidOfKey, keyOf } from '@cairn/blocks'
import {
  adoptedUploads,
  type BlockKey,
  claimGroupOf,
  claimSequence,
  claimsAnew,
  metadataByKey,
  PIN_CLAIM_FIELDS,
  type RefRecord,
  type Register,
  UPLOAD_LIVE,
  withoutFields
} from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import type { Claimant } from '../shell/uploads.ts'
import type { ReadName } from './checked-names.ts'
import { rootsOf, uploadFor } from './trees.ts'

export type RestoreClaimsDeps = Pick<Shell, 'claimer' | 'uploads' | 'reads' | 'refs' | 'claims'>

export interface UnclaimedBlock {
  readonly key: BlockKey
  /** The name's own tombstone on the block. */
  readonly tombstone: Register | undefined
}

/**
 * A claim must outrank the name's tombstone, which wins a tie. Without a quorum, a later record may have
 * written that tombstone, so the claims then keep the sequence of this record.
 * @returns true if that has claimed all blocks of the name
 */
export async function restoreClaims(
  shell: RestoreClaimsDeps,
  { record, state }: ReadName,
  blocks: readonly UnclaimedBlock[]
): Promise<boolean> {
  const hasQuorum = state !== 'no-quorum'
  const tombstones = hasQuorum ? blocks.flatMap(({ tombstone }) => tombstone ?? []) : []
  const keys = blocks.map(({ key }) => key)
  const [upload] = adoptedUploads(record, shell.claimer.id).uploads
  if (upload === undefined) {
    const sequence = Math.max(claimSequence(record), ...tombstones.map((one) => one.sequence + 1))
    // An expiry ends claims above its record only if it finds one on the root (`fenceRenewal`).
    const root = record.lifetimeMs > 0 ? rootsOf(record).slice(0, 1).filter(canName).map(keyOf) : []
    await claimBlocks(shell, record, { kind: 'ref', id: record.id, sequence }, [...keys, ...root])
    return false
  }
  if (claimGroupOf(upload) === undefined && tombstones.length === 0) {
    await claimBlocks(shell, record, { kind: 'upload', id: upload, sequence: UPLOAD_LIVE }, keys)
    return false
  }
  // An upload's claim cannot follow its tombstone, and the index of a claim group may lack this pin.
  if (hasQuorum) await givePinOwnClaims(shell, record)
  return hasQuorum
}

async function givePinOwnClaims({ claimer, refs, claims }: RestoreClaimsDeps, pin: RefRecord): Promise<void> {
  const before = metadataByKey(pin.metadata)
  const metadata = {
    ...withoutFields(before, ...PIN_CLAIM_FIELDS),
    ...claimsAnew({ ...pin, metadata: before })
  }
  await refs.set(pin.name, { root: 'same', metadata, ifSequence: pin.sequence }, claimer)
  await claims.releaseReplaced(pin)
}

async function claimBlocks(
  { claimer, uploads, reads }: RestoreClaimsDeps,
  { replicas }: RefRecord,
  terms: Pick<Claimant, 'kind' | 'id' | 'sequence'>,
  keys: readonly BlockKey[]
): Promise<void> {
  const claim = { ...terms, live: true, by: claimer }
  // A full node may have paused its collection for these claims, so they may use its reserve.
  const options = { replicas, ack: 'quorum', claim, reserve: true } as const
  const blocks = [...new Set(keys)].map((key) => ({ cid: cidOfKey(key, 'raw') }))
  const { absent } = await uploads.put(uploadFor(terms), blocks, options)
  for (const cid of absent)
    await uploads.put(uploadFor(terms), [{ cid, bytes: await reads.get(cid) }], options)
}
