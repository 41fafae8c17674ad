/** Key wrapping: an encryption key under another key, with authentication. Both are base64url text. */
import { isError } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import { decryptSmall, encryptSmall } from './keys.ts'

const CONTEXT = { use: 'wrapped secret', aad: new Uint8Array(0) }

export async function wrapSecret(secret: Uint8Array, wrappingKey: string): Promise<string> {
  return base64url.baseEncode(await encryptSmall(base64url.baseDecode(wrappingKey), secret, CONTEXT))
}

/** Undefined if `wrapped` is truncated or changed, or belongs to another key. */
export async function unwrapSecret(wrapped: string, wrappingKey: string): Promise<Uint8Array | undefined> {
  const key = base64url.baseDecode(wrappingKey)
  try {
    return await decryptSmall(key, base64url.baseDecode(wrapped), CONTEXT)
  } catch (error) {
    if (isError(error, 'SyntaxError')) return undefined // not base64url
    throw error
  }
}
