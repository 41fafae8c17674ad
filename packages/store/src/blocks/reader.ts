/**
 * The store's read path: reads blocks and proofs at their indexed positions and verifies them, unless the
 * receiver verifies them itself.
 * Compaction may move a block during a read, and a read may fail transiently. A copy therefore counts as lost
 * only if retries with a fresh index row also find it corrupt.
 */
import { crc32 } from 'node:zlib'
import {
  type BlockKey,
  CairnError,
  type HeldClaim,
  isUnchanged,
  type PeerId,
  type Register,
  sharedClaims,
  withoutSignature
} from '@cairn/core'
import type { Catalog } from '../catalog/catalog.ts'
import { isOrphaned, logicalSize, type Row, type RowClaim, type RowPart } from '../catalog/row.ts'
import { replicasOf } from '../contract/claims.ts'
import type { BlockStat, HeldBlock, KnownBlock, KnownCopy } from '../contract/store.ts'
import { isErrno } from '../segments/disk-errors.ts'
import { copyFrom, type Extent } from '../segments/extent.ts'
import type { Files, Lead } from '../segments/files.ts'
import type { Position } from '../segments/record.ts'
import { EFFECT_PROOF_BYTES_MAX, type LoseOp, type MovedProof, type Op } from './operations.ts'
import { asBlock, asStored, asVerifiedBlock, asVerifiedStored, type Decode } from './stored-form.ts'

/** Compaction moves a block at most once during a read; one more attempt covers a transient error. */
const ATTEMPTS = 3
/** Concurrent reads per `getMany`: enough to keep a disk busy without starving other callers. */
const CONCURRENT_READS = 16

export interface ReaderContext {
  files: Files
  catalog: Catalog
  write: (ops: readonly Op[]) => Promise<void>
  onLost: (key: BlockKey, replicas: number | undefined) => void
  memory: (length: number) => Uint8Array
  prove: Prove | undefined
  unsignedOwner?: () => PeerId | undefined
}

/** Recreates the proof of a claim, if this node can sign it. */
export type Prove = (key: BlockKey, claim: Omit<HeldClaim, 'proof'>) => Promise<Uint8Array | undefined>

interface ReadOptions {
  memory?: ReaderContext['memory']
  lead?: Lead | undefined
  /** The stored bytes, if the caller has read them already. Only the first attempt uses them. */
  loaded?: Uint8Array | undefined
}

export class Reader {
  readonly #context: ReaderContext
  /** Corrupt copies that are being removed from the index. They stay here if the removal fails. */
  readonly #losing = new Map<BlockKey, { at: Position; done: Promise<void> }>()

  constructor(context: ReaderContext) {
    this.#context = context
  }

  async get(key: BlockKey): Promise<Uint8Array | undefined> {
    return this.#read(key, await this.#context.catalog.row(key), asVerifiedBlock)
  }

  async getMany(keys: readonly BlockKey[], unverified: boolean): Promise<(Uint8Array | undefined)[]> {
    const decode = unverified ? asBlock : asVerifiedBlock
    return this.#inDiskOrder(keys, (key, row) => this.#read(key, row, decode))
  }

