/**
 * What one operation does to one block's row. This is decided on the row as it is, before anything is
 * written. Positions are not known yet, so the layout fills them in later.
 */
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  isEnded,
  isMirrorClaim,
  isMirrored,
  isUnchanged,
  type Register,
  sharedClaims
} from '@cairn/core'
import { type Row, type RowBlock, type RowClaim, without } from '../catalog/row.ts'
import { mergeClaims, newClaims, replaceClaims } from '../contract/claims.ts'
import type { Entry, KnownCopy } from '../contract/store.ts'
import { isBefore, type Position } from '../segments/record.ts'
import { isLong } from '../segments/verify.ts'

export interface PutOp {
  type: 'put'
  key: BlockKey
  bytes?: Uint8Array
  claims: readonly HeldClaim[]
  /** Since when the claims that have ended are known to have ended. */
  endedAtS?: number
  /** The bytes were not compared with their key yet. The writer does that. */
  unverified?: true
  /** If the block is not held, its claims are left out, and its key goes here. */
  absent?: Set<BlockKey> | undefined
}

/**
 * The operation for an entry.
 * @param endedAtS since when its ended claims are known to have ended
 */
export function putOp({ key, bytes, claims, verified }: Entry, endedAtS: number, absent?: Set<BlockKey>): Op {
  if (bytes === undefined) return { type: 'put', key, claims, endedAtS, absent }
  if (verified || isLong(bytes)) return { type: 'put', key, bytes, claims, endedAtS }
  return { type: 'put', key, bytes, claims, endedAtS, unverified: true }
}

/** Seconds, as rows have them: 4 bytes last until 2106. */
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
  /** Deletes the block only if its claims are these. */
  | { type: 'let-go'; key: BlockKey; claims: readonly Register[] }
  /** Ends a mirror's claim, and deletes the block if nothing else keeps it. */
  | { type: 'unmirror'; key: BlockKey; claim: HeldClaim }
  /** Deletes the block and writes its claims again, if all have ended and are these. */
  | { type: 'collect'; key: BlockKey; claims: readonly HeldClaim[] }
  /**
   * The same for a block that lies before all of its claims: they stay where they are (`mayLeave`). One that
   * does not is added to `others`.
   */
  | { type: 'leave'; key: BlockKey; claims: readonly Register[]; others: Set<KnownCopy> }
  /** Forgets a block that was collected, if these are its claims. */
  | { type: 'forget'; key: BlockKey; claims: readonly Register[] }
  /** Writes a block again without some of its claims, if all of them are still the same. */
  | ({ type: 'renew'; key: BlockKey; dropped: readonly Register[] } & Renewed)
  | LoseOp
  /** Writes again what compaction found in use: the copy at `from`, and claims by where their proofs lie. */
  | { type: 'move'; key: BlockKey; from?: Position; bytes?: Uint8Array; proofs: readonly MovedProof[] }
  /** Writes a deletion again, because its segment is being compacted. */
  | { type: 'bury'; key: BlockKey; before: Position }

/** Deletes only the copy at `at`, which was found damaged. */
export interface LoseOp {
  type: 'lose'
  key: BlockKey
  at: Position
}

export interface Renewed {
  bytes: Uint8Array
  /** The claims that stay, with their proofs. */
  kept: readonly HeldClaim[]
}

export interface MovedProof extends Position {
  claimant: string
  proof: Uint8Array
}

export interface Effect {
  key: BlockKey
  before: Row | undefined
  after: Row | undefined
  /** Bytes to be written. `after.block` says where. */
  bytes?: Uint8Array
  /** Claims to be written. Each `claim`, which is also in `after`, says where. */
  claims: readonly { claim: RowClaim; proof: Uint8Array }[]
  /** Only positions change, so other members need not compare the slot again. */
  quiet?: true
  /** A deletion to be written. It takes everything before its own group, or before an older position. */
  deletion?: Position | 'here'
}

/** `undefined` when the operation changes nothing. @throws CairnError NOT_FOUND, FULL */
export function effectOf(op: Op, row: Row | undefined): Effect | undefined {
  switch (op.type) {
    case 'put':
      return put(op, row)
    case 'delete':
      return row && { key: op.key, before: row, after: undefined, claims: [], deletion: 'here' }
    case 'let-go':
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
      // Only a rebuild of the index can bring back what it deletes.
      const after = without(row, op.before)
      const quiet = after === row ? { quiet: true as const } : {}
      return { key: op.key, before: row, after, claims: [], deletion: op.before, ...quiet }
    }
  }
}

/** Bytes of proofs that one effect may have. Its record then stays far below what CAR readers accept. */
export const EFFECT_PROOF_BYTES_MAX = 1024 * 1024

/**
 * Splits an effect with many claims into several. The block goes with the first one. A crash in between
 * leaves a block that lacks the others' claims.
 */
