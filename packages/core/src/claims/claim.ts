/**
 * Claims: references that protect blocks from garbage collection. Each pair of block and claimant is a
 * last-writer-wins register: the highest sequence wins, whether it is live or ended (a tombstone). Each
 * slot's part of a change is replicated with the slot's blocks, so no node has to walk a DAG to learn whether
 * a block is needed. Outside a private network, the owner signs one Merkle root over the whole change.
 * The encoding is frozen: version 1 stays readable for ever, and a new version gets a new first byte.
 */

import { type BlockKey, type PeerId, slotOf } from '../base/block.ts'
import { concat, toHex, toUtf8 } from '../base/bytes.ts'
import { bool, type Decoded, decode, encode, hex, struct, varint } from '../base/codec.ts'
import type { Crypto } from '../base/crypto.ts'
import { CairnError } from '../base/errors.ts'
import { evictOldest } from '../base/lru.ts'
import { type KnownNodes, merklePath, merkleRoot, merkleTree, verifyPacked } from '../base/merkle.ts'
import {
  CLAIMANT_KINDS,
  type ClaimantKind,
  header,
  leaf,
  own,
  PART_KEYS_MAX,
  readPart,
  signature,
  startsWith,
  VERSION
} from './part-format.ts'

export {
  CLAIMANT_ID_BYTES,
  CLAIMANT_KINDS,
  type ClaimantKind,
  NETWORK_ID_BYTES,
  PART_KEYS_MAX
} from './part-format.ts'

/** The maximum replication factor. More replicas would add no practical protection. */
export const REPLICAS_MAX = 32
/** Maximum size of an encoded part: 32 keys of 66 bytes, 20 path steps of 32, header and signature. */
export const PART_BYTES_MAX = 4_096

/** An owner's statement about a set of blocks. */
export interface Change {
  network: string
  owner: PeerId
  kind: ClaimantKind
  id: string
  sequence: number
  live: boolean
  replicas: number
  lifetimeMs: number
}

type Header = Decoded<typeof header>

/** A stored claim: the fields that decisions need, and its encoding, a signed part or `unsigned.ts`. */
export interface HeldClaim {
  /** The kind, and a hash of owner and id: 33 bytes as hex. A claimant's newest claim replaces the others. */
  claimant: string
  sequence: number
  live: boolean
  replicas: number
  proof: Uint8Array
}

/** The part of a claim that members compare: everything except the proof. */
export type Register = Pick<HeldClaim, 'claimant' | 'sequence' | 'live'>

/** Length of a claimant as `claimantOf` gives it. */
export const CLAIMANT_BYTES = 33
export const registerCodec = struct({ claimant: hex(CLAIMANT_BYTES), sequence: varint, live: bool })

const DOMAIN = toUtf8('cairn-claim/1\0')

/** Signs a change over `keys` and returns the part of each key. Keys may come in any order, once each. */
export function signChange(
  change: Change,
  keys: readonly BlockKey[],
  crypto: Pick<Crypto, 'sha256' | 'sign'>
): Map<BlockKey, HeldClaim> {
  const leaves = partition(keys)
  const encoded = leaves.map((value) => encode(leaf, value))
  const tree = merkleTree(encoded, crypto.sha256)
  const head = { version: VERSION, ...change, parts: leaves.length, root: merkleRoot(tree) }
  const signed = encode(header, head)
  const shared = concat([signed, crypto.sign(concat([DOMAIN, signed]))])
  const register = registerOf(head, crypto.sha256)
  const claims = new Map<BlockKey, HeldClaim>()
  leaves.forEach((value, index) => {
    const proof = encode(own, { index, path: merklePath(tree, index), leaf: value }, shared)
    const claim = withProof(register, proof)
    for (const key of value.keys) claims.set(key, claim)
  })
  return claims
}

function partition(keys: readonly BlockKey[]): { slot: number; keys: BlockKey[] }[] {
  const sorted = [...keys].sort((a, b) => slotOf(a) - slotOf(b) || (a < b ? -1 : a > b ? 1 : 0))
  const leaves: { slot: number; keys: BlockKey[] }[] = []
  for (const key of sorted) {
    const last = leaves[leaves.length - 1]
    if (last?.slot === slotOf(key) && last.keys.length < PART_KEYS_MAX) last.keys.push(key)
    else leaves.push({ slot: slotOf(key), keys: [key] })
  }
  return leaves
}

/** Copies the fields explicitly: this runs once per block, and spreading is slower. */
function withProof(
  { claimant, sequence, live, replicas }: Omit<HeldClaim, 'proof'>,
  proof: Uint8Array
): HeldClaim {
  return { claimant, sequence, live, replicas, proof }
}

/** The fields of a claim that come from its header. */
function registerOf(head: Header, sha256: Crypto['sha256']): Omit<HeldClaim, 'proof'> {
  const { sequence, live, replicas } = head
  return { claimant: claimantOf(head, sha256), sequence, live, replicas }
}

