/** Encryption policy: decides whether a put encrypts, and with which key. */
import { CairnError } from '@cairn/core'

/** A client's encryption keys and defaults. */
export interface Encryption {
  /** Owner secrets of 32 bytes each. The first encrypts; any may decrypt. */
  readonly secrets: readonly Uint8Array[]
  /** Whether puts encrypt by default. Undefined: only in a public network. */
  readonly byDefault: boolean | undefined
  /** Whether the network is public. Called only if nothing else decides. */
  isPersonalNetwork(): Promise<boolean>
}

/** Resolves with the secret to encrypt with, or undefined for an unencrypted put. */
export type SecretOf = () => Promise<Uint8Array | undefined>

const SECRET_HINT = 'pass `secrets: [secretOf(phrase)]` to createClient or createNode'

/** @throws CairnError BAD_REQUEST if encryption is required but there is no secret */
export function secretFor(encryption: Encryption, requested = encryption.byDefault): SecretOf {
  const [secret] = encryption.secrets
  if (requested === false) return async () => undefined
  if (requested === true && secret === undefined) {
    throw new CairnError('BAD_REQUEST', 'there is no secret to encrypt with', {
      hint: `${SECRET_HINT}, and keep the phrase safe: without it the data is lost`
    })
  }
  if (requested === true) return async () => secret
  return async () => {
    if (!(await encryption.isPersonalNetwork())) return undefined
    if (secret !== undefined) return secret
    throw new CairnError('BAD_REQUEST', 'anyone could read this: there is no secret to encrypt it with', {
      hint: `${SECRET_HINT}; outside a bucket, { encrypt: false } stores readable data`
    })
  }
}
