/**
 * AES-GCM encryption of small values with a key derived from the network secret, so that disks, mirrors and
 * exports do not reveal them. An open network has no secret, so there only this node can decrypt them.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { CairnError } from '@cairn/core'
import type { Identity } from './identity.ts'
import type { Network } from './network.ts'

const CIPHER = 'aes-256-gcm'
const KEY_BYTES = 32
const NONCE_BYTES = 12
const TAG_BYTES = 16
const VERSION = 1
/** HKDF info string, for domain separation from other uses of the secret. */
const HKDF_INFO = 'cairn sealed 1'

export interface Sealer {
  seal(bytes: Uint8Array): Uint8Array
  /** @throws CairnError WRONG_SECRET */
  unseal(bytes: Uint8Array): Uint8Array
}

export function sealerOf(network: Pick<Network, 'id' | 'secret'>, own: Pick<Identity, 'privateKey'>): Sealer {
  const secret = network.secret === undefined ? own.privateKey.raw : Buffer.from(network.secret, 'base64url')
  const key = Buffer.from(hkdfSync('sha256', secret, Buffer.from(network.id, 'hex'), HKDF_INFO, KEY_BYTES))
  return {
    seal(bytes) {
      const nonce = randomBytes(NONCE_BYTES)
      const cipher = createCipheriv(CIPHER, key, nonce)
      const body = [cipher.update(bytes), cipher.final()]
      return Buffer.concat([Buffer.of(VERSION), nonce, ...body, cipher.getAuthTag()])
    },
    unseal(bytes) {
      const from = Buffer.from(bytes)
      try {
        if (from[0] !== VERSION) throw new RangeError(`version ${from[0]}`)
        const decipher = createDecipheriv(CIPHER, key, from.subarray(1, 1 + NONCE_BYTES))
        decipher.setAuthTag(from.subarray(-TAG_BYTES))
        const body = from.subarray(1 + NONCE_BYTES, -TAG_BYTES)
        return Buffer.concat([decipher.update(body), decipher.final()])
      } catch (cause) {
        throw new CairnError('WRONG_SECRET', 'this was encrypted in another network, or is damaged', {
          cause
        })
      }
    }
  }
}

/**
 * Seals with the first of the network's secrets, and unseals with any. The list changes with each rotation.
 */
export function rotatingSealer(
  id: string,
  secrets: () => string[],
  own: Pick<Identity, 'privateKey'>
): Sealer {
  return {
    seal: (bytes) => sealerOf({ id, secret: secrets()[0] as string }, own).seal(bytes),
    unseal(bytes) {
      let failure: unknown
      for (const secret of secrets()) {
        try {
          return sealerOf({ id, secret }, own).unseal(bytes)
        } catch (error) {
          failure = error
        }
      }
      throw failure
    }
  }
}