/** The claimant of a ref, upload or mirror, which all of its claims share. */
export function claimantOf(claim: Pick<Change, 'kind' | 'owner' | 'id'>, sha256: Crypto['sha256']): string {
  const kind = CLAIMANT_KINDS.indexOf(claim.kind)
  const name = sha256(toUtf8(`${claim.owner} ${claim.id}`))
  return toHex(Uint8Array.of(kind, ...name))
}

/**
 * Reads and checks a part that came from a peer or from disk: its form, network, path and signature.
 * `trusted` may remember verified headers, so that the parts of one change cost one signature check.
 *
 * @throws CairnError BAD_MESSAGE when it is malformed or not signed by its owner, WRONG_NETWORK.
 */
export function readClaim(
  proof: Uint8Array,
  expect: { network: string; key: BlockKey },
  crypto: Pick<Crypto, 'sha256' | 'verify'>,
  trusted?: TrustedHeaders
): HeldClaim {
  const recent = trusted?.recent(proof)
  const signed = recent ?? readSigned(proof, expect.network, crypto, trusted)
  const { head, bytes } = signed
  if (head.network !== expect.network) refuseNetwork(head.network, expect.network)
  const { index, path, leaf: claimedLeaf } = readPart(proof.subarray(bytes.length))
  const mine = decode(leaf, claimedLeaf)
  if (!mine.keys.includes(expect.key) || mine.keys.some((key) => slotOf(key) !== mine.slot)) {
    refuse('it is for another block')
  }
  const part = { leaf: claimedLeaf, index, count: head.parts, path, root: head.root }
  // Nodes are cached from a change's second part on: in a repair, each part belongs to another change.
  if (!verifyPacked(part, crypto.sha256, recent?.nodes))
    refuse('its Merkle path does not lead to the signed root')
  return withProof(signed.register, proof)
}

/** The owner of an already verified claim. */
export function ownerOfClaim(proof: Uint8Array): PeerId {
  return changeOfClaim(proof).owner
}

/** The change that an already verified claim is part of. */
export function changeOfClaim(proof: Uint8Array): Change {
  return header.read({ bytes: proof, offset: 0 })
}

/** A verified header, with the bytes that every part of the change starts with. */
export interface SignedHeader {
  bytes: Uint8Array
  head: Header
  register: Omit<HeldClaim, 'proof'>
  /** The verified nodes of the change's tree. More are added as parts are read. */
  nodes: KnownNodes
}

function readSigned(
  proof: Uint8Array,
  network: string,
  crypto: Pick<Crypto, 'sha256' | 'verify'>,
  trusted: TrustedHeaders | undefined
): SignedHeader {
  const from = { bytes: proof, offset: 0 }
  const head = header.read(from)
  const length = from.offset
  const signed = signature.read(from)
  if (head.version !== VERSION) refuse(`unsupported version ${head.version}`)
  if (head.network !== network) refuseNetwork(head.network, network)
  if (head.kind === 'mirror') refuse('mirror claims are not replicated')
  if (head.replicas < 1 || head.replicas > REPLICAS_MAX) refuse(`N = ${head.replicas}`)
  const bytes = proof.slice(0, from.offset)
  const seen = trusted && toHex(crypto.sha256(bytes))
  if (seen === undefined || !trusted?.has(seen)) {
    const claimedLeaf = concat([DOMAIN, bytes.subarray(0, length)])
    if (!crypto.verify(head.owner, claimedLeaf, signed)) refuse('invalid owner signature')
    if (seen !== undefined) trusted?.add(seen)
  }
  const verified = { bytes, head, register: registerOf(head, crypto.sha256), nodes: new Map() }
  trusted?.keep(verified)
  return verified
}

function refuseNetwork(theirs: string, ours: string): never {
  throw new CairnError('WRONG_NETWORK', `a claim of network ${theirs} in network ${ours}`)
}

function refuse(what: string): never {
  throw new CairnError('BAD_MESSAGE', `refused claim: ${what}`)
}

/** Cache of verified headers, keyed by the hash of header and signature. The oldest are evicted first. */
export interface TrustedHeaders {
  has(hash: string): boolean
  add(hash: string): void
  /** The header of this part, if it belongs to a recently read change. */
  recent(proof: Uint8Array): SignedHeader | undefined
  keep(signed: SignedHeader): void
}

/** Cached Merkle trees, and pages of 16 nodes per tree: 6 MB in total. */
const RECENT_MAX = 8
const PAGES_KNOWN_MAX = 1_024

export function trustedHeaders(max: number): TrustedHeaders {
  const hashes = new Set<string>()
  /** Most recently used first. */
  const recent: SignedHeader[] = []
  return {
    has: (hash) => hashes.has(hash),
    add(hash) {
      hashes.add(hash)
      evictOldest(hashes, max)
    },
    recent(proof) {
      const at = recent.findIndex(({ bytes }) => startsWith(proof, bytes))
      const signed = at < 0 ? undefined : recent[at]
      if (signed === undefined) return undefined
      if (at > 0) recent.unshift(...recent.splice(at, 1))
      if (signed.nodes.size > PAGES_KNOWN_MAX) signed.nodes.clear()
      return signed
    },
    keep(signed) {
      recent.unshift(signed)
      if (recent.length > RECENT_MAX) recent.pop()
    }
  }
}

