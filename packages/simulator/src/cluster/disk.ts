/**
 * Simulated disk: blocks, claims and changed slots. Blocks have no bytes; a key stands for them, and a flag
 * marks corruption.
 * A write is readable and survives a crash only after a sync. A lying disk acknowledges a sync early, and a
 * power cut before the real sync undoes the write.
 */
import {
  type BlockKey,
  type Copy,
  type Crypto,
  claimsDigest,
  type FingerprintScheme,
  fingerprintOf,
  type HeldClaim,
  isMirrored,
  isMirrorsOnly,
  isUnclaimed,
  type Listed,
  mergeClaims,
  replicasOf,
  SLOTS,
  type SlotSummary,
  sharedClaims,
  slotOf,
  sumsOf,
  TRACKED_BLOCKS_MIN
} from '@cairn/core'

export interface SimulatedBlock {
  size: number
  claims: HeldClaim[]
  corrupt: boolean
  /** On a lying disk: when this write becomes durable, and the version that an earlier power cut restores. */
  firmAtMs: number
  before: SimulatedBlock | undefined
}

/** A write waiting for the next sync. */
interface Written {
  key: BlockKey
  size: number
  claims: readonly HeldClaim[]
  corrupt: boolean
}

export interface SimulatedDisk {
  readonly blocks: Map<BlockKey, SimulatedBlock>
  readonly slots: Map<number, Set<BlockKey>>
  readonly changed: Set<number>
  /** The keys that changed in each slot since its last summary, and the scheme of the last summaries. */
  readonly changedKeys: Map<number, Set<BlockKey>>
  scheme: FingerprintScheme
  /** The partitions reported as non-empty, so that an emptied slot is reported once. */
  readonly reported: Set<number>
  readonly written: Written[]
  /** The tombstones of blocks that were collected. */
  readonly collected: Map<BlockKey, HeldClaim[]>
  /** When the disk first saw that a claim had ended, by key and claimant. */
  readonly tombstonedMs: Map<BlockKey, Map<string, number>>
  /** Corrupt replicas, for the scrubber to find. */
  readonly rotten: Set<BlockKey>
  /** Incremented on each change of blocks, claims or tombstones. */
  version: number
  /** The cached result of `listUnclaimed`, and the version that it is for. */
  readonly unclaimedCache: { version: number; held: Copy[]; collected: Copy[] }
  /** Capacity in blocks. */
  limit: number
  syncMs: number
  /** How long before durability the disk acknowledges a sync, ms. 0 for an honest disk. */
  lieMs: number
  /** On a lying node: the blocks that it has discarded but still reports as held. */
  readonly dropped: Set<BlockKey>
  readonly sha256: Crypto['sha256']
}

export function createDisk(sha256: Crypto['sha256']): SimulatedDisk {
  return {
    blocks: new Map(),
    slots: new Map(),
    changed: new Set(),
    changedKeys: new Map(),
    scheme: 'sorted',
    reported: new Set(),
    written: [],
    collected: new Map(),
    tombstonedMs: new Map(),
    rotten: new Set(),
    version: 0,
    unclaimedCache: { version: -1, held: [], collected: [] },
    limit: Number.POSITIVE_INFINITY,
    syncMs: SYNC_MS,
    lieMs: 0,
    dropped: new Set(),
    sha256
  }
}

/** The approximate sync time of an SSD, ms. */
export const SYNC_MS = 2

export function write(
  disk: SimulatedDisk,
  key: BlockKey,
  { size, claims, corrupt = false }: { size: number; claims: readonly HeldClaim[]; corrupt?: boolean }
): void {
  disk.written.push({ key, size, claims, corrupt })
}

/** Completes a sync: all pending writes become durable, or a lying disk reports that they are. */
export function sync(disk: SimulatedDisk, nowMs: number): void {
  for (const { key, size, claims, corrupt } of disk.written.splice(0)) {
    const known = disk.blocks.get(key)
    const isCorrupt = known?.corrupt ?? corrupt // an existing block gets the claims but is not rewritten
    store(disk, key, size, claims)
    const block = disk.blocks.get(key) as SimulatedBlock
    block.firmAtMs = nowMs + disk.lieMs
    block.before = disk.lieMs > 0 ? known : undefined
    if (isCorrupt) rot(disk, key)
  }
}

