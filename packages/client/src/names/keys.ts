/**
 * Keys that sign refs, kept by the application: Ed25519 (RFC 8032) by Web Crypto, or in JavaScript on pages
 * served over plain HTTP, which have no `crypto.subtle`. A key's id is the libp2p peer id of its public
 * half; the secret half never goes to a node.
 */
import { CairnError, createLru, equalBytes, type PeerId } from '@cairn/core'
import { base58btc } from 'multiformats/bases/base58'

/** Signs refs for one owner. */
export interface RefKey {
  readonly id: PeerId
  sign(bytes: Uint8Array): Promise<Uint8Array>
  /**
   * Persists the highest record seen of each name, so that a node cannot roll one back for the owner's next
   * client.
   */
  readonly memory?: RefMemory
}

/** Storage for the highest record seen of each name, per network. */
export interface RefMemory {
  recall(name: NetworkName): Promise<RefRank | undefined>
  note(name: NetworkName, rank: RefRank): Promise<void>
}

/** A name, with its owner and the id of its network. */
export interface NetworkName {
  network: string
  owner: PeerId
  name: string
}

/** The position of a record in its name's history. The epoch counts before the sequence. */
export interface RefRank {
  epoch: number
  sequence: number
}

const SEED_BYTES = 32
const PUBLIC_BYTES = 32
const SIGNATURE_BYTES = 64
/** Prefix of a seed in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Uint8Array.from([48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32])
/** Prefix of a public key in a peer id: an identity multihash of an Ed25519 protobuf. */
const ID_PREFIX = Uint8Array.from([0, 36, 8, 1, 18, 32])
/** Prefix of the key pair in libp2p's protobuf of a secret key. */
const SECRET_PREFIX = Uint8Array.from([8, 1, 18, 64])

/** 32 random bytes: a seed for `refKey`, or one of the client's `secrets`. */
export function newSeed(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(SEED_BYTES))
}

/** Derives the key from a 32-byte seed. @throws RangeError */
export async function refKey(seed: Uint8Array): Promise<RefKey> {
  if (seed.length !== SEED_BYTES) throw new RangeError(`a seed has ${SEED_BYTES} bytes, not ${seed.length}`)
  const { sign, publicKey } = await keyPair(seed)
  return { id: peerIdOf(publicKey), sign }
}

/** Loaded only where Web Crypto is missing. */
const fallback = async () => (await import('./ed25519-fallback.ts')).loadEd25519()

async function keyPair(seed: Uint8Array): Promise<{ sign: RefKey['sign']; publicKey: Uint8Array }> {
  if (crypto.subtle === undefined) {
    const ed25519 = await fallback()
    const secret = Uint8Array.from(seed)
    return { sign: async (bytes) => ed25519.sign(bytes, secret), publicKey: ed25519.getPublicKey(secret) }
  }
  const der = new Uint8Array([...PKCS8_PREFIX, ...seed])
  const secret = await crypto.subtle.importKey('pkcs8', der, 'Ed25519', true, ['sign'])
  const { x = '' } = await crypto.subtle.exportKey('jwk', secret)
  return {
    sign: async (bytes) => new Uint8Array(await crypto.subtle.sign('Ed25519', secret, bytes as BufferSource)),
    publicKey: Uint8Array.fromBase64(x, { alphabet: 'base64url' })
  }
}

function peerIdOf(publicKey: Uint8Array): PeerId {
  return base58btc.baseEncode(new Uint8Array([...ID_PREFIX, ...publicKey])) as PeerId
}

/** Encodes the key in libp2p's format, which any libp2p tool reads. */
export async function exportKey(seed: Uint8Array): Promise<Uint8Array> {
  const { publicKey } = await keyPair(seed)
  return new Uint8Array([...SECRET_PREFIX, ...seed, ...publicKey])
}

/** Extracts the seed from a key in libp2p's format. @throws CairnError BAD_CONFIG */
export async function importKey(bytes: Uint8Array): Promise<Uint8Array> {
  const seed = bytes.slice(SECRET_PREFIX.length, SECRET_PREFIX.length + SEED_BYTES)
  const isValid = seed.length === SEED_BYTES && equalBytes(await exportKey(seed), bytes)
  if (isValid) return seed
  throw new CairnError('BAD_CONFIG', 'not an Ed25519 key as libp2p writes one', {
    hint: 'cairn key export NAME writes one'
  })
}

/** Cached public keys. A thousand names have few owners and voters. */
const IMPORTED_MAX = 256
const imported = createLru<PeerId, Promise<CryptoKey | undefined>>({ max: IMPORTED_MAX })

/** Verifies the signature of an owner or a voter. */
export async function verifies(peer: PeerId, bytes: Uint8Array, signature: Uint8Array): Promise<boolean> {
  if (crypto.subtle === undefined) {
    const publicKey = publicOf(peer)
    if (publicKey === undefined || signature.length !== SIGNATURE_BYTES) return false
    return (await fallback()).verify(signature, bytes, publicKey, { zip215: false })
  }
  const key = imported.get(peer) ?? importKeyOf(peer)
  imported.set(peer, key)
  const known = await key
  if (known === undefined) return false
  return crypto.subtle.verify('Ed25519', known, signature as BufferSource, bytes as BufferSource)
}

async function importKeyOf(peer: PeerId): Promise<CryptoKey | undefined> {
  const publicKey = publicOf(peer)
  if (publicKey === undefined) return undefined
  return crypto.subtle.importKey('raw', publicKey as BufferSource, 'Ed25519', false, ['verify'])
}

function publicOf(peer: string): Uint8Array | undefined {
  try {
    const bytes = base58btc.baseDecode(peer)
    const isValid = bytes.length === ID_PREFIX.length + PUBLIC_BYTES
    return isValid && equalBytes(bytes.subarray(0, ID_PREFIX.length), ID_PREFIX)
      ? bytes.subarray(ID_PREFIX.length)
      : undefined
  } catch {
    return undefined // not a valid peer id, so no signature verifies
  }
}
