/** Encrypted pin labels and ref names, which nodes store but cannot read. */
import { concat, fromRefName, HIDDEN_PREFIX, parseForkLabel, toRefName } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import type { CID } from 'multiformats/cid'
import { utf8 } from '../dag/dag-pb.ts'
import { decryptSmall, encryptSmall } from './keys.ts'

export { HIDDEN_PREFIX }

/** Padding granularity in bytes. */
const STEP_BYTES = 32

/** A node labels the pin of a fork without any key, so such a label begins with the encrypted name. */
export async function sealLabel(secret: Uint8Array, root: CID, label: string): Promise<string> {
  const fork = parseForkLabel(label)
  const hidden = fork && (await hideName(secret, toRefName(fork.name)))
  if (fork !== undefined && hidden !== undefined) return hidden + fork.suffix
  const text = utf8.encode(label)
  const padding = new Uint8Array(STEP_BYTES - (text.length % STEP_BYTES))
  const ciphertext = await encryptSmall(secret, concat([text, padding]), { use: 'label', aad: root.bytes })
  return HIDDEN_PREFIX + base64url.baseEncode(ciphertext)
}

/** Decrypts a label. Returns it unchanged if it is not encrypted, or uses another secret. */
export async function openLabel(secret: Uint8Array, root: CID, label: string): Promise<string> {
  const fork = parseForkLabel(label)
  const name = fork && (await openName(secret, fork.name))
  if (fork !== undefined && name !== undefined) return fromRefName(name) + fork.suffix
  const ciphertext = bytesOf(label)
  const text = ciphertext && (await decryptSmall(secret, ciphertext, { use: 'label', aad: root.bytes }))
  return text === undefined ? label : new TextDecoder().decode(text).replace(/\0+$/, '')
}

/** Size limit of a name that can be encrypted, bytes. Its ciphertext reaches the limit for names. */
export const NAME_BYTES_MAX = 155
const NAME_CONTEXT = { use: 'ref', aad: new Uint8Array(0) }

/** Encrypts a name deterministically, so that it can be looked up. Undefined if it is too long. */
export async function hideName(secret: Uint8Array, name: string): Promise<string | undefined> {
  const text = utf8.encode(name)
  if (text.length > NAME_BYTES_MAX) return undefined
  const steps = Math.floor(text.length / STEP_BYTES) + 1
  const padded = new Uint8Array(Math.min(NAME_BYTES_MAX, steps * STEP_BYTES))
  padded.set(text)
  return HIDDEN_PREFIX + base64url.baseEncode(await encryptSmall(secret, padded, NAME_CONTEXT))
}

/** Decrypts a name. Undefined if it is not encrypted, or uses another secret. */
export async function openName(secret: Uint8Array, hidden: string): Promise<string | undefined> {
  const ciphertext = bytesOf(hidden)
  const text = ciphertext && (await decryptSmall(secret, ciphertext, NAME_CONTEXT))
  return text && new TextDecoder().decode(text).replace(/\0+$/, '')
}

function bytesOf(text: string): Uint8Array | undefined {
  if (!text.startsWith(HIDDEN_PREFIX)) return undefined
  try {
    return base64url.baseDecode(text.slice(HIDDEN_PREFIX.length))
  } catch {
    return undefined // a plain name that happens to have the prefix
  }
}
