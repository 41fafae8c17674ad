/**
 * Claims that were lost. A claim is stored with its block, so a block that is stored again after the loss of
 * all its copies lacks the claims of the refs that retain it. An update would inherit that gap, because it
 * claims only what its predecessor does not retain.
 */
import { claimsToMake, type Holding, type NameClaimer } from './claims.ts'
import { adoptedUploads, PIN_CLAIM_KEYS, UPLOAD_LIVE } from './pin-claims.ts'
import type { RefRecord } from './record.ts'

/**
 * The claims that protect a committed record's trees, to be made again on whatever is left of them. Undefined
 * if it retains nothing. For a member of a claim group, use the record of the group.
 */
export function claimsToRestore(claimer: NameClaimer, record: RefRecord): Holding | undefined {
  const metadata = record.metadata.filter(({ key }) => !PIN_CLAIM_KEYS.includes(key))
  const own = claimsToMake(claimer, { ...record, metadata }, undefined, [])
  if (own === undefined) return undefined
  const holding = { ...own, incomplete: own.roots }
  const [upload] = adoptedUploads(record, claimer.id).uploads
  if (upload === undefined) return holding
  // The pin ends the claims of its uploads on all its trees, so they need no log.
  return { ...holding, kind: 'upload', id: upload, sequence: UPLOAD_LIVE, logged: [] }
}