export function split(effect: Effect): Effect[] {
  const parts: Effect[] = []
  let rest = effect
  for (let i = 0, bytes = 0; i < rest.claims.length; i++) {
    bytes += rest.claims[i]?.proof.length ?? 0
    if (bytes <= EFFECT_PROOF_BYTES_MAX || i === 0) continue
    const [now, later] = [rest.claims.slice(0, i), rest.claims.slice(i)]
    const missing = new Set(later.map(({ claim }) => claim.claimant))
    const old = rest.before?.claims.filter(({ claimant }) => missing.has(claimant)) ?? []
    const claims = rest.after?.claims.filter(({ claimant }) => !missing.has(claimant)) ?? []
    const between: Row = { block: rest.after?.block, claims: replaceClaims(claims, old) }
    parts.push({ ...rest, after: between, claims: now })
    const { bytes: _, deletion: __, ...remaining } = rest
    rest = { ...remaining, before: between, claims: later }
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
  const held = row?.claims ?? []
  const claims = newClaims(held, op.claims).map((claim) => unplaced(claim, op.endedAtS))
  // Ended claims are kept by themselves. They stop an unclaimed block from coming back.
  if (row?.block === undefined && bytes === undefined && !isEnded(op.claims)) notHeld(key)
  if (row?.block !== undefined || bytes === undefined) {
    if (claims.length === 0) return undefined
    return { key, before: row, after: { block: row?.block, claims: join(held, claims) }, claims }
  }
  const block: RowBlock = { segment: 0, offset: 0, size: bytes.length }
  return { key, before: row, after: { block, claims: join(held, claims) }, bytes, claims }
}

function notHeld(key: BlockKey): never {
  throw new CairnError('NOT_FOUND', `claims for ${key}, which is not held here`, {
    hint: 'send the block along with its claims'
  })
}

function unmirror({ key, claim }: Op & { type: 'unmirror' }, row: Row | undefined): Effect | undefined {
  const own = row?.claims.find(({ claimant }) => claimant === claim.claimant)
  if (row === undefined || own === undefined || own.sequence > claim.sequence) return undefined
  const rest = row.claims.filter((one) => one !== own)
  const keeps = rest.some((one) => one.live || !isMirrorClaim(one))
  if (!keeps) return { key, before: row, after: undefined, claims: [], deletion: 'here' }
  return put({ type: 'put', key, claims: [claim] }, row)
}

function collect({ key, claims }: Op & { type: 'collect' }, row: Row | undefined): Effect | undefined {
  if (row?.block === undefined || !isEnded(row.claims)) return undefined
  if (!isUnchanged(sharedClaims(row.claims), claims)) return undefined
  const kept = claims.map((claim) => unplaced(claim, endedIn(row, claim)))
  const after: Row = {
    block: undefined,
    claims: replaceClaims(
      [],
      kept.map(({ claim }) => claim)
    )
  }
  return { key, before: row, after, claims: kept, deletion: 'here' }
}

/**
 * Where the ended claims of a block begin, if the block lies before them, as it does when they ended after it
 * was written. A deletion of what lies before them leaves them in force.
 */
export function tombstonesStart({ block, claims }: Row): Position | undefined {
  if (block === undefined || !isEnded(claims) || claims.some(isMirrorClaim)) return undefined
  const first = claims.reduce((least, claim) => (isBefore(claim, least) ? claim : least))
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
  const { key, bytes, kept, dropped } = op
  if (row?.block === undefined || !isUnchanged(row.claims, [...kept, ...dropped])) return undefined
  const claims = kept.map((claim) => unplaced(claim, endedIn(row, claim)))
  const after: Row = {
    block: { segment: 0, offset: 0, size: bytes.length },
    claims: replaceClaims(
      [],
      claims.map(({ claim }) => claim)
    )
  }
  return { key, before: row, after, bytes, claims, deletion: 'here', quiet: true }
}

/** Since when this claim of the row is known to have ended. */
function endedIn({ claims }: Row, { claimant }: Register): number | undefined {
  return claims.find((one) => one.claimant === claimant)?.endedAtS
}

function join(held: readonly RowClaim[], added: readonly { claim: RowClaim }[]): RowClaim[] {
  return mergeClaims(
    held,
    added.map(({ claim }) => claim)
  )
}

function unplaced(
  { claimant, sequence, live, replicas, proof }: HeldClaim,
  endedAtS: number | undefined
): { claim: RowClaim; proof: Uint8Array } {
  // written out: a put makes one for each of its blocks, and spreading takes ten times as long
  const claim: RowClaim = {
    claimant,
    sequence,
    live,
    replicas,
    segment: 0,
    offset: 0,
    length: proof.length,
    crc: 0,
    weight: 0
  }
  if (!live && endedAtS !== undefined) claim.endedAtS = endedAtS
  return { claim, proof }
}

function move(op: Op & { type: 'move' }, row: Row | undefined): Effect | undefined {
  if (row === undefined) return undefined
  const { key, from, bytes } = op
  const moves = from !== undefined && bytes !== undefined && row.block !== undefined && isAt(row.block, from)
  const claims = op.proofs.flatMap((moved) => {
    const held = row.claims.find(({ claimant }) => claimant === moved.claimant)
    return held !== undefined && isAt(held, moved) ? [{ claim: { ...held }, proof: moved.proof }] : []
  })
  if (!moves && claims.length === 0) return undefined
  const after: Row = {
    block: moves ? { segment: 0, offset: 0, size: bytes.length } : row.block,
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
