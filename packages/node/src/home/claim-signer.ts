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
  const shared = secret !== undefined && !personal
  const key = shared ? networkKeyOf(id, secret) : own
  return { id: key.id, crypto: cryptoFor(key), shared }
}

/** The key that every node of a network by invite can derive. Among friends it owns no data. */
export function networkKeyOf(id: string, secret: string): Identity {
  const from = Buffer.from(secret, 'base64url')
  const seed = new Uint8Array(hkdfSync('sha256', from, Buffer.from(id, 'hex'), USE, SEED_BYTES))
  return identityFromSeed(seed)
}
