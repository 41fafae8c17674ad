/** The encoding of a claim's part: the signed header of its change, a Merkle path and a leaf. */
import { blockKeyCodec, type PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import {
  bool,
  type Codec,
  fixed,
  hex,
  list,
  oneOf,
  struct,
  takePacked,
  text,
  u8,
  u16,
  varint
} from '../base/codec.ts'
import { SHA256_BYTES, SIGNATURE_BYTES } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { PATH_STEPS_MAX } from '../base/merkle.ts'

/** Keys of one slot in one part; a slot with more gets several parts. */
export const PART_KEYS_MAX = 32

export const VERSION = 1
/** Length of a network id and of an upload's or ref's id, bytes. */
export const NETWORK_ID_BYTES = 16
export const CLAIMANT_ID_BYTES = 32

export const CLAIMANT_KINDS = ['ref', 'upload', 'mirror'] as const
export type ClaimantKind = (typeof CLAIMANT_KINDS)[number]

const peerId = text(64) as Codec<string> as Codec<PeerId>

export const header = struct({
  version: u8,
  network: hex(NETWORK_ID_BYTES),
  /** The peer whose key signs the claim. Only it can raise the sequence. */
  owner: peerId,
  kind: oneOf(CLAIMANT_KINDS),
  /** The id of the ref, upload or mirror, which is unique among those of its owner. */
  id: hex(CLAIMANT_ID_BYTES),
  sequence: varint,
  live: bool,
  replicas: u8,
  /** The claim's lifetime from its arrival at a holder, ms, by that holder's clock. 0 means no expiry. */
  lifetimeMs: varint,
  parts: varint,
  root: fixed(SHA256_BYTES)
})

export const signature = fixed(SIGNATURE_BYTES)
const path = list(fixed(SHA256_BYTES), PATH_STEPS_MAX)
export const leaf = struct({ slot: u16, keys: list(blockKeyCodec, PART_KEYS_MAX) })

/** A part begins with the header and its signature, which are the same in all parts of a change. */
export const own = struct({ index: varint, path, leaf })

/** The rest of a part after its header, as views. The encoding is canonical, so `leaf` can be hashed. */
export interface PartLayout {
  readonly index: number
  readonly path: Uint8Array
  readonly leaf: Uint8Array
}

export function readPart(bytes: Uint8Array): PartLayout {
  const from = { bytes, offset: 0 }
  const [index, steps] = [varint.read(from), takePacked(from, SHA256_BYTES, PATH_STEPS_MAX)]
  return { index, path: steps, leaf: bytes.subarray(from.offset) }
}

/** Groups unverified parts by their signed header. Whatever is not a part of this version is left out. */
export function partsByChange(proofs: readonly Uint8Array[]): { count: number; parts: PartLayout[] }[] {
  const changes = new Map<string, { signed: Uint8Array; count: number; parts: PartLayout[] }>()
  const changeOf = (proof: Uint8Array) => {
    const from = { bytes: proof, offset: 0 }
    const { parts: count } = header.read(from)
    signature.read(from)
    const signed = proof.subarray(0, from.offset)
    const name = toHex(signed)
    const change = changes.get(name) ?? { signed, count, parts: [] }
    changes.set(name, change)
    return change
  }
  let latest: ReturnType<typeof changeOf> | undefined
  for (const proof of proofs) {
    if (proof[0] !== VERSION) continue
    try {
      if (latest === undefined || !startsWith(proof, latest.signed)) latest = changeOf(proof)
      latest.parts.push(readPart(proof.subarray(latest.signed.length)))
    } catch (error) {
      if (!CairnError.is(error)) throw error // `readClaim` refuses such a part
    }
  }
  return [...changes.values()]
}

export function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  if (bytes.length < start.length) return false
  // compare from the end, where signatures differ soonest
  for (let i = start.length - 1; i >= 0; i--) if (bytes[i] !== start[i]) return false
  return true
}
