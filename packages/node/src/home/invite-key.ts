/**
 * Invite keys. An invite with terms carries a key that is derived from the network secret and the terms,
 * instead of the secret itself. Any member can check it without a record of it, and its holder cannot change
 * the terms.
 */
import { createHmac } from 'node:crypto'
import { type Decoded, encode, hex, optional, struct, varint } from '@cairn/core'

export const INVITE_ID_BYTES = 8

export const termsCodec = struct({
  /** Present in a single-use invite. */
  once: optional(hex(INVITE_ID_BYTES)),
  /** Seconds since 1970. */
  expiresS: optional(varint)
})
export type InviteTerms = Decoded<typeof termsCodec>

export interface InviteKey {
  terms: InviteTerms
  /** base64url of 32 bytes. */
  key: string
}

export function inviteKeyOf(secret: string, terms: InviteTerms): string {
  const mac = createHmac('sha256', Buffer.from(secret, 'base64url'))
  return mac.update('cairn invite 1\0').update(encode(termsCodec, terms)).digest('base64url')
}
