/**
 * Claims of version 2, which have no signature. In a private network every member has the key of the claims'
 * owner, and only members can connect, so a signature proves nothing. The encoding names the claimant by kind
 * and id rather than by their hash, so that any member can read which name or upload has made the claim.
 */
import type { PeerId } from '../base/block.ts'
import { bool, decode, encode, hex, oneOf, struct, u8, varint } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import {
  type Change,
  CLAIMANT_ID_BYTES,
  CLAIMANT_KINDS,
  changeOfClaim,
  claimantOf,
  type HeldClaim,
  REPLICAS_MAX
} from './claim.ts'

const VERSION = 2
/** The only code so far: every replica is a full copy. */
const FULL_COPIES = 0
/** With a sequence of one byte, and of eight. */
const BYTES_MIN = CLAIMANT_ID_BYTES + 6
const BYTES_MAX = BYTES_MIN + 7

const unsigned = struct({
  version: u8,
  kind: oneOf(CLAIMANT_KINDS),
  id: hex(CLAIMANT_ID_BYTES),
  sequence: varint,
  live: bool,
  replicas: u8,
  /** Reserved for erasure coding. */
  code: u8
})

export function isUnsigned(proof: Uint8Array): boolean {
  return proof[0] === VERSION && proof.length >= BYTES_MIN && proof.length <= BYTES_MAX
}

/** The claim that a change makes on each of its blocks. Its owner must be the network's shared key. */
export function unsignedClaim(change: Change, sha256: Crypto['sha256']): HeldClaim {
  const { sequence, live, replicas } = change
  return { claimant: claimantOf(change, sha256), sequence, live, replicas, proof: encodeUnsigned(change) }
}

function encodeUnsigned({ kind, id, sequence, live, replicas }: Change): Uint8Array {
  return encode(unsigned, { version: VERSION, kind, id, sequence, live, replicas, code: FULL_COPIES })
}

/**
 * The change that an unsigned claim stands for.
 * @param owner the network's shared key; undefined in a network without one, which accepts no such claim
 * @throws CairnError BAD_MESSAGE
 */
export function readUnsigned(proof: Uint8Array, network: string, owner: PeerId | undefined): Change {
  if (owner === undefined) refuse('it is not signed')
  const { kind, id, sequence, live, replicas, code } = decode(unsigned, proof)
  if (kind === 'mirror') refuse('mirror claims are not replicated')
  if (replicas < 1 || replicas > REPLICAS_MAX) refuse(`N = ${replicas}`)
  if (code !== FULL_COPIES) refuse(`unsupported code ${code}`)
  return { network, owner, kind, id, sequence, live, replicas, lifetimeMs: 0 }
}

function refuse(what: string): never {
  throw new CairnError('BAD_MESSAGE', `refused claim: ${what}`)
}

/** The unsigned form of a verified claim. Undefined if it has that form, or if it needs its signature. */
export function withoutSignature(proof: Uint8Array, owner: PeerId): Uint8Array | undefined {
  if (proof.length <= BYTES_MAX) return undefined
  try {
    const change = changeOfClaim(proof)
    return change.owner === owner && change.kind !== 'mirror' ? encodeUnsigned(change) : undefined
  } catch (error) {
    if (CairnError.is(error)) return undefined // a store does not interpret what it cannot parse
    throw error
  }
}
