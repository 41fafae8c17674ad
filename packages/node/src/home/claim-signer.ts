/**
 * The key that signs the claims of refs. A private network derives one shared key from the network secret, so
 * any node can end a claim even if its creator is lost. In any other network it is this node's key.
 */
import { hkdfSync } from 'node:crypto'
import type { Crypto, PeerId } from '@cairn/core'
import { cryptoOf, type Identity, identityFromSeed } from './identity.ts'
import type { Network } from './network.ts'

const SEED_BYTES = 32
/** HKDF info string, for domain separation from other uses of the secret. */
const USE = 'cairn claims of refs 1'

export interface Claimer {
  readonly id: PeerId
  readonly crypto: Pick<Crypto, 'sha256' | 'sign'>
  /** Whether every node has the key. */
  readonly shared: boolean
}

export async function claimerOf(
  { id, secret, personal }: Pick<Network, 'id' | 'secret' | 'personal'>,
  own: Identity,
  cryptoFor = cryptoOf
): Promise<Claimer> {
  if (secret === undefined || personal) return { id: own.id, crypto: cryptoFor(own), shared: false }
  const from = Buffer.from(secret, 'base64url')
  const seed = new Uint8Array(hkdfSync('sha256', from, Buffer.from(id, 'hex'), USE, SEED_BYTES))
  const identity = identityFromSeed(seed)
  return { id: identity.id, crypto: cryptoFor(identity), shared: true }
}
