/**
 * Replay of segment groups into the index: the unapplied tail after a crash, or all groups in a rebuild.
 * Claims merge, the later copy of a block wins, and a deletion marker covers everything before the position
 * that it names, so a rebuild never resurrects deleted data.
 */
import { crc32 } from 'node:zlib'
import { type BlockKey, isUnsigned } from '@cairn/core'
import { replaceClaims, supersedes, withinLimit } from '../contract/claims.ts'
import type { GroupRecord, Position } from '../segments/record.ts'
import type { ScannedGroup } from '../segments/scan.ts'
import type { Catalog, SegmentRow } from './catalog.ts'
import { isSigned, type Row, type RowClaim, without } from './row.ts'
import {
  claimWeight,
  count,
  countGarbage,
  DELETION_WEIGHT_BYTES,
  type Totals,
  weigh
} from './space-accounting.ts'

/** Changed rows buffered before they are written as one batch. */
const BATCH_ROWS = 4096

export interface ReplayTarget {
  catalog: Catalog
  /** Hex. */
  nonce: string
  segments: Map<number, SegmentRow>
  totals: Totals
  /** The index already contains everything before this position. */
  applied: Position
  /** The current time, s. Tombstones age from it, unless the index has an earlier time. */
  nowS: number
}

export class Replay {
  readonly #catalog: Catalog
  readonly #nonce: string
  readonly #segments: Map<number, SegmentRow>
  readonly #totals: Totals
  readonly #rows = new Map<BlockKey, Row | undefined>()
  /** The same keys as they are in the index. */
  readonly #previous = new Map<BlockKey, Row | undefined>()
  readonly #nowS: number
  #applied: Position
  /** Some rows may have claims but no block: the block comes later, or is lost. */
  orphans = false

  constructor({ catalog, nonce, segments, totals, applied, nowS }: ReplayTarget) {
    this.#catalog = catalog
    this.#nonce = nonce
    this.#segments = segments
    this.#totals = totals
    this.#applied = applied
    this.#nowS = nowS
  }

  /** Applies a group, skipping the blocks that `isIntact` rejects. */
  async apply({ record, section }: ScannedGroup, isIntact: (block: number) => boolean): Promise<void> {
    const at = { segment: record.segment, offset: record.offset }
    const unknown = record.keys.filter((key) => !this.#rows.has(key))
    const found = await this.#catalog.rows(unknown)
    unknown.forEach((key, i) => {
      this.#rows.set(key, found[i])
      this.#previous.set(key, found[i])
    })
    const claims = claimsWithPositions(record, section, this.#nowS)
    const changed = changedRows({ record, claims }, isIntact, (key) => this.#rows.get(key))
    for (const [key, after] of changed) {
      const before = this.#rows.get(key)
      weigh({ key, before, after }, at, (segment, weight) => this.#add(segment, weight))
      countGarbage({ key, before, after }, this.#segments)
      count({ key, before, after }, this.#totals)
      if (after !== undefined && after.block === undefined) this.orphans = true
      this.#rows.set(key, after)
    }
    this.#add(at.segment, record.deletions.length * DELETION_WEIGHT_BYTES)
    const row = this.#segments.get(at.segment)
    if (row !== undefined) row.keys = (row.keys ?? 0) + record.keys.length
    if (row?.converted) row.converted = !claims.some(isSigned)
    if (row !== undefined) row.deletions = (row.deletions ?? 0) + record.deletions.length
    this.reached({ segment: at.segment, offset: at.offset + record.length })
    if (this.#rows.size >= BATCH_ROWS) await this.flush(false)
  }

  #add(segment: number, weight: number): void {
    const row = this.#segments.get(segment)
    if (row !== undefined) row.live += weight
  }

  /** Records that everything before the position has been applied. */
  reached(position: Position): void {
    this.#applied = position
  }

  async flush(sync: boolean): Promise<void> {
    const state = { nonce: this.#nonce, applied: this.#applied, ...this.#totals }
    await this.#catalog.apply(
      { rows: this.#rows, previous: this.#previous, segments: this.#segments, state },
      sync
    )
    this.#rows.clear()
    this.#previous.clear()
  }
}

function changedRows(
  { record, claims }: { record: GroupRecord; claims: readonly RowClaim[] },
  isIntact: (block: number) => boolean,
  rowOf: (key: BlockKey) => Row | undefined
): Map<BlockKey, Row | undefined> {
  const changed = new Map<BlockKey, Row | undefined>()
  const change = (index: number, update: (row: Row | undefined) => Row | undefined): void => {
    const key = record.keys[index] as BlockKey
    changed.set(key, update(changed.has(key) ? changed.get(key) : rowOf(key)))
  }
  for (const { key, before } of record.deletions) change(key, (row) => without(row, before))
  record.blocks.forEach(({ key, offset, ...sizes }, i) => {
    if (!isIntact(i)) return
    const block = { segment: record.segment, offset: record.offset + offset, ...sizes }
    change(key, (row) => ({ block, claims: row?.claims ?? [] }))
  })
  record.claims.forEach(({ key }, i) => {
    change(key, (row) => withClaim(row, claims[i] as RowClaim))
  })
  return changed
}

/** A claim replaces an older one. A rewritten claim replaces its original, whose segment may be removed. */
function withClaim(row: Row | undefined, claim: RowClaim): Row {
  const stored = row?.claims.find(({ claimant }) => claimant === claim.claimant)
  const claims = row?.claims ?? []
  if (supersedes(claim, stored))
    return { block: row?.block, claims: withinLimit(replaceClaims(claims, [claim])) }
  if (stored === undefined || supersedes(stored, claim)) return { block: row?.block, claims }
  const { tombstonedAtS } = stored
  const replayed = tombstonedAtS === undefined ? claim : { ...claim, tombstonedAtS }
  return { block: row?.block, claims: replaceClaims(claims, [replayed]) }
}

function claimsWithPositions(record: GroupRecord, section: Buffer, nowS: number): RowClaim[] {
  const sharers = new Array<number>(record.proofs.length).fill(0)
  for (const { proof } of record.claims) sharers[proof] = (sharers[proof] ?? 0) + 1
  return record.claims.map(({ claimant, sequence, live, replicas, proof }) => {
    const { offset, length } = record.proofs[proof] as GroupRecord['proofs'][number]
    const bytes = section.subarray(offset, offset + length)
    const [crc, weight] = [crc32(bytes), claimWeight(bytes, sharers[proof] as number)]
    const version = isUnsigned(bytes) ? { unsigned: true } : {}
    const at = { segment: record.segment, offset: record.offset + offset }
    const since = live ? {} : { tombstonedAtS: nowS }
    return { claimant, sequence, live, replicas, ...at, length, crc, weight, ...version, ...since }
  })
}
