/**
 * A holder's account of each owner. A block is charged once to every person with a live claim on it. Each
 * write of the store is followed by a look at its blocks, so an ended claim frees quota at once. Looks and
 * the steps of a recount run one at a time, and therefore count nothing twice.
 */
import {
  type BlockKey,
  chargeOf,
  createLru,
  type PeerId,
  type Persons,
  payersAmong,
  SLOTS,
  slotOf
} from '@cairn/core'
import type { BlockHead, Store } from '@cairn/store'
import { serialQueue } from '../base/serial-queue.ts'
import { blocksIn, ownerOf } from '../blocks/owners.ts'

/** Claimants whose owners are remembered, at some 200 bytes each. A guess. */
const CLAIMANTS_MAX = 100_000
/** Slots in one step of a recount. Writes wait for a step. */
const STEP_SLOTS = 512

/** Charged bytes by owner. */
export interface Balances {
  readonly all: Map<PeerId, number>
  /** Without surplus replicas, which a holder retains for its own convenience. */
  readonly held: Map<PeerId, number>
  /** Whether `held` includes a slot. That follows the placement at the time of the count. */
  isHeld(slot: number): boolean
  /** The fraction of all slots that `held` includes. */
  readonly share: number
}

/** The stored form of balances. */
export interface Totals extends Pick<Balances, 'all' | 'held'> {
  /** 1 for each slot that `held` includes. */
  readonly heldSlots: Uint8Array
}

export interface Accounts {
  /** The store, with its writes accounted for. */
  readonly store: Store
  /** Undefined until the first count has ended. */
  balances(): Balances | undefined
  /** Undefined also while a write is in progress. */
  totals(): Totals | undefined
  /** The owners that pay for each block already. */
  payers(keys: readonly BlockKey[]): Promise<ReadonlySet<PeerId>[]>
  /** Scans the index, for changes of the placement and for lost blocks. Calls must not overlap. */
  recount(isHeld: (slot: number) => boolean): Promise<void>
}

interface Charge {
  readonly owners: ReadonlySet<PeerId>
  readonly bytes: number
}

interface Count extends Balances, Totals {
  /** It covers the slots below this one. */
  endSlot: number
  share: number
}

interface AccountOptions {
  /** The totals of the previous run, which describe the store as it is now. */
  saved?: Totals | undefined
  claimantsMax?: number | undefined
}

export function createAccounts(
  store: Store,
  persons: Persons,
  { saved, claimantsMax = CLAIMANTS_MAX }: AccountOptions = {}
): Accounts {
  const serial = serialQueue()
  const owners = createLru<string, PeerId>({ max: claimantsMax })
  /** The blocks that are being written, with the charge that the counts include. */
  const open = new Map<BlockKey, { writers: number; charge: Charge }>()
  let current = saved && countOf(saved, SLOTS)
  let next: Count | undefined
  let writes = 0

  const chargeFor = async (head: BlockHead | undefined): Promise<Charge> => {
    const found = new Set<PeerId>()
    if (head === undefined) return { owners: found, bytes: 0 }
    for (const { claimant } of head.claims.filter(({ live }) => live)) {
      const owner = owners.get(claimant) ?? (await ownerOf(store, claimant, head.key))
      if (owner === undefined) continue // deleted meanwhile
      owners.set(claimant, owner)
      found.add(owner)
    }
    return { owners: payersAmong(persons, found), bytes: chargeOf(head.size) }
  }
  const chargesFor = async (keys: readonly BlockKey[]): Promise<Charge[]> => {
    const charges: Charge[] = []
    for (const head of await store.heads(keys)) charges.push(await chargeFor(head))
    return charges
  }
  const begin = async (keys: readonly BlockKey[]): Promise<void> => {
    const charges = await chargesFor(keys)
    for (const [i, key] of keys.entries()) {
      const { writers = 0, charge = charges[i] as Charge } = open.get(key) ?? {}
      open.set(key, { writers: writers + 1, charge })
    }
  }
  const end = async (keys: readonly BlockKey[]): Promise<void> => {
    const blocks = keys.map((key) => open.get(key) as { writers: number; charge: Charge })
    for (const [i, block] of blocks.entries()) if (--block.writers === 0) open.delete(keys[i] as BlockKey)
    const charges = await chargesFor(keys)
    for (const [i, block] of blocks.entries()) {
      const [slot, charge] = [slotOf(keys[i] as BlockKey), charges[i] as Charge]
      for (const count of [current, next]) {
        if (count === undefined || slot >= count.endSlot) continue
        book(count, slot, block.charge, -1)
        book(count, slot, charge, 1)
      }
      block.charge = charge
    }
  }
  const accounted = async (keys: readonly BlockKey[], write: () => Promise<void>): Promise<void> => {
    writes++
    try {
      await serial(() => begin(keys))
      await write().finally(() => serial(() => end(keys)))
    } finally {
      writes--
    }
  }
  const step = async (count: Count, isHeld: (slot: number) => boolean): Promise<void> => {
    const [from, to] = [count.endSlot, count.endSlot + STEP_SLOTS]
    for (let slot = from; slot < to; slot++) {
      if (!isHeld(slot)) continue
      count.heldSlots[slot] = 1
      count.share += 1 / SLOTS
    }
    for await (const heads of blocksIn(store, from, to)) {
      for (const head of heads)
        if (!open.has(head.key)) book(count, slotOf(head.key), await chargeFor(head), 1)
    }
    for (const [key, { charge }] of open) {
      const slot = slotOf(key)
      if (slot >= from && slot < to) book(count, slot, charge, 1)
    }
    count.endSlot = to
  }
  const keysOf = (items: readonly { key: BlockKey }[]) => items.map(({ key }) => key)
  return {
    store: {
      ...store,
      put: (entries, absent) => accounted(keysOf(entries), () => store.put(entries, absent)),
      delete: (keys) => accounted(keys, () => store.delete(keys)),
      letGo: (copies) => accounted(keysOf(copies), () => store.letGo(copies))
    },
    balances: () => current,
    totals: () => (writes === 0 ? current : undefined),
    payers: async (keys) => (await chargesFor(keys)).map((charge) => charge.owners),
    async recount(isHeld) {
      const count = countOf({ all: new Map(), held: new Map(), heldSlots: new Uint8Array(SLOTS) }, 0)
      next = count
      try {
        while (count.endSlot < SLOTS) await serial(() => step(count, isHeld))
        current = count
      } finally {
        next = undefined
      }
    }
  }
}

function countOf({ all, held, heldSlots }: Totals, endSlot: number): Count {
  const isHeld = (slot: number) => heldSlots[slot] === 1
  const share = heldSlots.reduce((sum, one) => sum + one, 0) / SLOTS
  return { all, held, isHeld, share, endSlot, heldSlots }
}

function book({ all, held, isHeld }: Count, slot: number, { owners, bytes }: Charge, sign: 1 | -1): void {
  for (const sums of isHeld(slot) ? [all, held] : [all])
    for (const owner of owners) addTo(sums, owner, sign * bytes)
}

export function addTo(sums: Map<PeerId, number>, owner: PeerId, bytes: number): void {
  const sum = (sums.get(owner) ?? 0) + bytes
  if (sum > 0) sums.set(owner, sum)
  else sums.delete(owner)
}
