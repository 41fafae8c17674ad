/**
 * Node identity: an Ed25519 key in `identity.key` (libp2p's protobuf format), with synchronous signatures
 * (RFC 8032) for the core. Other key types are rejected, because verifying a huge RSA key is a denial of
 * service (CVE-2023-39533).
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import { digest } from '@cairn/blocks'
import { CairnError, type Crypto, createLru, type PeerId } from '@cairn/core'
import {
  generateKeyPair,
  privateKeyFromProtobuf,
  privateKeyFromRaw,
  privateKeyToProtobuf
} from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { makePrivate, readIfExists, writeAtomically } from '../base/files.ts'

/** The DER prefixes before the 32 bytes of a seed and of a public key (RFC 8410). */
const SEED_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')
const PUBLIC_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')
const SEED_BYTES = 32
/** Cache size for parsed public keys, enough for 10,000 nodes. Parsing costs as much as a verification. */
const PARSED_KEYS_MAX = 10_000
/** Cache size for verified signatures, at about 100 bytes each. */
const VERIFIED_SIGNATURES_MAX = 20_000

/** Shared by all nodes in the process, since they verify the same gossip. */
const parsed = createLru<PeerId, KeyObject>({ max: PARSED_KEYS_MAX })
const verified = createLru<string, true>({ max: VERIFIED_SIGNATURES_MAX })

export interface Identity {
  readonly id: PeerId
  readonly privateKey: Ed25519PrivateKey
  /** The key was generated in this run, so it owns no data yet. */
  readonly isNew?: true
}

/** Reads the node's key, or creates it if it is missing. @throws CairnError BAD_CONFIG */
export async function openIdentity(path: string): Promise<Identity> {
  const stored = await readIdentity(path)
  if (stored !== undefined) {
    await makePrivate(path)
    return stored
  }
  const privateKey = await generateKeyPair('Ed25519')
  await writeAtomically(path, privateKeyToProtobuf(privateKey))
  return { ...identityOf(privateKey), isNew: true }
}

/** The identity in a file, or undefined when there is none. @throws CairnError BAD_CONFIG */
export async function readIdentity(path: string): Promise<Identity | undefined> {
  const bytes = await readIfExists(path)
  if (bytes === undefined) return undefined
  const hint = 'restore the file from a backup; without it this node loses its identity'
  try {
    const key = privateKeyFromProtobuf(bytes)
    if (key.type === 'Ed25519') return identityOf(key)
  } catch (cause) {
    throw new CairnError('BAD_CONFIG', `${path} does not contain a key`, { cause, hint })
  }
  throw new CairnError('BAD_CONFIG', `${path} contains a key that is not Ed25519`, { hint })
}

/** Derives the public key with `node:crypto`; libp2p's JavaScript implementation takes 70 ms. */
export function identityFromSeed(seed: Uint8Array): Identity {
  const publicKey = createPublicKey(keyOfSeed(seed)).export({ format: 'der', type: 'spki' })
  const raw = Buffer.concat([seed, publicKey.subarray(PUBLIC_PREFIX.length)])
  return identityOf(privateKeyFromRaw(raw) as Ed25519PrivateKey)
}

function keyOfSeed(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([SEED_PREFIX, seed]), format: 'der', type: 'pkcs8' })
}

function identityOf(privateKey: Ed25519PrivateKey): Identity {
  return { id: peerIdFromPrivateKey(privateKey).toString() as PeerId, privateKey }
}

/** The core's `Crypto` implementation, signing with this node's key. */
export function cryptoOf(identity: Identity): Crypto {
  const own = keyOfSeed(identity.privateKey.raw.subarray(0, SEED_BYTES))
  return { ...verifier(), sign: (bytes) => sign(null, bytes, own) }
}

/** The verifying part of `Crypto`, which needs no private key. */
export function verifier(): Pick<Crypto, 'sha256' | 'verify'> {
  return {
    sha256: (bytes) => digest('sha2-256', bytes),
    verify(peer, bytes, signature) {
      const hash = createHash('sha256')
        .update(`${peer}\n${signature.length}\n`)
        .update(signature)
        .update(bytes)
      const cacheKey = hash.digest('base64')
      if (verified.get(cacheKey)) return true
      const key = parsed.get(peer) ?? publicKeyOf(peer)
      if (key === undefined) return false
      parsed.set(peer, key)
      if (!verify(null, bytes, key, signature)) return false
      verified.set(cacheKey, true)
      return true
    }
  }
}

function publicKeyOf(peer: PeerId): KeyObject | undefined {
  const raw = ed25519Raw(peer)
  if (raw === undefined) return undefined
  return createPublicKey({ key: Buffer.concat([PUBLIC_PREFIX, raw]), format: 'der', type: 'spki' })
}

function ed25519Raw(peer: string): Uint8Array | undefined {
  try {
    const id = peerIdFromString(peer)
    return id.type === 'Ed25519' ? id.publicKey.raw : undefined
  } catch {
    return undefined // not a peer id, so no signature is valid for it
  }
}

export function isPeerId(text: string): text is PeerId {
  return ed25519Raw(text) !== undefined
}
