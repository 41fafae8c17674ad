/**
 * libp2p's Noise, with one packet for a small message. The library emits length, ciphertext and tag as three
 * buffers, which TCP would send as three packets.
 */
import { noise } from '@chainsafe/libp2p-noise'
import type { ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'

/** The internal method of a `@chainsafe/libp2p-noise` connection that is patched here. */
interface NoiseInternals {
  encrypt?(bytes: Uint8Array | Uint8ArrayList): Uint8ArrayList
}

export function onePacketNoise(components: Parameters<ReturnType<typeof noise>>[0]): ConnectionEncrypter {
  const encrypter: ConnectionEncrypter = noise()(components)
  const { secureInbound, secureOutbound } = encrypter
  encrypter.secureInbound = async (...args) => patchConnection(await secureInbound.apply(encrypter, args))
  encrypter.secureOutbound = async (...args) => patchConnection(await secureOutbound.apply(encrypter, args))
  return encrypter
}

/** A connection without that method stays unpatched. */
export function patchConnection<E>(secured: SecuredConnection<E>): SecuredConnection<E> {
  const internals = secured.connection as NoiseInternals
  const { encrypt } = internals
  if (encrypt !== undefined)
    internals.encrypt = (bytes) => new Uint8ArrayList(encrypt.call(internals, bytes).subarray())
  return secured
}
