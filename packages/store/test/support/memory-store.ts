/**
 * The in-memory `Store`, for tests. It meets the same contract as the disk store, except
 * for durability.
 */
import {
  type BlockKey,
  type HeldClaim,
  isInRange,
  isMirrorClaim,
  isMirrored,
  isUnchanged,
  isUnclaimed,
  sharedClaims,
  slotOfRange
} from '@cairn/core'
import { toStoredForm } from '../../src/blocks/stored-form.ts'
import type {
  BlockHead,
  BlockStat,
  Entry,
  KnownCopy,
  ListOptions,
  Store,
  StoreOptions
} from '../../src/contract/store.ts'
import { fullError } from '../../src/segments/disk-errors.ts'
import { matches } from '../../src/segments/verify.ts'
import { claimsBytes, Ledger } from './ledger.ts'

interface Memory {
  ledger: Ledger
  blocks: Map<BlockKey, Uint8Array>
  /** Bytes of blocks and of claims, as a disk would need for them. */
  used: number
  /** The last put was rejected for lack of space, and nothing has been removed since. */
  full: boolean
}

export function memoryStore({ capacity, onLost, nowMs = () => performance.now() }: StoreOptions): Store {
  const memory: Memory = { ledger: new Ledger(nowMs), blocks: new Map(), used: 0, full: false }
  let closed = false
  const usable = (): Memory => {
    if (closed) throw new RangeError('the store is closed')
    return memory
  }
  const each = <T>(all: readonly T[], change: (memory: Memory, one: T) => void): void => {
    const open = usable()
    for (const one of all) change(open, one)
  }
  return {
    async put(input, absent) {
      const entries = [...input]
      if (entries.some(({ uncompressedSize }) => uncompressedSize !== undefined))
        await toStoredForm(entries, false)
      put(usable(), { entries, absent }, capacity)
    },
    get: async (key) => verified(usable(), key, onLost)?.slice(),
    getMany(keys) {
      return Promise.all(keys.map((key) => this.get(key)))
    },
    async read(keys) {
      const all = await this.getMany(keys)
      return all.map((bytes, i) => {
        const stat = memory.ledger.stat(keys[i] as BlockKey)
        return bytes && stat && { bytes, claims: stat.claims }
      })
    },
    stat: async (key) => usable().ledger.stat(key),
    verified: async (key) => verified(usable(), key, onLost) && memory.ledger.stat(key),
    async heads(keys) {
      const { ledger } = usable()
      return keys.map((key) => headOf(memory, ledger.stat(key)))
    },
    known: async (key) => usable().ledger.known(key),
    async knownMany(keys) {
      const { ledger } = usable()
      return keys.map((key) => ledger.known(key))
    },
    async knownHeads(keys) {
      const { ledger } = usable()
      return keys.map((key) => withoutProofs(ledger.known(key)))
    },
    list: async (slot, options) => heads(usable(), slot, options),
    async lists(slots, limit) {
      const open = usable()
      return new Map(slots.map((slot) => [slot, heads(open, slot, { limit })]))
    },
    async listRanges(ranges, limit) {
      const open = usable()
      return ranges.map((range) => {
        const all = heads(open, slotOfRange(range), { limit: Number.POSITIVE_INFINITY })
        return all.filter(({ key }) => isInRange(key, range)).slice(0, limit)
      })
    },
    ended: async (options) => usable().ledger.unclaimed(options),
    endedTotal: () => usable().ledger.unclaimedTotal,
    delete: async (keys) => each(keys, remove),
    letGo: async (copies) => each(copies, trimCopy),
    collect: async (copies) => each(copies, collect),
    forget: async (copies) => each(copies, forget),
    async mirroredSizes(keys, claimant) {
      const { ledger, blocks } = usable()
      return keys.map((key) => (ledger.isMirrored(key, claimant) ? blocks.get(key)?.length : undefined))
    },
    async listMirrored({ claimant, fromSlot }) {
      return { keys: usable().ledger.mirrored(claimant, fromSlot), next: undefined }
    },
    unmirror: async (entries) => each(entries, (_, entry) => unmirror(memory, entry, capacity)),
    changes: async (limit, options) => usable().ledger.changes(limit, options),
    usage() {
      const { ledger, used, full } = memory
      return { blocks: ledger.blocks, bytes: ledger.bytes, diskBytes: used, capacity, full, readOnly: false }
    },
    async close() {
      closed = true
    }
  }
}

