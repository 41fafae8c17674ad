/**
 * Store operations and their effects on a block's index row. An effect is planned against the current row
 * before anything is written; the group layout fills in the positions later.
 */
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  isMirrorClaim,
  isMirrored,
  isUnchanged,
  isUnclaimed,
  type Register,
  sharedClaims
} from '@cairn/core'
import { type Row, type RowBlock, type RowClaim, without } from '../catalog/row.ts'
import { mergeClaims, newClaims, replaceClaims } from '../contract/claims.ts'
import type { Entry, KnownCopy, StoredBytes } from '../contract/store.ts'
import { isBefore, type Position } from '../segments/record.ts'
import { isSmallUnverified } from '../segments/verify.ts'

export interface PutOp extends Pick<Entry, 'uncompressedSize' | 'onEarlierClaims'> {
  type: 'put'
  key: BlockKey
  bytes?: Uint8Array
  claims: readonly HeldClaim[]
  /** When the tombstones among the claims were first seen, in seconds since 1970. */
  tombstonedAtS?: number
  /** The bytes have not been verified against the key yet; the writer does that. */
  unverified?: true
  /** If the block is not held, its claims are skipped and its key is added here. */
  absent?: Set<BlockKey> | undefined
}

/**
 * Builds the put operation for an entry.
 * @param tombstonedAtS when its tombstones were first seen
 */
export function putOp(entry: Entry, tombstonedAtS: number, absent?: Set<BlockKey>): Op {
  const { key, bytes, uncompressedSize, claims, onEarlierClaims } = entry
  if (bytes === undefined) return { type: 'put', key, claims, tombstonedAtS, absent, onEarlierClaims }
  if (isSmallUnverified(entry))
    return { type: 'put', key, bytes, claims, tombstonedAtS, unverified: true, onEarlierClaims }
  return { type: 'put', key, bytes, uncompressedSize, claims, tombstonedAtS, onEarlierClaims }
}

/** Converts to the rows' timestamp format: seconds in 4 bytes, enough until 2106. */
export function seconds(ms: number): number {
  return Math.min(0xffffffff, Math.max(1, Math.floor(ms / 1_000)))
}

export type Unverified = PutOp & { bytes: Uint8Array }

export function isUnverified(op: Op): op is Unverified {
  return op.type === 'put' && op.unverified === true
}

export type Op =
  | PutOp
  | { type: 'delete'; key: BlockKey }
  /** Deletes the block only if its claims are exactly these. */
  | { type: 'trim'; key: BlockKey; claims: readonly Register[] }
  /** Ends a mirror's claim, and deletes the block if no other claim retains it. */
  | { type: 'unmirror'; key: BlockKey; claim: HeldClaim }
  /** Deletes the block and rewrites its claims, if they are exactly these and all are tombstones. */
  | { type: 'collect'; key: BlockKey; claims: readonly HeldClaim[] }
  /**
   * Like `collect`, for a block stored before all its tombstones, which then need no rewrite
   * (`tombstonesStart`). Any other block is added to `others`.
   */
  | { type: 'leave'; key: BlockKey; claims: readonly Register[]; others: Set<KnownCopy> }
  /** Drops the tombstones of a collected block, if they are exactly these. */
  | { type: 'forget'; key: BlockKey; claims: readonly Register[] }
  /** Rewrites a block without some of its claims, if none of its claims has changed. */
  | ({ type: 'renew'; key: BlockKey; dropped: readonly Register[] } & Renewed)
  | LoseOp
  /** Rewrites live data for compaction: the copy at `from`, and the claims whose proofs are listed. */
  | ({ type: 'move'; key: BlockKey; from?: Position; proofs: readonly MovedProof[] } & Partial<StoredBytes>)
  /** Rewrites a deletion marker whose segment is being compacted. */
  | { type: 'bury'; key: BlockKey; before: Position }

/** Deletes only the copy at `at`, which was found damaged. */
export interface LoseOp {
  type: 'lose'
  key: BlockKey
  at: Position
}

export interface Renewed extends StoredBytes {
  /** The remaining claims, with their proofs. */
  remaining: readonly HeldClaim[]
}

export interface MovedProof extends Position {
  claimant: string
  proof: Uint8Array
}

export interface Effect {
  key: BlockKey
  before: Row | undefined
  after: Row | undefined
  /** Block bytes to write, at `after.block`. */
  bytes?: Uint8Array
  /** Claims to write. Each `claim` is shared with `after` and receives the position. */
  claims: readonly { claim: RowClaim; proof: Uint8Array }[]
  /** Only positions change, so anti-entropy need not compare the slot again. */
  quiet?: true
  /** A deletion marker to write. It covers everything before its own group, or before the given position. */
  deletion?: Position | 'here'
}

