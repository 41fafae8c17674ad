/**
 * Adoption of an upload's claims by its pin, so that a put claims each block only once. The pin's metadata
 * lists the uploads (or the claim group) whose claims protect it, and those whose claims are to end.
 *
 * Invariant: a put relies on no upload of an earlier record, which a removal may have ended elsewhere.
 */
import type { PeerId } from '../../base/block.ts'
import { claimGroupId, claimGroupOf } from './claim-groups.ts'
import { pinMeaningOf } from './meaning.ts'
import { encodeFields, type Metadata, type MetadataByKey, withFields } from './metadata.ts'
import type { RefRecord } from './record.ts'

/** The sequences of an upload's claims. */
export const UPLOAD_LIVE = 1
export const UPLOAD_TOMBSTONE_SEQUENCE = 2
/** Maximum upload ids per metadata value. Each id has 64 characters. */
const UPLOADS_MAX = 7

export const PIN_CLAIM_FIELDS = ['uploads', 'pastUploads', 'hasOwnClaims'] as const

function claimsOf(metadata: Metadata | undefined) {
  const { uploads = [], pastUploads: past = [], hasOwnClaims = false } = pinMeaningOf(metadata)
  return { uploads, past, hasOwnClaims }
}

/**
 * The current and former uploads whose claims a ref has adopted. Only a ref owned by the key that signs refs'
 * claims can adopt any.
 */
export function adoptedUploads(
  { owner, metadata }: Pick<RefRecord, 'owner' | 'metadata'>,
  claimer: PeerId
): { uploads: readonly string[]; past: readonly string[]; hasOwnClaims: boolean } {
  const { uploads, past, hasOwnClaims } = claimsOf(owner === claimer ? metadata : undefined)
  return { uploads, past, hasOwnClaims: uploads.length === 0 || hasOwnClaims }
}

/** A pin's current state. Undefined if it never existed. `root` is undefined if it was removed. */
export type PinNow =
  | { root?: unknown; metadata: Readonly<Record<string, string>>; replicas: number; lifetimeMs: number }
  | undefined

/** Whether a pin has, or had before its removal, claims under the id of its ref. */
export function hasOwnClaims(pin: { metadata: Metadata } | undefined): boolean {
  if (pin === undefined) return false
  const claims = claimsOf(pin.metadata)
  return claims.hasOwnClaims || claims.uploads.length === 0
}

/** Metadata that makes a pin rely on one upload or group, and ends the past ones. Its own claims stay. */
function relyingOn(pin: PinNow, id: string, past: readonly string[]): Record<string, string> {
  return encodeFields({
    uploads: [id],
    pastUploads: pastField(past),
    hasOwnClaims: hasOwnClaims(pin) || undefined
  })
}

function pastField(ids: readonly string[]): string[] | undefined {
  return ids.length === 0 ? undefined : [...new Set(ids)].slice(0, UPLOADS_MAX)
}

/**
 * Metadata that makes a pin rely on this upload, and ends its earlier ones. If a record has given the upload
 * up since an earlier attempt, the pin must claim anew.
 */
export function claimsWith(pin: PinNow, upload: string): Record<string, string> {
  const { uploads, past } = claimsOf(pin?.metadata)
  const earlier = [...uploads, ...past]
  if ((pin?.root === undefined ? earlier : past).includes(upload)) return claimsAnew(pin)
  return relyingOn(
    pin,
    upload,
    earlier.filter((id) => id !== upload)
  )
}

/** The same claims, which also end these uploads. */
export function withPastUploads(claims: MetadataByKey, ids: readonly string[]): Record<string, string> {
  return withFields(claims, { pastUploads: pastField([...ids, ...claimsOf(claims).past]) })
}

/** Whether `claimsAnew` has made this metadata. */
export function isClaimingAnew(claims: MetadataByKey): boolean {
  return claimsOf(claims).uploads.length === 0
}

/** Turns the result of `claimsAnew` into the adoption of an upload that has claimed the same trees. */
export function asAdoption(claims: MetadataByKey, upload: string): Record<string, string> {
  return withFields(claims, { uploads: [upload], hasOwnClaims: undefined })
}

/** Whether the other side of a fork has ended an upload on which the pin relies. */
export function hasReplacedUploadOf(fork: NonNullable<PinNow>, pin: NonNullable<PinNow>): boolean {
  const { past } = claimsOf(fork.metadata)
  return claimsOf(pin.metadata).uploads.some((id) => past.includes(id))
}

/** The metadata of a pin that takes over the ending of its forks' claims. */
export function withClaimsOfForks(
  metadata: MetadataByKey,
  forks: readonly NonNullable<PinNow>[]
): Record<string, string> {
  const { uploads } = claimsOf(metadata)
  const live = forks.filter(({ root }) => root !== undefined)
  const ids = live.flatMap((fork) => claimsOf(fork.metadata).uploads)
  const replaced = ids.filter((id) => !uploads.includes(id) && claimGroupOf(id) === undefined)
  return withFields(
    withPastUploads(metadata, replaced),
    live.some(hasOwnClaims) ? { hasOwnClaims: true } : {}
  )
}

/** Like `claimsAnew`, for a removed pin that takes the place of its fork. The fork's uploads end too. */
export function claimsAfterFork(pin: PinNow, fork: NonNullable<PinNow>): Record<string, string> {
  const ids = [fork, pin].flatMap((one) => claimsOf(one?.metadata).uploads)
  return claimsAnew({ ...fork, metadata: withFields(pin?.metadata ?? {}, { uploads: [...new Set(ids)] }) })
}

/** Metadata that gives the pin its own claims, and ends the adopted ones. */
export function claimsAnew(pin: PinNow): Record<string, string> {
  const { uploads, past } = claimsOf(pin?.metadata)
  return encodeFields({ pastUploads: pastField([...uploads, ...past]), hasOwnClaims: true })
}

/** Whether the pin has claims that were replaced and are still to end. */
export function hasPastClaims(claims: MetadataByKey): boolean {
  return claimsOf(claims).past.length > 0
}

/** The name of the claim group on which a pin relies. Undefined if there is none, or the pin was removed. */
export function groupOfPin(pin: PinNow): string | undefined {
  if (pin?.root === undefined) return undefined
  return claimsOf(pin.metadata).uploads.flatMap((id) => claimGroupOf(id) ?? [])[0]
}

/** Metadata that makes a pin rely on a claim group, and ends the claims of its uploads. */
export function claimsInGroup(pin: PinNow, group: string): Record<string, string> {
  const { uploads, past } = claimsOf(pin?.metadata)
  const replaced = [...uploads, ...past].filter((id) => claimGroupOf(id) === undefined)
  return relyingOn(pin, claimGroupId(group), replaced)
}

/** Whether a group's claims are the only ones that a pin has. */
export function hasOnlyGroupClaims(metadata: MetadataByKey): boolean {
  const { uploads: [id = '', ...others] = [], pastUploads, hasOwnClaims } = pinMeaningOf(metadata)
  const hasOtherClaims = others.length > 0 || pastUploads !== undefined || hasOwnClaims
  return claimGroupOf(id) !== undefined && !hasOtherClaims
}
