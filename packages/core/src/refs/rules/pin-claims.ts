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
const [UPLOADS_KEY, PAST_UPLOADS_KEY, OWN_CLAIMS_KEY] = ['uploads', 'past', 'holds'] as const
export const PIN_CLAIM_KEYS: readonly string[] = [UPLOADS_KEY, PAST_UPLOADS_KEY, OWN_CLAIMS_KEY]

/**
 * The current and former uploads whose claims a ref has adopted. Only a ref owned by the key that signs refs'
 * claims can adopt any.
 */
export function adoptedUploads(
  { owner, metadata }: Pick<RefRecord, 'owner' | 'metadata'>,
  claimer: PeerId
): { uploads: string[]; past: string[]; hasOwnClaims: boolean } {
  const field = (name: string) => metadata.find(({ key }) => key === name)?.value
  const uploads = owner === claimer ? idsIn(field(UPLOADS_KEY)) : []
  const past = owner === claimer ? idsIn(field(PAST_UPLOADS_KEY)) : []
  return { uploads, past, hasOwnClaims: uploads.length === 0 || field(OWN_CLAIMS_KEY) === '1' }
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
 * @param put `mayBeStale`: the pin may have been removed elsewhere, which has ended its claims
 */
export function changeByPut(
  pin: PinNow,
  put: { replicas: number; digests: string | undefined; mayBeStale?: boolean }
): 'same' | 'adopt' | 'anew' {
  if (pin?.root === undefined) return 'adopt'
  if (pin.replicas !== put.replicas || pin.lifetimeMs > 0) return 'anew'
  if (pin.metadata.digests === put.digests && put.mayBeStale !== true) return 'same'
  return mayAdopt(pin) ? 'adopt' : 'anew'
}

/** Metadata that leaves the pin's claims unchanged. */
export function sameClaims(pin: PinNow): Record<string, string> {
  const entries = Object.entries(pin?.metadata ?? {})
  return Object.fromEntries(entries.filter(([key]) => PIN_CLAIM_KEYS.includes(key)))
}

/**
 * Whether a pin can adopt another upload's claims: it already relies on adopted claims, and another id fits.
 */
function mayAdopt({ metadata }: NonNullable<PinNow>): boolean {
  const uploads = idsIn(metadata[UPLOADS_KEY]).length
  return uploads > 0 && uploads < UPLOADS_MAX
}

/**
 * Metadata that adds this upload's claims to the pin. If the pin was removed, its earlier uploads are marked
 * to end.
 */
export function claimsWith(pin: PinNow, upload: string): Record<string, string> {
  const {
    [UPLOADS_KEY]: uploads = '',
    [PAST_UPLOADS_KEY]: past,
    [OWN_CLAIMS_KEY]: hasOwnClaims
  } = pin?.metadata ?? {}
  const adopted = idsIn(uploads)
  const isRemoved = pin?.root === undefined
  const superseded = [...(isRemoved ? adopted : []), ...idsIn(past)].slice(0, UPLOADS_MAX)
  return {
    [UPLOADS_KEY]: [upload, ...(isRemoved ? [] : adopted)].slice(0, UPLOADS_MAX).join(' '),
    ...(superseded.length === 0 ? {} : { [PAST_UPLOADS_KEY]: superseded.join(' ') }),
    ...(hasOwnClaims === '1' || (pin !== undefined && uploads === '') ? { [OWN_CLAIMS_KEY]: '1' } : {})
  }
}

/** Like `claimsAnew`, for a removed pin that takes the place of its fork. The fork's uploads end too. */
export function claimsAfterFork(pin: PinNow, fork: NonNullable<PinNow>): Record<string, string> {
  const ids = [fork, pin].flatMap((one) => idsIn(one?.metadata[UPLOADS_KEY]))
  const metadata = { ...pin?.metadata, [UPLOADS_KEY]: [...new Set(ids)].join(' ') }
  return claimsAnew({ ...fork, metadata })
}

/** Metadata that gives the pin its own claims, and marks the adopted ones to end. */
export function claimsAnew(pin: PinNow): Record<string, string> {
  const { [UPLOADS_KEY]: uploads, [PAST_UPLOADS_KEY]: past } = pin?.metadata ?? {}
  const superseded = [...idsIn(uploads), ...idsIn(past)].slice(0, UPLOADS_MAX).join(' ')
  return { ...(superseded === '' ? {} : { [PAST_UPLOADS_KEY]: superseded }), [OWN_CLAIMS_KEY]: '1' }
}

/** Whether the pin has claims that were replaced and are still to end. */
export function hasPastClaims(claims: Readonly<Record<string, string>>): boolean {
  return (claims[PAST_UPLOADS_KEY] ?? '') !== ''
}

/** The name of the claim group on which a pin relies. Undefined if there is none, or the pin was removed. */
export function groupOfPin(pin: PinNow): string | undefined {
  if (pin?.root === undefined) return undefined
  return idsIn(pin.metadata[UPLOADS_KEY]).flatMap((id) => claimGroupOf(id) ?? [])[0]
}

/** Metadata that makes a pin rely on a claim group, and marks all its other claims to end. */
export function claimsInGroup(pin: PinNow, group: string): Record<string, string> {
  const {
    [UPLOADS_KEY]: uploads = '',
    [PAST_UPLOADS_KEY]: past,
    [OWN_CLAIMS_KEY]: hasOwnClaims
  } = pin?.metadata ?? {}
  const replaced = [...idsIn(uploads), ...idsIn(past)].filter((id) => claimGroupOf(id) === undefined)
  return {
    [UPLOADS_KEY]: claimGroupId(group),
    ...(replaced.length === 0 ? {} : { [PAST_UPLOADS_KEY]: replaced.slice(0, UPLOADS_MAX).join(' ') }),
    ...(hasOwnClaims === '1' || (pin !== undefined && uploads === '') ? { [OWN_CLAIMS_KEY]: '1' } : {})
  }
}

/** Whether a group's claims are the only ones that a pin has. */
export function hasOnlyGroupClaims(metadata: Readonly<Record<string, string>>): boolean {
  const [id = '', ...others] = idsIn(metadata[UPLOADS_KEY])
  return (
    claimGroupOf(id) !== undefined &&
    others.length === 0 &&
    !(PAST_UPLOADS_KEY in metadata || OWN_CLAIMS_KEY in metadata)
  )
}