  async #inDiskOrder<T>(
    keys: readonly BlockKey[],
    read: (key: BlockKey, row: Row | undefined) => Promise<T | undefined>
  ): Promise<(T | undefined)[]> {
    const rows = await this.#context.catalog.rows(keys)
    const order = keys.map((_, i) => i).sort((a, b) => byPosition(rows[a]?.block, rows[b]?.block))
    const found = new Array<T | undefined>(keys.length)
    let next = 0
    const work = async (): Promise<void> => {
      for (let i = order[next++]; i !== undefined; i = order[next++]) {
        found[i] = await read(keys[i] as BlockKey, rows[i])
      }
    }
    await Promise.all(order.slice(0, CONCURRENT_READS).map(work))
    return found
  }

  async #read<T>(
    key: BlockKey,
    found: Row | undefined,
    decode: Decode<T>,
    { memory = this.#context.memory, lead, loaded }: ReadOptions = {}
  ): Promise<T | undefined> {
    let row = found
    for (let attempt = 1; ; attempt++) {
      const losing = this.#losing.get(key)
      await losing?.done // so that the loss is reported before the caller sees the miss
      if (row?.block === undefined || losing !== undefined) return undefined
      const { block } = row
      this.#context.files.counters.blocksRead++
      const bytes =
        attempt === 1
          ? (loaded ?? (await this.#bytesAt(block, block.size, memory, lead)))
          : await this.#bytesAt(block, block.size, memory)
      const { uncompressedSize } = block
      const result = bytes && (await decode(key, { bytes, ...(uncompressedSize && { uncompressedSize }) }))
      if (result !== undefined) return result
      if (attempt === ATTEMPTS) {
        await this.lose(key, block)
        return undefined
      }
      row = await this.#context.catalog.row(key)
    }
  }

  /** Reads exactly `length` bytes. Undefined on a short read, a missing file or an I/O error. */
  async #bytesAt(
    { segment, offset }: Position,
    length: number,
    memory: ReaderContext['memory'],
    lead?: Lead
  ): Promise<Uint8Array | undefined> {
    try {
      const bytes = await this.#context.files.readInto(memory(length), segment, offset, lead)
      return bytes.length === length ? new Uint8Array(bytes.buffer, bytes.byteOffset, length) : undefined
    } catch (cause) {
      if (isErrno(cause, 'ENOENT') || isErrno(cause, 'EIO')) return undefined
      throw cause
    }
  }

  /** Deletes a corrupt copy and calls `onLost` once. */
  lose(key: BlockKey, at: Position): Promise<void> {
    const known = this.#losing.get(key)
    if (known !== undefined) return known.done
    const done = this.#lose(key, at)
    this.#losing.set(key, { at, done })
    return done
  }

  /**
   * Corrupt copies that a put of these keys must delete first; otherwise it would deduplicate against them.
   */
  damaged(keys: readonly BlockKey[]): LoseOp[] {
    if (this.#losing.size === 0) return []
    return keys.flatMap((key) => {
      const at = this.#losing.get(key)?.at
      return at === undefined ? [] : [{ type: 'lose', key, at }]
    })
  }

  /** Whether the copy is corrupt, although the index may still list it. */
  isLost(key: BlockKey): boolean {
    return this.#losing.has(key)
  }

  /** Records that these corrupt copies have been deleted. */
  lost(copies: readonly LoseOp[]): void {
    for (const { key, at } of copies) if (this.#losing.get(key)?.at === at) this.#losing.delete(key)
  }

  async #lose(key: BlockKey, at: Position): Promise<void> {
    const { write, catalog, onLost } = this.#context
    try {
      const row = await catalog.row(key)
      const stored = row?.block
      // read now: the write below deletes the row
      const replicas = row && replicasOf(sharedClaims(row.claims))
      const isPresent = stored?.segment === at.segment && stored.offset === at.offset
      if (isPresent) await write([{ type: 'lose', key, at: { segment: at.segment, offset: at.offset } }])
      this.#losing.delete(key)
      // Report each copy once. A concurrent reader finds it deleted or already replaced.
      if (isPresent) onLost(key, replicas)
    } catch (cause) {
      if (!CairnError.is(cause)) throw cause
      onLost(key, undefined) // it stays in `#losing`, so it counts as absent and is reported once
    }
  }

  async stat(key: BlockKey): Promise<BlockStat | undefined> {
    return this.#stat(key, await this.#context.catalog.row(key), new Map())
  }

  /** Like `stat`, but includes collected blocks, which have tombstones and no bytes. */
  async known(key: BlockKey): Promise<KnownBlock | undefined> {
    const row = await this.#context.catalog.row(key)
    if (row === undefined || isOrphaned(row)) return undefined
    if (row.block !== undefined) {
      const stat = await this.stat(key)
      return stat && { key, held: true, replicas: stat.replicas, claims: stat.claims }
    }
    // If compaction moved a proof, the next call finds it. A corrupt tombstone counts as expired early.
    const claims = await this.#claims(sharedClaims(row.claims), new Map())
    return claims && { key, held: false, replicas: replicasOf(claims), claims }
  }

  /** Batched `known`. Reads each shared proof once. */
  async knownMany(keys: readonly BlockKey[]): Promise<(KnownBlock | undefined)[]> {
    const rows = await this.#context.catalog.rows(keys)
    const proofs = new Map<string, Uint8Array>()
    const known: (KnownBlock | undefined)[] = []
    for (const [i, key] of keys.entries()) {
      const row = rows[i]
      const isPresent = row !== undefined && !isOrphaned(row) && !this.#losing.has(key)
      const claims = isPresent ? await this.#claims(sharedClaims(row.claims), proofs) : undefined
      const stored = row?.block !== undefined
      // Retry individually if a proof is corrupt or was moved by compaction.
      known.push(claims ? { key, held: stored, replicas: replicasOf(claims), claims } : await this.known(key))
    }
    return known
  }

  /** Operations that delete these blocks and rewrite their tombstones, where the claims are unchanged. */
  async collectOps(copies: readonly KnownCopy[]): Promise<Op[]> {
    const ops: Op[] = []
    const known = await this.knownMany(copies.map(({ key }) => key))
    for (const [i, { key, claims }] of copies.entries()) {
      const now = known[i]
      if (now?.held !== true || !isUnchanged(now.claims, claims)) continue
      ops.push({ type: 'collect', key, claims: now.claims })
    }
    return ops
  }

  /** The block's stat if its copy is intact: its segment was scrubbed recently, or it verifies now. */
  async verified(key: BlockKey, isScrubbed: (segment: number) => boolean): Promise<BlockStat | undefined> {
    const row = await this.#context.catalog.row(key)
    if (row?.block === undefined) return undefined
    if (!isScrubbed(row.block.segment) && (await this.#read(key, row, asVerifiedStored)) === undefined)
      return undefined
    return this.stat(key)
  }

  /** Unverified blocks with their claims and proofs. */
  async read(keys: readonly BlockKey[]): Promise<(HeldBlock | undefined)[]> {
    const proofs = new Map<string, Uint8Array>()
    return this.#inDiskOrder(keys, async (key, row) => {
      const claim = row && claimBeforeBlock(row)
      const lead: Lead | undefined = claim && { offset: claim.offset, length: claim.length }
      const stored = await this.#read(key, row, asStored, { lead })
      if (claim && lead?.bytes && crc32(lead.bytes) === claim.crc) proofs.set(positionKey(claim), lead.bytes)
      const stat = stored && (await this.#stat(key, row, proofs))
      return stored && stat && { ...stored, claims: stat.claims }
    })
  }

  async #stat(
    key: BlockKey,
    found: Row | undefined,
    proofs: Map<string, Uint8Array>
  ): Promise<BlockStat | undefined> {
    let row = found
    for (let attempt = 1; ; attempt++) {
      if (row?.block === undefined || this.#losing.has(key)) return undefined
      const claims = await this.#claims(sharedClaims(row.claims), proofs)
      if (claims !== undefined)
        return { key, size: logicalSize(row.block), replicas: replicasOf(claims), claims }
      if (attempt === ATTEMPTS) {
        await this.lose(key, row.block)
        return undefined
      }
      if (attempt === ATTEMPTS - 1) await this.#restoreUnsigned(key, row)
      row = await this.#context.catalog.row(key)
    }
  }

  /** Hundreds of blocks may share one unsigned proof, so its corruption must not cost them their replicas. */
  async #restoreUnsigned(key: BlockKey, row: Row): Promise<void> {
    const op = await this.moveOp(key, row, (part) => 'claimant' in part && part.unsigned === true)
    try {
      if (op !== undefined) await this.#context.write([op])
    } catch (cause) {
      if (!CairnError.is(cause)) throw cause // otherwise the last attempt reports the block as lost
    }
  }

  /** All claims of a row, including those of mirrors. Undefined if a proof is corrupt or has moved. */
  allClaims(row: Row, proofs: Map<string, Uint8Array>): Promise<HeldClaim[] | undefined> {
    return this.#claims(row.claims, proofs)
  }

  /** Loads the claims' proofs, which blocks claimed together share. Undefined if a proof is corrupt. */
  async #claims(
    claims: readonly RowClaim[],
    proofs: Map<string, Uint8Array>
  ): Promise<HeldClaim[] | undefined> {
    const stored: HeldClaim[] = []
    for (const claim of claims) {
      const { claimant, sequence, live, replicas } = claim
      const position = positionKey(claim)
      const proof = proofs.get(position) ?? (await this.#proof(claim))
      if (proof === undefined) return undefined
      proofs.set(position, proof)
      stored.push({ claimant, sequence, live, replicas, proof })
    }
    return stored
  }

  /** @param loaded its bytes, if the caller has read them already */
  async #proof(claim: RowClaim, loaded?: Uint8Array): Promise<Uint8Array | undefined> {
    if (claim.length === 0) return new Uint8Array(0)
    const proof = loaded ?? (await this.#bytesAt(claim, claim.length, Buffer.allocUnsafeSlow))
    return proof !== undefined && crc32(proof) === claim.crc ? proof : undefined
  }

  /**
   * The operation that drops tombstones: all of a collected block, or the given ones of a held block.
   * Undefined if the claims have changed, if a held block would have no live claim, or if the remaining
   * claims do not fit into one record (the rewrite must be atomic).
   */
  async forgetOp(key: BlockKey, dropped: readonly Register[]): Promise<Op | undefined> {
    const row = await this.#context.catalog.row(key)
    if (row === undefined || this.#losing.has(key)) return undefined
    if (row.block === undefined) return { type: 'forget', key, claims: dropped }
    const dropping = new Set(dropped.map(({ claimant }) => claimant))
    const remaining = row.claims.filter(({ claimant }) => !dropping.has(claimant))
    const proofBytes = remaining.reduce((sum, { length }) => sum + length, 0)
    if (!sharedClaims(remaining).some(({ live }) => live) || proofBytes > EFFECT_PROOF_BYTES_MAX)
      return undefined
    const stored = await this.#read(key, row, asVerifiedStored)
    const kept = await this.#claims(remaining, new Map())
    return stored && kept && { type: 'renew', key, ...stored, remaining: kept, dropped }
  }

  /**
   * The operation that relocates the selected parts of a row, without the signatures that they do not need.
   * A copy that fails on retry is dropped as lost.
   * @param extents bytes that the caller has read already
   */
  async moveOp(
    key: BlockKey,
    row: Row,
    isAffected: (part: RowPart) => boolean,
    extents: readonly Extent[] = []
  ): Promise<Op | undefined> {
    const { block } = row
    const owner = this.#context.unsignedOwner?.()
    const proofs: MovedProof[] = []
    for (const claim of row.claims.filter(isAffected)) {
      const { claimant, segment, offset } = claim
      const { prove } = this.#context
      const loaded = copyFrom(extents, claim, claim.length)
      const first = (loaded && (await this.#proof(claim, loaded))) ?? (await this.#proof(claim))
      const proof = first ?? (await this.#proof(claim)) ?? (await prove?.(key, claim))
      const unsigned = proof && owner && withoutSignature(proof, owner)
      if (proof !== undefined) proofs.push({ claimant, segment, offset, proof: unsigned || proof })
      // The block was already collected, so its tombstones can be dropped.
      else if (block === undefined) return { type: 'forget', key, claims: row.claims }
      else {
        await this.lose(key, block)
        return undefined
      }
    }
    if (block === undefined || !isAffected(block))
      return proofs.length === 0 ? undefined : { type: 'move', key, proofs }
    const loaded = copyFrom(extents, block, block.size)
    const stored = await this.#read(key, row, asVerifiedStored, { memory: Buffer.allocUnsafeSlow, loaded })
    return (
      stored && {
        type: 'move',
        key,
        from: { segment: block.segment, offset: block.offset },
        ...stored,
        proofs
      }
    )
  }
}

/**
 * A claim whose proof precedes the block in its segment. Usually it is in the record of the block's group.
 */
function claimBeforeBlock({ block, claims }: Row): RowClaim | undefined {
  return claims.find(
    ({ segment, offset, length }) => length > 0 && segment === block?.segment && offset < block.offset
  )
}

function positionKey({ segment, offset }: Position): string {
  return `${segment}:${offset}`
}

function byPosition(a: Position | undefined, b: Position | undefined): number {
  if (a === undefined || b === undefined) return a === b ? 0 : a === undefined ? 1 : -1
  return a.segment - b.segment || a.offset - b.offset
}
