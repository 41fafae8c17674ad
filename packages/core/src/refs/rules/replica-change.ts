/**
 * Plans for a change of a name's replication factor. A claim replaces the name's earlier claim on its block,
 * whether or not the update commits. So a higher factor is claimed before the vote, and a lower one only for
 * a final record. The proposer records the change durably first, and adjusts the claims to its outcome.
 */
import { type HeldClaim, outranks } from '../../claims/claim.ts'
import { claimsToMake, type Holding, type NameClaimer } from './claims.ts'
import { adoptedUploads } from './pin-claims.ts'
import type { RefRecord } from './record.ts'
import { claimSequence } from './retention.ts'

/** Whether the record, if it commits, changes the factor of the claims that `last` relies on. */
export function changesReplicas(claimer: NameClaimer, record: RefRecord, last: RefRecord): boolean {
  if (record.replicas === last.replicas || claimSequence(record) <= claimSequence(last)) return false
  return [record, last].every((one) => one.root && adoptedUploads(one, claimer.id).uploads.length === 0)
}

/** The claims that a successor with a higher factor needs. Writes may go on while they are made. */
export function claimsToRaise(claimer: NameClaimer, last: RefRecord, replicas: number): Holding | undefined {
  // Each update of a name with a lifetime claims all blocks anyway.
  if (replicas <= last.replicas || last.lifetimeMs > 0) return undefined
  return claimsOnAllTrees(claimer, last, { sequence: claimSequence(last) + 1, replicas })
}

/**
 * The claims that give all blocks of a final record its factor. A higher factor wins a tie, so these rank one
 * above the record if such a claim has its sequence. A successor that raises the factor still wins.
 * @param onRoots the name's claims on the roots that the record retains
 */
export function claimsToAdjust(
  claimer: NameClaimer,
  final: RefRecord,
  onRoots: readonly Pick<HeldClaim, 'sequence' | 'live' | 'replicas'>[]
): Holding | undefined {
  const own = { sequence: claimSequence(final), live: true, replicas: final.replicas }
  // An expiry would not end a claim above the record's sequence.
  const isOutranked = final.lifetimeMs === 0 && onRoots.some((claim) => claim.live && outranks(claim, own))
  return claimsOnAllTrees(claimer, final, { ...own, sequence: own.sequence + Number(isOutranked) })
}

/** Whether the record lowers the factor of claims that only a further update can replace. */
export function needsSecondUpdate(record: RefRecord, last: RefRecord): boolean {
  if (record.lifetimeMs === 0 || record.replicas >= last.replicas) return false
  return last.lifetimeMs > 0 || record.root?.join() !== last.root?.join()
}

function claimsOnAllTrees(
  claimer: NameClaimer,
  record: RefRecord,
  { sequence, replicas }: Pick<Holding, 'sequence' | 'replicas'>
): Holding | undefined {
  const all = claimsToMake(claimer, record, undefined, [])
  if (all === undefined) return undefined
  const logged = all.roots.map((root) => ({ root, sequence, replicas }))
  // Later commits may release parts of the trees during the walk.
  return { ...all, sequence, replicas, logged, incomplete: all.roots }
}
