/**
 * Adoption of an upload's claims by its pin, so that a put claims each block only once. The pin's metadata
 * lists the uploads whose claims protect it, and those whose claims are to end.
 */
import type { PeerId } from '../../base/block.ts'
import type { RefRecord } from './record.ts'

/** The sequences of an upload's claims. */
export const UPLOAD_LIVE = 1
export const UPLOAD_ENDED = 2
/** Uploads in one value of a pin's metadata. Each id has 64 letters. */
const UPLOADS_MAX = 7

/**
 * Keys in a pin's metadata: uploads whose claims keep it, uploads whose claims did, and a mark that it has
 * claims of its own, too.
 */
const [ADOPTS, ADOPTED, HOLDS] = ['uploads', 'past', 'holds'] as const
export const PIN_CLAIM_KEYS: readonly string[] = [ADOPTS, ADOPTED, HOLDS]

/**
 * The uploads whose claims keep a ref, and those whose claims did. Only the key that signs the claims of refs
 * can hand them over.
 */
export function adoptedUploads(
  { owner, metadata }: Pick<RefRecord, 'owner' | 'metadata'>,
  claimer: PeerId
): { uploads: string[]; past: string[]; holds: boolean } {
  const told = (name: string) => metadata.find(({ key }) => key === name)?.value
  const uploads = owner === claimer ? idsIn(told(ADOPTS)) : []
  const past = owner === claimer ? idsIn(told(ADOPTED)) : []
  return { uploads, past, holds: uploads.length === 0 || told(HOLDS) === '1' }
}

function idsIn(text = ''): string[] {
  return text.split(' ').filter((id) => /^[0-9a-f]{64}$/.test(id))
}

/** The pin as it is. Undefined if there never was one. `root` is undefined if it was removed. */
export type PinNow =
  | { root?: unknown; metadata: Readonly<Record<string, string>>; replicas: number; lifetimeMs: number }
  | undefined

/** How a put changes a pin: not at all, or the upload's claims keep it, too, or it gets its own. */
export function changeByPut(
  now: PinNow,
  put: { replicas: number; digests: string | undefined }
): 'same' | 'adopt' | 'anew' {
  if (now?.root === undefined) return 'adopt'
  if (now.replicas !== put.replicas || now.lifetimeMs > 0) return 'anew'
  if (now.metadata.digests === put.digests) return 'same'
  return mayAdopt(now) ? 'adopt' : 'anew'
}

/** The claims of the pin stay as they are. */
export function sameClaims(now: PinNow): Record<string, string> {
  const entries = Object.entries(now?.metadata ?? {})
  return Object.fromEntries(entries.filter(([key]) => PIN_CLAIM_KEYS.includes(key)))
}

/** Whether a pin can take over another upload's claims: it is kept by such, and has room for an id. */
function mayAdopt({ metadata }: NonNullable<PinNow>): boolean {
  const uploads = idsIn(metadata[ADOPTS]).length
  return uploads > 0 && uploads < UPLOADS_MAX
}

/** This upload's claims keep the pin from now on, too. Those of a pin that was removed are over. */
export function claimsWith(now: PinNow, upload: string): Record<string, string> {
  const { [ADOPTS]: uploads = '', [ADOPTED]: past, [HOLDS]: holds } = now?.metadata ?? {}
  const had = idsIn(uploads)
  const isGone = now?.root === undefined
  const over = [...(isGone ? had : []), ...idsIn(past)].slice(0, UPLOADS_MAX)
  return {
    [ADOPTS]: [upload, ...(isGone ? [] : had)].slice(0, UPLOADS_MAX).join(' '),
    ...(over.length === 0 ? {} : { [ADOPTED]: over.join(' ') }),
    ...(holds === '1' || (now !== undefined && uploads === '') ? { [HOLDS]: '1' } : {})
  }
}

/** The pin gets claims of its own. Those that it took over end. */
export function claimsAnew(now: PinNow): Record<string, string> {
  const { [ADOPTS]: uploads, [ADOPTED]: past } = now?.metadata ?? {}
  const over = [...idsIn(uploads), ...idsIn(past)].slice(0, UPLOADS_MAX).join(' ')
  return { ...(over === '' ? {} : { [ADOPTED]: over }), [HOLDS]: '1' }
}

/** Whether the pin has claims that were replaced and are still to end. */
export function hasPastClaims(claims: Readonly<Record<string, string>>): boolean {
  return (claims[ADOPTED] ?? '') !== ''
}
