/**
 * Adoption of an upload's claims by its pin, so that a put claims each block only once. The pin's metadata
 * lists the uploads (or the claim group) whose claims protect it, and those whose claims are to end.
 */
import type { PeerId } from '../../base/block.ts'
import { claimGroupId, claimGroupOf } from './claim-groups.ts'
import { pinMeaningOf } from './meaning.ts'
import {
  encodeFields,
  includesFields,
  type Metadata,
  type MetadataByKey,
  onlyFields,
  withFields
} from './metadata.ts'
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

/**
 * The effect of a put on a pin: none (`same`), the pin adopts the upload's claims (`adopt`), or it makes its
 * own (`anew`).
 * @param put `mayBeStale`: the pin may have been removed elsewhere, which has ended its claims
 */
export function changeByPut(
  pin: PinNow,
  put: { replicas: number; digests: readonly string[] | undefined; mayBeStale?: boolean }
): 'same' | 'adopt' | 'anew' {
  if (pin?.root === undefined) return 'adopt'
  if (pin.replicas !== put.replicas || pin.lifetimeMs > 0) return 'anew'
  if (includesFields(pin.metadata, { digests: put.digests }) && put.mayBeStale !== true) return 'same'
  return mayAdopt(pin) ? 'adopt' : 'anew'
}

/** Metadata that leaves the pin's claims unchanged. */
export function sameClaims(pin: PinNow): Record<string, string> {
  return onlyFields(pin?.metadata ?? {}, ...PIN_CLAIM_FIELDS)
}

/**
 * Whether a pin can adopt another upload's claims: it already relies on adopted claims, and another id fits.
 */
function mayAdopt({ metadata }: NonNullable<PinNow>): boolean {
  const uploads = claimsOf(metadata).uploads.length
  return uploads > 0 && uploads < UPLOADS_MAX
}

/** Metadata that makes a pin rely on these uploads, and ends the past ones. Its own claims stay. */
function relyingOn(pin: PinNow, uploads: readonly string[], past: readonly string[]): Record<string, string> {
  const before = claimsOf(pin?.metadata)
  const hasOwnClaims = before.hasOwnClaims || (pin !== undefined && before.uploads.length === 0)
  return encodeFields({
    uploads: uploads.slice(0, UPLOADS_MAX),
    pastUploads: pastField(past),
    hasOwnClaims: hasOwnClaims || undefined
  })
}

function pastField(ids: readonly string[]): string[] | undefined {
  return ids.length === 0 ? undefined : ids.slice(0, UPLOADS_MAX)
}

/** Metadata that adds this upload's claims to the pin. If the pin was removed, its earlier uploads end. */
export function claimsWith(pin: PinNow, upload: string): Record<string, string> {
  const { uploads, past } = claimsOf(pin?.metadata)
  if (pin?.root === undefined) return relyingOn(pin, [upload], [...uploads, ...past])
  return relyingOn(pin, [upload, ...uploads], past)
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
  return relyingOn(pin, [claimGroupId(group)], replaced)
}

/** Whether a group's claims are the only ones that a pin has. */
export function hasOnlyGroupClaims(metadata: MetadataByKey): boolean {
  const { uploads: [id = '', ...others] = [], pastUploads, hasOwnClaims } = pinMeaningOf(metadata)
  const hasOtherClaims = others.length > 0 || pastUploads !== undefined || hasOwnClaims
  return claimGroupOf(id) !== undefined && !hasOtherClaims
}
