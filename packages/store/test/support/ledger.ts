/**
 * Index of the memory store: sizes and claims by slot and key. A put is planned here before any bytes are
 * stored.
 */
import {
  type BlockKey,
  CairnError,
  encode,
  type HeldClaim,
  isMirrored,
  isMirrorsOnly,
  isUnclaimed,
  sharedClaims,
  slotOf
} from '@cairn/core'
import { SlotChanges } from '../../src/catalog/slot-changes.ts'
import { countedUnder, type Fingerprinted, slotDigest, UNCLAIMED_N } from '../../src/catalog/slot-digest.ts'
import { Unclaimed } from '../../src/catalog/unclaimed-counts.ts'
import { claimsCodec, mergeClaims, newClaims, replicasOf, unite } from '../../src/contract/claims.ts'
import {
  type BlockStat,
  type Entry,
  type KnownBlock,
  type ListOptions,
  type SlotSummary,
  SPENT_LEAST,
  type SummaryOptions,
  type UnclaimedOptions,
  type UnclaimedPage,
  type UnclaimedTotal
} from '../../src/contract/store.ts'
import { verifyBytes } from '../../src/segments/verify.ts'

/** The effect of one entry. */
export interface Change {
  key: BlockKey
  /** Present when the block is new. */
  bytes?: Uint8Array
  claims: readonly HeldClaim[]
  /** As in `Entry`. */
  tombstoneAgeMs: number
}

interface Held {
  size: number
  claims: readonly HeldClaim[]
}

export class Ledger {
  readonly #slots = new Map<number, Map<BlockKey, Held>>()
  /** The tombstones of collected blocks. */
  readonly #collected = new Map<BlockKey, readonly HeldClaim[]>()
  /** When each tombstone was first seen. */
  readonly #tombstonedMs = new Map<BlockKey, ReadonlyMap<string, number>>()
  readonly #changes = new SlotChanges({
    blocksIn: (slot) => this.#slots.get(slot)?.size ?? 0,
    summarize: async (slots, options) => new Map(slots.map((slot) => [slot, this.#summarize(slot, options)]))
  })
  readonly #unclaimed = new Unclaimed()
  readonly #nowMs: () => number
  blocks = 0
  bytes = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** A block as other nodes see it, without the claims of mirrors. */
  stat(key: BlockKey): BlockStat | undefined {
    const held = this.#held(key)
    if (held === undefined) return undefined
    const claims = sharedClaims(held.claims)
    return { key, size: held.size, replicas: replicasOf(claims), claims }
  }

  #held(key: BlockKey): Held | undefined {
    return this.#slots.get(slotOf(key))?.get(key)
  }

  /** All claims on a block that is held. */
  claims(key: BlockKey): readonly HeldClaim[] {
    return this.#held(key)?.claims ?? []
  }