/**
 * The segment of a part whose group is not laid out yet. The next operation on its key may be planned before
 * that, and must find the part after every position in the log, where it will be.
 */
const PENDING_SEGMENT = 2 ** 31 - 1

/** `undefined` when the operation changes nothing. @throws CairnError NOT_FOUND, FULL */
export function effectOf(op: Op, row: Row | undefined): Effect | undefined {
  switch (op.type) {
    case 'put':
      return put(op, row)
    case 'delete':
      return row && { key: op.key, before: row, after: undefined, claims: [], deletion: 'here' }
    case 'trim':
      if (row === undefined || isMirrored(row.claims)) return undefined
      if (!isUnchanged(sharedClaims(row.claims), op.claims)) return undefined
      return { key: op.key, before: row, after: undefined, claims: [], deletion: 'here' }
    case 'unmirror':
      return unmirror(op, row)
    case 'collect':
      return collect(op, row)
    case 'leave':
      return leave(op, row)
    case 'forget':
      if (row === undefined || row.block !== undefined || !isUnchanged(row.claims, op.claims))
        return undefined
      return { key: op.key, before: row, after: undefined, claims: [], deletion: 'here' }
    case 'renew':
      return renew(op, row)
    case 'lose':
      if (row?.block === undefined || !isAt(row.block, op.at)) return undefined
      return { key: op.key, before: row, after: undefined, claims: [], deletion: 'here' }
    case 'move':
      return move(op, row)
    case 'bury': {
      // The row still has data before that position only if an index rebuild resurrected it.
      const after = without(row, op.before)
      const quiet = after === row ? { quiet: true as const } : {}
      return { key: op.key, before: row, after, claims: [], deletion: op.before, ...quiet }
    }
  }
}

/** Maximum proof bytes per effect. Keeps its record well below the size that CAR readers accept. */
export const EFFECT_PROOF_BYTES_MAX = 1024 * 1024

/**
 * Splits an effect with many claims into several, the first of which carries the block. A crash in between
 * leaves the block without the remaining claims.
 */
export function split(effect: Effect): Effect[] {
  const parts: Effect[] = []
  let rest = effect
  for (let i = 0, bytes = 0; i < rest.claims.length; i++) {
    bytes += rest.claims[i]?.proof.length ?? 0
    if (bytes <= EFFECT_PROOF_BYTES_MAX || i === 0) continue
    const [now, submitLater] = [rest.claims.slice(0, i), rest.claims.slice(i)]
    const missing = new Set(submitLater.map(({ claim }) => claim.claimant))
    const old = rest.before?.claims.filter(({ claimant }) => missing.has(claimant)) ?? []
    const claims = rest.after?.claims.filter(({ claimant }) => !missing.has(claimant)) ?? []
    const between: Row = { block: rest.after?.block, claims: replaceClaims(claims, old) }
    parts.push({ ...rest, after: between, claims: now })
    const { bytes: _, deletion: __, ...remaining } = rest
    rest = { ...remaining, before: between, claims: submitLater }
    i = -1
    bytes = 0
  }
  return [...parts, rest]
}

function put(op: PutOp, row: Row | undefined): Effect | undefined {
  const { key, bytes, absent } = op
  if (row?.block === undefined && bytes === undefined && absent !== undefined) {
    absent.add(key)
    return undefined
  }
  const stored = row?.claims ?? []
  if (stored.length > 0) op.onEarlierClaims?.(key, stored)
  const claims = newClaims(stored, op.claims).map((claim) => withoutPosition(claim, op.tombstonedAtS))
  // Tombstones are stored even without the block: they prevent its resurrection.
  if (row?.block === undefined && bytes === undefined && !isUnclaimed(op.claims)) notStored(key)
  if (row?.block !== undefined || bytes === undefined) {
    if (claims.length === 0) return undefined
    return { key, before: row, after: { block: row?.block, claims: join(stored, claims) }, claims }
  }
  const block = unpositioned(bytes, op.uncompressedSize)
  return { key, before: row, after: { block, claims: join(stored, claims) }, bytes, claims }
}

function unpositioned({ length: size }: Uint8Array, uncompressedSize: number | undefined): RowBlock {
  return uncompressedSize === undefined
    ? { segment: PENDING_SEGMENT, offset: 0, size }
    : { segment: PENDING_SEGMENT, offset: 0, size, uncompressedSize }
}

function notStored(key: BlockKey): never {
  throw new CairnError('NOT_FOUND', `cannot add claims to block ${key}: it is not stored here`, {
    hint: 'send the block together with its claims'
  })
}