function put(
  memory: Memory,
  { entries, absent }: { entries: readonly Entry[]; absent?: Set<BlockKey> | undefined },
  capacity: number
): void {
  const { ledger, blocks } = memory
  const plan = ledger.plan(entries, absent)
  let more = 0
  for (const { key, bytes, claims } of plan) {
    const before = blocks.has(key) ? ledger.claims(key) : (ledger.known(key)?.claims ?? [])
    more += (bytes?.length ?? 0) + claimsBytes(claims) - claimsBytes(before)
  }
  memory.full = more > 0 && memory.used + more > capacity
  if (memory.full) throw fullError(capacity)
  for (const { key, bytes, claims, tombstoneAgeMs } of plan) {
    if (bytes !== undefined) blocks.set(key, new Uint8Array(bytes)) // slice() of a Buffer is a view
    const held = blocks.get(key)
    if (held === undefined) ledger.collect(key, claims, tombstoneAgeMs)
    else ledger.set(key, held.length, claims, tombstoneAgeMs)
  }
  memory.used += more
}

function remove(memory: Memory, key: BlockKey): void {
  const { ledger, blocks } = memory
  const known = ledger.known(key)
  if (known === undefined) return
  const claims = known.held ? ledger.claims(key) : known.claims
  memory.used -= (blocks.get(key)?.length ?? 0) + claimsBytes(claims)
  blocks.delete(key)
  ledger.remove(key)
  memory.full = false
}

/** Returns verified bytes. A corrupt copy is removed and reported to `onLost`. */
function verified(memory: Memory, key: BlockKey, onLost: StoreOptions['onLost']): Uint8Array | undefined {
  const bytes = memory.blocks.get(key)
  if (bytes === undefined || matches(key, bytes)) return bytes
  const replicas = memory.ledger.stat(key)?.replicas
  remove(memory, key)
  onLost?.(key, replicas)
  return undefined
}

function withoutProofs<T extends { claims: readonly HeldClaim[] }>(block: T | undefined) {
  return block && { ...block, claims: block.claims.map(({ proof: _, ...head }) => head) }
}

function headOf({ ledger }: Memory, stat: BlockStat | undefined): BlockHead | undefined {
  const head = withoutProofs(stat)
  return head && isMirrored(ledger.claims(head.key)) ? { ...head, mirrored: true } : head
}

function heads(memory: Memory, slot: number, options: ListOptions): BlockHead[] {
  return memory.ledger.list(slot, options).map((stat) => headOf(memory, stat) as BlockHead)
}

function trimCopy(memory: Memory, { key, claims }: KnownCopy): void {
  const held = memory.ledger.stat(key)
  if (held === undefined || isMirrored(memory.ledger.claims(key))) return
  if (isUnchanged(held.claims, claims)) remove(memory, key)
}

/** Deletes the block and keeps its tombstones. */
function collect(memory: Memory, { key, claims }: KnownCopy): void {
  const { ledger, blocks } = memory
  const held = ledger.stat(key)
  if (held === undefined || !isUnclaimed(ledger.claims(key)) || !isUnchanged(held.claims, claims)) return
  memory.used -= held.size + claimsBytes(ledger.claims(key)) - claimsBytes(held.claims)
  blocks.delete(key)
  ledger.collect(key, held.claims)
  memory.full = false
}

/** Drops tombstones: all of a collected block, or the given ones of a block that is still claimed. */
function forget(memory: Memory, { key, claims }: KnownCopy): void {
  const { ledger, blocks } = memory
  const known = ledger.known(key)
  if (known === undefined) return
  if (!known.held) {
    if (isUnchanged(known.claims, claims)) remove(memory, key)
    return
  }
  const all = ledger.claims(key)
  const rest = all.filter(({ claimant }) => !claims.some((one) => one.claimant === claimant))
  if (!sharedClaims(rest).some(({ live }) => live) || !isUnchanged(all, [...rest, ...claims])) return
  memory.used -= claimsBytes(all) - claimsBytes(rest)
  ledger.set(key, blocks.get(key)?.length ?? 0, rest)
}

/** Ends a mirror's claim, and deletes the block if no other claim retains it. */
function unmirror(memory: Memory, { key, claim }: { key: BlockKey; claim: HeldClaim }, capacity: number) {
  const claims = memory.ledger.claims(key)
  const own = claims.find(({ claimant }) => claimant === claim.claimant)
  if (own === undefined || own.sequence > claim.sequence) return
  const rest = claims.filter((one) => one !== own)
  if (rest.some((one) => one.live || !isMirrorClaim(one)))
    put(memory, { entries: [{ key, claims: [claim] }] }, capacity)
  else remove(memory, key)
}