/**
 * Whether a claim replaces another of the same claimant: the higher sequence wins, at a tie the tombstone.
 * Of two live claims the higher replication factor wins, because either update may be the one that commits.
 * A register on the wire has none, and ties.
 */
export function outranks(
  next: Pick<HeldClaim, 'sequence' | 'live'> & { replicas?: number },
  known: Pick<HeldClaim, 'sequence' | 'live'> & { replicas?: number }
): boolean {
  if (next.sequence !== known.sequence) return next.sequence > known.sequence
  return known.live && (!next.live || (next.replicas ?? 0) > (known.replicas ?? Number.POSITIVE_INFINITY))
}

export function isRefClaim({ claimant }: Pick<HeldClaim, 'claimant'>): boolean {
  return claimant.startsWith(REF_KIND)
}

/** The first byte of the claimant of every ref, and of every mirror. */
const REF_KIND = toHex(Uint8Array.of(CLAIMANT_KINDS.indexOf('ref')))
const MIRROR_KIND = toHex(Uint8Array.of(CLAIMANT_KINDS.indexOf('mirror')))

/**
 * Whether a claim is a mirror's. It protects the block only on the member that made it, is never replicated,
 * and counts neither for a promise nor towards N.
 */
export function isMirrorClaim({ claimant }: Pick<HeldClaim, 'claimant'>): boolean {
  return claimant.length === 2 * CLAIMANT_BYTES && claimant.startsWith(MIRROR_KIND)
}

/** The claims that holders share: all except those of mirrors. */
export function sharedClaims<C extends Pick<HeldClaim, 'claimant'>>(claims: readonly C[]): readonly C[] {
  return claims.some(isMirrorClaim) ? claims.filter((claim) => !isMirrorClaim(claim)) : claims
}

/** Whether a local mirror protects the block. */
export function isMirrored(claims: readonly Pick<HeldClaim, 'claimant' | 'live'>[]): boolean {
  return claims.some((claim) => claim.live && isMirrorClaim(claim))
}

/** Whether only mirrors claim the block here. Such a copy never counts as a holder's replica. */
export function isMirrorsOnly(claims: readonly Pick<HeldClaim, 'claimant'>[]): boolean {
  return claims.length > 0 && claims.every(isMirrorClaim)
}

/** Merges `incoming` into a block's claims. The result has one claim per claimant, sorted by claimant. */
export function mergeClaims<C extends Register = HeldClaim>(
  known: readonly C[],
  incoming: readonly C[]
): C[] {
  const byClaimant = new Map(known.map((claim) => [claim.claimant, claim]))
  for (const claim of incoming) {
    const before = byClaimant.get(claim.claimant)
    if (before === undefined || outranks(claim, before)) byClaimant.set(claim.claimant, claim)
  }
  return [...byClaimant.values()].sort((a, b) => (a.claimant < b.claimant ? -1 : 1))
}

/** A block's replication factor: the highest among its live claims, else among its tombstones, else 1. */
export function replicasOf(claims: readonly Pick<HeldClaim, 'replicas' | 'live'>[]): number {
  let live = 0
  let tombstones = 0
  for (const claim of claims) {
    if (claim.live) live = Math.max(live, claim.replicas)
    else tombstones = Math.max(tombstones, claim.replicas)
  }
  return live || tombstones || 1
}

/** Whether a block is unclaimed: it has claims, and all have ended. A block without claims does not count. */
export function isUnclaimed(claims: readonly Pick<HeldClaim, 'live'>[]): boolean {
  return claims.length > 0 && claims.every(({ live }) => !live)
}

/**
 * The claims that anti-entropy compares: the live ones, or all if none is live. Tombstones next to a live
 * claim are ignored, so a member that dropped them stays in sync with one that has not.
 */
export function comparedClaims<C extends Pick<HeldClaim, 'live'>>(claims: readonly C[]): readonly C[] {
  if (claims.every(({ live }) => live)) return claims
  const live = claims.filter((claim) => claim.live)
  return live.length > 0 ? live : claims
}

/** Whether `held` has every claim in `requested`, or a later one of the same claimant. */
export function covers(held: readonly Register[], requested: readonly Register[]): boolean {
  const known = new Map(held.map((claim) => [claim.claimant, claim]))
  return requested.every((claim) => {
    const own = known.get(claim.claimant)
    return own !== undefined && !outranks(claim, own)
  })
}

/** Whether a replica's claims are unchanged. The store checks this before it deletes the replica. */
export function isUnchanged(now: readonly Register[], then: readonly Register[]): boolean {
  if (now === then) return true
  if (now.length !== then.length) return false
  return now.every((claim, i) => isSame(claim, then[i])) || (covers(then, now) && covers(now, then))
}

function isSame({ claimant, sequence, live }: Register, other: Register | undefined): boolean {
  return other?.claimant === claimant && other.sequence === sequence && other.live === live
}