/** Simulates a process crash: unsynced writes are lost. */
export function tear(disk: SimulatedDisk): void {
  disk.written.length = 0
}

/** Simulates a power cut: a lying disk also loses acknowledged writes that were not yet durable. */
export function cutPower(disk: SimulatedDisk, nowMs: number): void {
  tear(disk)
  for (const [key, block] of disk.blocks) {
    if (block.firmAtMs <= nowMs) continue
    disk.version++
    let surviving = block.before
    while (surviving !== undefined && surviving.firmAtMs > nowMs) surviving = surviving.before
    if (surviving !== undefined) disk.blocks.set(key, surviving)
    else erase(disk, key)
  }
}

/** A snapshot of the disk, to be restored later as a stale backup. */
export function copyOf(disk: SimulatedDisk): SimulatedDisk {
  const copy = createDisk(disk.sha256)
  for (const [key, claims] of disk.collected) copy.collected.set(key, claims)
  for (const [key, since] of disk.tombstonedMs) copy.tombstonedMs.set(key, new Map(since))
  for (const [key, block] of disk.blocks) {
    const { size, claims, corrupt } = block
    store(copy, key, size, claims)
    Object.assign(copy.blocks.get(key) as SimulatedBlock, { corrupt })
    if (corrupt) copy.rotten.add(key)
  }
  return Object.assign(copy, { limit: disk.limit, syncMs: disk.syncMs, lieMs: disk.lieMs })
}

export function rot(disk: SimulatedDisk, key: BlockKey): void {
  const block = disk.blocks.get(key)
  if (block === undefined) return
  block.corrupt = true
  disk.rotten.add(key)
  disk.version++
}

export function store(disk: SimulatedDisk, key: BlockKey, size: number, claims: readonly HeldClaim[]): void {
  const known = disk.blocks.get(key)
  const merged = mergeClaims(known?.claims ?? disk.collected.get(key) ?? [], claims)
  disk.version++
  disk.collected.delete(key)
  disk.blocks.set(key, { size, claims: merged, corrupt: false, firmAtMs: 0, before: undefined })
  disk.rotten.delete(key)
  const slot = slotOf(key)
  const keys = disk.slots.get(slot) ?? new Set()
  disk.slots.set(slot, keys.add(key))
  flagChanged(disk, key)
}

export function flagChanged({ changed, changedKeys }: SimulatedDisk, key: BlockKey): void {
  const slot = slotOf(key)
  changed.add(slot)
  changedKeys.set(slot, (changedKeys.get(slot) ?? new Set()).add(key))
}

/** Adds claims to a block that is held. */
export function addClaims(disk: SimulatedDisk, key: BlockKey, claims: readonly HeldClaim[]): void {
  const block = disk.blocks.get(key)
  if (block === undefined) return
  block.claims = mergeClaims(block.claims, claims)
  disk.version++
  flagChanged(disk, key)
}

export function hasCapacity({ blocks, written, limit }: SimulatedDisk): boolean {
  return blocks.size + written.length < limit
}

export function erase(disk: SimulatedDisk, key: BlockKey): void {
  disk.version++
  disk.blocks.delete(key)
  disk.rotten.delete(key)
  disk.slots.get(slotOf(key))?.delete(key)
  flagChanged(disk, key)
}

/** Implements `list-copies`: the replicas of these partitions. */
export function listCopies(
  { slots, blocks }: SimulatedDisk,
  partitions: readonly { slot: number; replicas: number }[],
  limit: number
): Copy[] {
  const copies: Copy[] = []
  for (const { slot, replicas } of partitions) {
    for (const key of [...(slots.get(slot) ?? [])].sort()) {
      const { claims: all } = blocks.get(key) as SimulatedBlock
      const claims = sharedClaims(all)
      if (isMirrored(all) || isMirrorsOnly(all)) continue
      if (!isUnclaimed(claims) && replicasOf(claims) === replicas) copies.push({ key, replicas, claims })
    }
  }
  return copies.slice(0, limit)
}

