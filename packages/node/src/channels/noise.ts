/**
 * Noise with less work for handshakes, and for small messages, of which members send many.
 *
 * In a handshake the library writes each key down and reads it again before each use, and signs the same
 * bytes as in the last one. Here Node's keys are kept, and the signature, too.
 *
 * Its encoder gives the length, the text and the tag of a message as three pieces, each of which TCP would
 * send by a call and a packet of its own. Here they are one.
 *
 * Its decoder looks for the length of a next message after each one. Most often there is none yet, and it
 * throws an error that is caught a line later. To make one takes 10 us, as it notes where it was made. Here
 * it is always the same error.
 */
import type { KeyObject } from 'node:crypto'
import { noise } from '@chainsafe/libp2p-noise'
import { defaultCrypto } from '@chainsafe/libp2p-noise/crypto'
import type { ConnectionEncrypter, Ed25519PrivateKey, SecuredConnection } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import { agree, derive, KEY_BYTES, makeKey } from './key-agreement.ts'

const LENGTH_BYTES = 2
const SHORT = new RangeError('the length of the next message has not come yet')

type Bytes = Uint8Array | { length: number; getUint16(at: number): number }

/** What a connection of `@chainsafe/libp2p-noise` has beside what all have. */
interface Noisy {
  decoder?: { lengthDecoder?: (bytes: Bytes) => number }
  encrypt?(bytes: Uint8Array | Uint8ArrayList): Uint8ArrayList
}

/** The library passes a private key on as bytes. These are only its name, by which Node's key is found. */
const kept = new WeakMap<object, KeyObject>()

const handshake: typeof defaultCrypto = {
  ...defaultCrypto,
  getHKDF: derive,
  generateX25519KeyPair() {
    const { publicKey, privateKey } = makeKey()
    const name = new Uint8Array(KEY_BYTES)
    kept.set(name, privateKey)
    return { publicKey, privateKey: name }
  },
  generateX25519SharedKey(name, theirs) {
    const privateKey = kept.get(name)
    if (privateKey === undefined) throw new RangeError('a key that was not made here')
    return agree(privateKey, theirs.subarray())
  }
}

/**
 * The same key. In each handshake it signs the same bytes, and an Ed25519 signature of the same bytes is the
 * same, so the last one is remembered.
 */
export function signingOnce(key: Ed25519PrivateKey): Ed25519PrivateKey {
  let last: { bytes: Uint8Array; signature: ReturnType<Ed25519PrivateKey['sign']> } | undefined
  return {
    ...{ type: key.type, raw: key.raw, publicKey: key.publicKey, equals: (other) => key.equals(other) },
    sign(data) {
      const bytes = data.subarray()
      if (last !== undefined && Buffer.compare(last.bytes, bytes) === 0) return last.signature
      last = { bytes: bytes.slice(), signature: key.sign(bytes) }
      return last.signature
    }
  }
}

export function frugalNoise(): (components: Parameters<ReturnType<typeof noise>>[0]) => ConnectionEncrypter {
  const make = noise({ crypto: handshake })
  return (components) => {
    const encrypter: ConnectionEncrypter = make(components)
    const { secureInbound, secureOutbound } = encrypter
    encrypter.secureInbound = async (...args) => spared(await secureInbound.apply(encrypter, args))
    encrypter.secureOutbound = async (...args) => spared(await secureOutbound.apply(encrypter, args))
    return encrypter
  }
}

function spared<E>(secured: SecuredConnection<E>): SecuredConnection<E> {
  const noisy = secured.connection as Noisy
  const { decoder, encrypt } = noisy
  if (decoder?.lengthDecoder !== undefined) decoder.lengthDecoder = lengthIn
  if (encrypt !== undefined)
    noisy.encrypt = (bytes) => new Uint8ArrayList(encrypt.call(noisy, bytes).subarray())
  return secured
}

function lengthIn(bytes: Bytes): number {
  if (bytes.length < LENGTH_BYTES) throw SHORT
  if ('getUint16' in bytes) return bytes.getUint16(0)
  return ((bytes[0] as number) << 8) | (bytes[1] as number)
}