  list(slot: number, { after = '' as BlockKey, limit }: ListOptions): BlockStat[] {
    const keys = [...(this.#slots.get(slot)?.keys() ?? [])]
      .filter((key) => key > after && !isMirrorsOnly(this.claims(key)))
      .sort()
    return keys.slice(0, limit).map((key) => this.stat(key) as BlockStat)
  }

  /** Validates a put and returns its changes, one per key. */
  plan(entries: readonly Entry[], absent?: Set<BlockKey>): Change[] {
    const plan: Change[] = []
    for (const { key, bytes, claims, verified, endedForMs = 0, onEarlierClaims } of unite(entries)) {
      const held = this.#held(key)
      if (bytes !== undefined && !verified) verifyBytes(key, bytes)
      if (bytes === undefined && held === undefined && absent !== undefined) {
        absent.add(key)
        continue
      }
      if (bytes === undefined && held === undefined && !isUnclaimed(claims)) {
        throw new CairnError('NOT_FOUND', `cannot add claims to block ${key}: it is not stored here`, {
          hint: 'send the block together with its claims'
        })
      }
      const earlier = held?.claims ?? this.#collected.get(key) ?? []
      if (earlier.length > 0) onEarlierClaims?.(key, earlier)
      const merged = mergeClaims(earlier, claims)
      if (held !== undefined && newClaims(held.claims, claims).length === 0) continue
      const change = { key, claims: merged, tombstoneAgeMs: endedForMs }
      plan.push(held === undefined && bytes !== undefined ? { ...change, bytes } : change)
    }
    return plan
  }

  known(key: BlockKey): KnownBlock | undefined {
    const held = this.stat(key)
    const claims = held?.claims ?? sharedClaims(this.#collected.get(key) ?? [])
    if (held === undefined && !this.#collected.has(key)) return undefined
    return claims && { key, held: held !== undefined, replicas: replicasOf(claims), claims }
  }

  /** Removes the block and keeps its tombstones. */
  collect(key: BlockKey, claims: readonly HeldClaim[], tombstoneAgeMs = 0): void {
    const since = this.#dated(key, claims, tombstoneAgeMs)
    this.remove(key)
    this.#collected.set(key, claims)
    this.#tombstonedMs.set(key, since)
  }

  #dated(key: BlockKey, claims: readonly HeldClaim[], tombstoneAgeMs: number): Map<string, number> {
    const known = this.#tombstonedMs.get(key)
    const sinceMs = this.#nowMs() - tombstoneAgeMs
    const tombstones = claims.filter(({ live }) => !live)
    return new Map(tombstones.map(({ claimant }) => [claimant, known?.get(claimant) ?? sinceMs]))
  }

  #tombstoneAgeMs(key: BlockKey, claims: readonly Pick<HeldClaim, 'claimant'>[]): number {
    const nowMs = this.#nowMs()
    const known = this.#tombstonedMs.get(key)
    return Math.min(...claims.map(({ claimant }) => nowMs - (known?.get(claimant) ?? nowMs)))
  }

  /** Claimed blocks with many expired tombstones. */
  #spent(afterMs: number): UnclaimedPage['spent'] {
    const spent: UnclaimedPage['spent'] = []
    for (const key of [...this.#slots.values()].flatMap((held) => [...held.keys()])) {
      const { claims, replicas, size } = this.stat(key) as BlockStat
      if (!claims.some(({ live }) => live)) continue
      const old = claims.filter((claim) => !claim.live && this.#tombstoneAgeMs(key, [claim]) >= afterMs)
      if (old.length < SPENT_LEAST) continue
      spent.push({ key, replicas, size, claims: old, forMs: this.#tombstoneAgeMs(key, old) })
    }
    return spent
  }

  /** Lists collected blocks in a single page, since a memory store is small. */
  unclaimed(options: UnclaimedOptions): UnclaimedPage {
    const { collected, fromSlot, spentAfterMs = Number.POSITIVE_INFINITY } = options
    const blocks: UnclaimedPage['blocks'] = []
    const spent = collected ? this.#spent(spentAfterMs) : []
    if (collected) {
      for (const [key, claims] of this.#collected) {
        if (slotOf(key) < fromSlot) continue
        const copy = { key, replicas: replicasOf(claims), size: 0, claims: sharedClaims(claims) }
        blocks.push({ ...copy, forMs: this.#tombstoneAgeMs(key, claims) })
      }
      return { blocks, spent, next: undefined }
    }
    const { slots, next, version } = this.#unclaimed.slots(options)
    for (const slot of slots) {
      const all = this.list(slot, { limit: Number.POSITIVE_INFINITY })
      for (const copy of all.filter(({ key }) => isUnclaimed(this.claims(key)))) {
        blocks.push({ ...copy, forMs: this.#tombstoneAgeMs(copy.key, copy.claims) })
      }
    }
    return { blocks, spent, slots, next, version }
  }

  /** Totals of the unclaimed blocks that are held. */
  get unclaimedTotal(): UnclaimedTotal {
    return this.#unclaimed.total
  }

  set(key: BlockKey, size: number, claims: readonly HeldClaim[], tombstoneAgeMs = 0): void {
    const since = this.#dated(key, claims, tombstoneAgeMs)
    this.remove(key)
    this.#collected.delete(key)
    if (since.size > 0) this.#tombstonedMs.set(key, since)
    const slot = slotOf(key)
    const keys = this.#slots.get(slot) ?? new Map<BlockKey, Held>()
    this.#slots.set(slot, keys.set(key, { size, claims }))
    this.#count(key, 1)
    this.blocks++
    this.bytes += size
  }

  remove(key: BlockKey): void {
    this.#collected.delete(key)
    this.#tombstonedMs.delete(key)
    const held = this.stat(key)
    if (held === undefined) return
    this.#count(key, -1)
    this.#slots.get(slotOf(key))?.delete(key)
    this.blocks--
    this.bytes -= held.size
  }

  /** All blocks that a mirror's live claim retains. */
  mirrored(mirror: string, fromSlot: number): BlockKey[] {
    const slots = [...this.#slots].filter(([slot]) => slot >= fromSlot)
    const keys = slots.flatMap(([, held]) => [...held.keys()])
    return keys.filter((key) => this.isMirrored(key, mirror))
  }

  isMirrored(key: BlockKey, mirror: string): boolean {
    return this.claims(key).some(({ claimant, live }) => live && claimant === mirror)
  }

  changes(limit: number, options: SummaryOptions | undefined): Promise<SlotSummary[]> {
    return this.#changes.take(limit, options)
  }

  /** Reports a held block that was just added (1), or is about to be removed (-1). */
  #count(key: BlockKey, sign: 1 | -1): void {
    if (isMirrorsOnly(this.claims(key))) return
    const block = this.#fingerprinted(key)
    this.#changes.changed(key, sign > 0 ? undefined : block, sign > 0 ? block : undefined)
    if (countedUnder(block) !== UNCLAIMED_N) return
    this.#unclaimed.add(slotOf(key), sign, sign * block.size)
    this.#unclaimed.relist(slotOf(key))
  }

  #fingerprinted(key: BlockKey): Fingerprinted {
    return { ...(this.stat(key) as BlockStat), mirrored: isMirrored(this.claims(key)) }
  }

  /** A memory store is small, so it computes summaries from scratch. */
  #summarize(slot: number, options: SummaryOptions | undefined): readonly SlotSummary[] {
    const digest = slotDigest(slot, options)
    for (const { key } of this.list(slot, { limit: Number.POSITIVE_INFINITY }))
      digest.add(this.#fingerprinted(key))
    return digest.summaries()
  }
}

/** Encoded size of the claims. */
export function claimsBytes(claims: readonly HeldClaim[]): number {
  return encode(claimsCodec, [...claims]).length
}
