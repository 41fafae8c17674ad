/** The secret for a put under a name, where neither the put nor the client asks for encryption. */
import { CairnError, isUnreadable } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type DecryptingReader, isEncryptedRoot } from '../encryption/decrypting-reader.ts'
import type { Encryption } from '../encryption/encryption.ts'
import { isNameEncrypted } from '../names/name-encryption.ts'
import type { Refs } from '../names/ref-types.ts'

interface NameSecretDependencies {
  encryption: Encryption
  refs: Pick<Refs, 'get' | 'owners'>
  reader: DecryptingReader
}

/**
 * Undefined unless the name is encrypted.
 * @throws CairnError WRONG_SECRET if this client has no secret; NO_PROVIDER if the name cannot be read
 */
export async function secretOfName(
  { encryption, refs, reader }: NameSecretDependencies,
  name: string,
  signal: AbortSignal | undefined
): Promise<Uint8Array | undefined> {
  const isEncrypted = (root: CID) => isEncryptedRoot(reader, root, signal)
  const wasEncrypted = await isNameEncrypted({ refs, isEncrypted }, name, signal).catch((cause: unknown) => {
    if (!isUnreadable(cause)) throw cause
    throw new CairnError(cause.code, `cannot tell whether ${name} is encrypted: ${cause.message}`, {
      cause,
      hint: 'pass { encrypt: true } or { encrypt: false }'
    })
  })
  if (wasEncrypted !== true) return undefined
  const [secret] = encryption.secrets
  if (secret !== undefined) return secret
  throw new CairnError('WRONG_SECRET', `${name} is encrypted, and this client has no secret`, {
    hint: 'pass `secrets` to createClient, or { encrypt: false } to store it unencrypted'
  })
}