/** Deletes a block, and keeps its tombstones. */
export function collect(disk: SimulatedDisk, key: BlockKey, claims: HeldClaim[]): void {
  disk.version++
  disk.collected.set(key, claims)
}

/** The blocks whose claims have all ended, both held and collected. */
export function listUnclaimed(disk: SimulatedDisk): { held: readonly Copy[]; collected: readonly Copy[] } {
  const { version, blocks, collected, unclaimedCache } = disk
  if (unclaimedCache.version === version) return unclaimedCache // called every second, and seldom changes
  const held = [...blocks].flatMap(([key, { claims }]) => unclaimedOf(key, claims))
  const collectedCopies = [...collected].flatMap(([key, claims]) => unclaimedOf(key, claims))
  return Object.assign(unclaimedCache, { version, held, collected: collectedCopies })
}

function unclaimedOf(key: BlockKey, claims: readonly HeldClaim[]): Copy[] {
  if (!isUnclaimed(claims) || isMirrorsOnly(claims)) return []
  return [{ key, claims: sharedClaims(claims), replicas: replicasOf(claims) }]
}

/** The blocks of a slot that follow a key, in the order of keys. */
export function listSlot(
  disk: SimulatedDisk,
  slot: number,
  after: BlockKey | undefined,
  limit: number
): (Listed & { replicas: number })[] {
  const held = [...(disk.slots.get(slot) ?? [])].filter(
    (key) => !isMirrorsOnly(disk.blocks.get(key)?.claims ?? [])
  )
  const keys = held.sort().filter((key) => after === undefined || key > after)
  return keys.slice(0, limit).map((key) => {
    const { size, claims: all } = disk.blocks.get(key) as SimulatedBlock
    const claims = sharedClaims(all)
    const replicas = isUnclaimed(claims) ? 0 : replicasOf(claims)
    return { key, size, replicas, claims: claimsDigest(claims, disk.sha256) }
  })
}

/** Summaries of the slots that changed since the last call. After a change of scheme, that is all. */
export function summaries(disk: SimulatedDisk, scheme = disk.scheme): SlotSummary[] {
  const found: SlotSummary[] = []
  const slots = scheme === disk.scheme ? disk.changed : new Set([...disk.changed, ...disk.slots.keys()])
  disk.scheme = scheme
  for (const slot of slots) {
    const changedKeys = [...(disk.changedKeys.get(slot) ?? [])]
    const isLarge = (disk.slots.get(slot)?.size ?? 0) >= TRACKED_BLOCKS_MIN
    const isTracked = changedKeys.length > 0 ? isLarge : !disk.changed.has(slot)
    disk.changedKeys.delete(slot)
    const byReplicas = new Map<number, BlockKey[]>()
    for (const key of [...(disk.slots.get(slot) ?? [])].sort()) {
      const all = disk.blocks.get(key)?.claims ?? []
      const claims = sharedClaims(all)
      if (isMirrorsOnly(all) || isUnclaimed(claims)) continue
      const replicas = replicasOf(claims)
      byReplicas.set(replicas, [...(byReplicas.get(replicas) ?? []), key])
    }
    for (let replicas = 1; replicas <= 32; replicas++) {
      const keys = byReplicas.get(replicas)
      const partition = replicas * SLOTS + slot
      if (keys === undefined && !disk.reported.delete(partition)) continue
      if (keys !== undefined) disk.reported.add(partition)
      found.push({ ...summarise(disk, slot, replicas, keys ?? []), ...(isTracked && { changedKeys }) })
    }
  }
  disk.changed.clear()
  return found
}

function summarise(disk: SimulatedDisk, slot: number, replicas: number, keys: BlockKey[]): SlotSummary {
  const items = keys.map((key) => ({ key, claims: sharedClaims(disk.blocks.get(key)?.claims ?? []) }))
  const bytes = keys.reduce((sum, key) => sum + (disk.blocks.get(key)?.size ?? 0), 0)
  const { scheme, sha256 } = disk
  const sums =
    scheme === 'sum' ? sumsOf(items, 'secret', sha256) : { fingerprint: fingerprintOf(items, sha256) }
  return { slot, replicas, blocks: keys.length, bytes, ...sums }
}
