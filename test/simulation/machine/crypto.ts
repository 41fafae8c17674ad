/** `node:crypto` and Web Crypto with seeded randomness, and without the thread pool. */
import crypto, { type KeyObject } from 'node:crypto'
import type { Random } from './random.ts'
import { sign, verify } from './signatures.ts'

/** DER prefixes of the keys' 32 bytes (RFC 8410). */
const PRIVATE_PREFIXES = {
  ed25519: Buffer.from('302e020100300506032b657004220420', 'hex'),
  x25519: Buffer.from('302e020100300506032b656e04220420', 'hex')
}
const ED25519_PUBLIC_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')

/** The functions that are deterministic and synchronous. */
const PURE = `createCipheriv createDecipheriv createHash createHmac createPrivateKey createPublicKey
  createSecretKey diffieHellman getCiphers getHashes hash hkdfSync KeyObject pbkdf2Sync scryptSync
  timingSafeEqual`.split(/\s+/)

type Encodings = Record<'privateKeyEncoding' | 'publicKeyEncoding', crypto.JwkKeyExportOptions>

function privateKeyOf(der: Uint8Array): KeyObject {
  return crypto.createPrivateKey({ key: Buffer.from(der), format: 'der', type: 'pkcs8' })
}

/** Only Ed25519, with which the client signs names. */
const subtle = {
  async importKey(format: 'pkcs8' | 'raw', bytes: Uint8Array): Promise<KeyObject> {
    if (format === 'pkcs8') return privateKeyOf(bytes)
    const key = Buffer.concat([ED25519_PUBLIC_PREFIX, bytes])
    return crypto.createPublicKey({ key, format: 'der', type: 'spki' })
  },
  exportKey: async (format: 'jwk', key: KeyObject) => key.export({ format }),
  sign: async (_: string, key: KeyObject, bytes: Uint8Array) => sign(null, bytes, key),
  verify: async (_: string, key: KeyObject, signature: Uint8Array, bytes: Uint8Array) =>
    verify(null, bytes, key, signature)
}

export function cryptoOf(random: Pick<Random, 'below' | 'bytes'>) {
  const fill = <T extends ArrayBufferView>(view: T, offset = 0, length = view.byteLength - offset): T => {
    new Uint8Array(view.buffer, view.byteOffset + offset, length).set(random.bytes(length))
    return view
  }
  const randomUUID = (): string =>
    random
      .bytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4}).(...).(...)/, '$1-$2-4$3-8$4-')
  const webcrypto = { getRandomValues: fill, randomUUID, subtle }
  return {
    ...Object.fromEntries(PURE.map((name) => [name, Reflect.get(crypto, name)])),
    ...webcrypto,
    webcrypto,
    sign,
    verify,
    randomBytes: random.bytes,
    randomFillSync: fill,
    randomInt: (a: number, b?: number) => (b === undefined ? random.below(a) : a + random.below(b - a)),
    generateKeyPairSync(type: keyof typeof PRIVATE_PREFIXES, encodings?: Encodings) {
      const privateKey = privateKeyOf(Buffer.concat([PRIVATE_PREFIXES[type], random.bytes(32)]))
      const publicKey = crypto.createPublicKey(privateKey)
      if (encodings === undefined) return { privateKey, publicKey }
      return {
        privateKey: privateKey.export(encodings.privateKeyEncoding),
        publicKey: publicKey.export(encodings.publicKeyEncoding)
      }
    }
  }
}
