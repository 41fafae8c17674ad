/**
 * Adoption of an upload's claims by its pin, so that a put claims each block only once. The pin's metadata
 * lists the uploads (or the claim group) whose claims protect it, and those whose claims are to end.
 */
import type { PeerId } from '../../base/block.ts'
import { claimGroupId, claimGroupOf } from './claim-groups.ts'
import type { RefRecord } from './record.ts'

/** The sequences of an upload's claims. */
export const UPLOAD_LIVE = 1
export const UPLOAD_TOMBSTONE_SEQUENCE = 2
/** Maximum upload ids per metadata value. Each id has 64 characters. */
const UPLOADS_MAX = 7

/**
 * Pin metadata keys: the uploads whose claims protect the pin, the uploads whose claims did earlier, and a
 * flag that the pin also has claims of its own.
 */
const [ADOPTS, ADOPTED, HOLDS] = ['uploads', 'past', 'holds'] as const
export const PIN_CLAIM_KEYS: readonly string[] = [ADOPTS, ADOPTED, HOLDS]

/**
 * The current and former uploads whose claims a ref has adopted. Only a ref owned by the key that signs refs'
 * claims can adopt any.
 */
export function adoptedUploads(
  { owner, metadata }: Pick<RefRecord, 'owner' | 'metadata'>,
  claimer: PeerId
): { uploads: string[]; past: string[]; holds: boolean } {
  const field = (name: string) => metadata.find(({ key }) => key === name)?.value
  const uploads = owner === claimer ? idsIn(field(ADOPTS)) : []
  const past = owner === claimer ? idsIn(field(ADOPTED)) : []
  return { uploads, past, holds: uploads.length === 0 || field(HOLDS) === '1' }
}

function idsIn(text = ''): string[] {
  return text.split(' ').filter((id) => /^[0-9a-f]{64}$/.test(id))
}

/** A pin's current state. Undefined if it never existed. `root` is undefined if it was removed. */
export type PinNow =
  | { root?: unknown; metadata: Readonly<Record<string, string>>; replicas: number; lifetimeMs: number }
  | undefined

/**
 * The effect of a put on a pin: none (`same`), the pin adopts the upload's claims (`adopt`), or it makes its
 * own (`anew`).
 */
export function changeByPut(
  now: PinNow,
  put: { replicas: number; digests: string | undefined }
): 'same' | 'adopt' | 'anew' {
  if (now?.root === undefined) return 'adopt'
  if (now.replicas !== put.replicas || now.lifetimeMs > 0) return 'anew'
  if (now.metadata.digests === put.digests) return 'same'
  return mayAdopt(now) ? 'adopt' : 'anew'
}

/** Metadata that leaves the pin's claims unchanged. */
export function sameClaims(now: PinNow): Record<string, string> {
  const entries = Object.entries(now?.metadata ?? {})
  return Object.fromEntries(entries.filter(([key]) => PIN_CLAIM_KEYS.includes(key)))
}

/**
 * Whether a pin can adopt another upload's claims: it already relies on adopted claims, and another id fits.
 */
function mayAdopt({ metadata }: NonNullable<PinNow>): boolean {
  const uploads = idsIn(metadata[ADOPTS]).length
  return uploads > 0 && uploads < UPLOADS_MAX
}

/**
 * Metadata that adds this upload's claims to the pin. If the pin was removed, its earlier uploads are marked
 * to end.
 */
export function claimsWith(now: PinNow, upload: string): Record<string, string> {
  const { [ADOPTS]: uploads = '', [ADOPTED]: past, [HOLDS]: holds } = now?.metadata ?? {}
  const adopted = idsIn(uploads)
  const isRemoved = now?.root === undefined
  const superseded = [...(isRemoved ? adopted : []), ...idsIn(past)].slice(0, UPLOADS_MAX)
  return {
    [ADOPTS]: [upload, ...(isRemoved ? [] : adopted)].slice(0, UPLOADS_MAX).join(' '),
    ...(superseded.length === 0 ? {} : { [ADOPTED]: superseded.join(' ') }),
    ...(holds === '1' || (now !== undefined && uploads === '') ? { [HOLDS]: '1' } : {})
  }
}

/** Metadata that gives the pin its own claims, and marks the adopted ones to end. */
export function claimsAnew(now: PinNow): Record<string, string> {
  const { [ADOPTS]: uploads, [ADOPTED]: past } = now?.metadata ?? {}
  const superseded = [...idsIn(uploads), ...idsIn(past)].slice(0, UPLOADS_MAX).join(' ')
  return { ...(superseded === '' ? {} : { [ADOPTED]: superseded }), [HOLDS]: '1' }
}

/** Whether the pin has claims that were replaced and are still to end. */
export function hasPastClaims(claims: Readonly<Record<string, string>>): boolean {
  return (claims[ADOPTED] ?? '') !== ''
}

/** The name of the claim group on which a pin relies. Undefined if there is none, or the pin was removed. */
export function groupOfPin(now: PinNow): string | undefined {
  if (now?.root === undefined) return undefined
  return idsIn(now.metadata[ADOPTS]).flatMap((id) => claimGroupOf(id) ?? [])[0]
}

/** Metadata that makes a pin rely on a claim group, and marks all its other claims to end. */
export function claimsInGroup(now: PinNow, group: string): Record<string, string> {
  const { [ADOPTS]: uploads = '', [ADOPTED]: past, [HOLDS]: holds } = now?.metadata ?? {}
  const replaced = [...idsIn(uploads), ...idsIn(past)].filter((id) => claimGroupOf(id) === undefined)
  return {
    [ADOPTS]: claimGroupId(group),
    ...(replaced.length === 0 ? {} : { [ADOPTED]: replaced.slice(0, UPLOADS_MAX).join(' ') }),
    ...(holds === '1' || (now !== undefined && uploads === '') ? { [HOLDS]: '1' } : {})
  }
}

/** Whether a group's claims are the only ones that a pin has. */
export function hasOnlyGroupClaims(metadata: Readonly<Record<string, string>>): boolean {
  const [id = '', ...others] = idsIn(metadata[ADOPTS])
  return claimGroupOf(id) !== undefined && others.length === 0 && !(ADOPTED in metadata || HOLDS in metadata)
}