function unmirror({ key, claim }: Op & { type: 'unmirror' }, row: Row | undefined): Effect | undefined {
  const own = row?.claims.find(({ claimant }) => claimant === claim.claimant)
  if (row === undefined || own === undefined || own.sequence > claim.sequence) return undefined
  const rest = row.claims.filter((one) => one !== own)
  const retains = rest.some((one) => one.live || !isMirrorClaim(one))
  if (!retains) return { key, before: row, after: undefined, claims: [], deletion: 'here' }
  return put({ type: 'put', key, claims: [claim] }, row)
}

function collect({ key, claims }: Op & { type: 'collect' }, row: Row | undefined): Effect | undefined {
  if (row?.block === undefined || !isUnclaimed(row.claims)) return undefined
  if (!isUnchanged(sharedClaims(row.claims), claims)) return undefined
  const remaining = claims.map((claim) => withoutPosition(claim, tombstonedAt(row, claim)))
  const after: Row = {
    block: undefined,
    claims: replaceClaims(
      [],
      remaining.map(({ claim }) => claim)
    )
  }
  return { key, before: row, after, claims: remaining, deletion: 'here' }
}

/**
 * The position of the block's first tombstone, if the block is stored before all of them (the usual case). A
 * deletion up to that position removes the block and keeps the tombstones.
 */
export function tombstonesStart({ block, claims }: Row): Position | undefined {
  if (block === undefined || !isUnclaimed(claims) || claims.some(isMirrorClaim)) return undefined
  const first = claims.reduce((min, claim) => (isBefore(claim, min) ? claim : min))
  if (first.segment === PENDING_SEGMENT) return undefined
  return isBefore(block, first) ? { segment: first.segment, offset: first.offset } : undefined
}

function leave(op: Op & { type: 'leave' }, row: Row | undefined): Effect | undefined {
  const { key, claims, others } = op
  if (row?.block === undefined || !isUnchanged(sharedClaims(row.claims), claims)) return undefined
  const from = tombstonesStart(row)
  if (from === undefined) {
    others.add(op)
    return undefined
  }
  return { key, before: row, after: { block: undefined, claims: row.claims }, claims: [], deletion: from }
}

function renew(op: Op & { type: 'renew' }, row: Row | undefined): Effect | undefined {
  const { key, bytes, remaining, dropped } = op
  if (row?.block === undefined || !isUnchanged(row.claims, [...remaining, ...dropped])) return undefined
  const claims = remaining.map((claim) => withoutPosition(claim, tombstonedAt(row, claim)))
  const after: Row = {
    block: unpositioned(bytes, op.uncompressedSize),
    claims: replaceClaims(
      [],
      claims.map(({ claim }) => claim)
    )
  }
  return { key, before: row, after, bytes, claims, deletion: 'here', quiet: true }
}

/** When this tombstone of the row was first seen. */
function tombstonedAt({ claims }: Row, { claimant }: Register): number | undefined {
  return claims.find((one) => one.claimant === claimant)?.tombstonedAtS
}

function join(stored: readonly RowClaim[], added: readonly { claim: RowClaim }[]): RowClaim[] {
  return mergeClaims(
    stored,
    added.map(({ claim }) => claim)
  )
}

function withoutPosition(
  { claimant, sequence, live, replicas, proof }: HeldClaim,
  tombstonedAtS: number | undefined
): { claim: RowClaim; proof: Uint8Array } {
  // No object spread: this runs once per block of a put, and spreading takes ten times as long.
  const claim: RowClaim = {
    claimant,
    sequence,
    live,
    replicas,
    segment: PENDING_SEGMENT,
    offset: 0,
    length: proof.length,
    crc: 0,
    weight: 0
  }
  if (!live && tombstonedAtS !== undefined) claim.tombstonedAtS = tombstonedAtS
  return { claim, proof }
}

function move(op: Op & { type: 'move' }, row: Row | undefined): Effect | undefined {
  if (row === undefined) return undefined
  const { key, from, bytes } = op
  const moves = from !== undefined && bytes !== undefined && row.block !== undefined && isAt(row.block, from)
  const claims = op.proofs.flatMap((moved) => {
    const stored = row.claims.find(({ claimant }) => claimant === moved.claimant)
    if (stored === undefined || !isAt(stored, moved)) return []
    return [{ claim: { ...stored, segment: PENDING_SEGMENT }, proof: moved.proof }]
  })
  if (!moves && claims.length === 0) return undefined
  const after: Row = {
    block: moves ? unpositioned(bytes, op.uncompressedSize) : row.block,
    claims: replaceClaims(
      row.claims,
      claims.map(({ claim }) => claim)
    )
  }
  return { key, before: row, after, claims, quiet: true, ...(moves ? { bytes } : {}) }
}

function isAt(a: Position, b: Position): boolean {
  return a.segment === b.segment && a.offset === b.offset
}
