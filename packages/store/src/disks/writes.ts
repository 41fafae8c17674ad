/**
 * The router's write path: splits a write by disk. When a disk refuses its part, the part's slots move to
 * another disk and the part is written there.
 */
import { type BlockKey, CairnError, isUnclaimed, slotOf } from '@cairn/core'
import { createCallOrder } from '../blocks/call-order.ts'
import { unite } from '../contract/claims.ts'
import type { Entry } from '../contract/store.ts'
import { findCorrupt, isSmallUnverified, throwMismatch, verifyLarge } from '../segments/verify.ts'
import { type Disk, DiskRefusal, type DiskSet } from './disk-set.ts'
import type { Mover } from './mover.ts'
import type { Volume } from './volume.ts'

/** Attempts of a write, besides one per disk. Each may move a batch of slots, which takes about a second. */
const ATTEMPTS = 3

interface Keyed {
  key: BlockKey
}
type Write<I> = (store: Volume, items: readonly I[]) => Promise<void>

/** The items by the disk of their slot, each group in the given order. */
export function byDisk<I>(
  set: DiskSet,
  items: readonly I[],
  slotOfItem: (item: I) => number
): Map<Disk, I[]> {
  return Map.groupBy(items, (item) => set.ownerOf(slotOfItem(item)))
}

export class Writes {
  readonly #set: DiskSet
  readonly #mover: Mover
  readonly #order = createCallOrder()

  constructor(set: DiskSet, mover: Mover) {
    this.#set = set
    this.#mover = mover
  }

  /** Checks all entries before any disk writes, so that a bad put stores nothing. */
  async put(input: readonly Entry[], absent: Set<BlockKey> | undefined): Promise<void> {
    const entries = unite(input)
    const bare = absent
      ? []
      : entries.filter(({ bytes, claims }) => bytes === undefined && !isUnclaimed(claims))
    const isUnverified = entries.some(({ bytes, verified }) => bytes !== undefined && !verified)
    const check = async (): Promise<void> => {
      await Promise.all([bare.length > 0 && this.#mustHold(bare), verify(entries)])
    }
    const verified = entries.map((entry): Entry => (entry.verified ? entry : { ...entry, verified: true }))
    const put: Write<Entry> = (store, batch) => store.put(batch, absent)
    await this.write(verified, put, isUnverified || bare.length > 0 ? check : undefined)
  }

  /** @throws CairnError NOT_FOUND */
  async #mustHold(entries: readonly Entry[]): Promise<void> {
    const set = this.#set
    const earlier = set.gate.settled()
    const firstAbsent = async (): Promise<BlockKey | undefined> => {
      for (const [disk, batch] of byDisk(set, entries, ({ key }) => slotOf(key))) {
        const heads = await set.call(disk, (store) => store.heads(batch.map(({ key }) => key)))
        const key = batch.find((_, i) => heads[i] === undefined)?.key
        if (key !== undefined) return key
      }
      return undefined
    }
    if ((await firstAbsent()) === undefined) return
    await earlier // one of them may be storing the block
    const key = await firstAbsent()
    if (key === undefined) return
    throw new CairnError('NOT_FOUND', `cannot add claims to block ${key}: it is not stored here`, {
      hint: 'send the block together with its claims'
    })
  }

  async write<I extends Keyed>(
    items: readonly I[],
    write: Write<I>,
    check?: () => Promise<void>
  ): Promise<void> {
    const set = this.#set
    let rest = items
    let unchecked = check
    for (let attempt = 1; rest.length > 0; attempt++) {
      const refusals = new Map<DiskRefusal, I[]>()
      const batch = rest
      const submit = (): Promise<void> => {
        unchecked = undefined
        return this.#submit(batch, write, refusals)
      }
      const keys = batch.map(({ key }) => key)
      try {
        await set.gate.write(batch, () => this.#order.run(keys, unchecked?.(), submit))
      } catch (cause) {
        if (!(cause instanceof DiskRefusal)) throw cause
        refusals.set(cause, [...batch]) // a disk went offline during the check
      }
      for (const [refusal, refused] of refusals) {
        const mayRetry = attempt < ATTEMPTS + set.disks.length && (await this.#reroute(refusal, refused))
        if (!mayRetry) throw errorOf(refusal)
      }
      rest = [...refusals.values()].flat()
    }
    if (!set.isSaved) await set.save()
  }

  /** Waits for every disk, even after a failure: the caller may reuse the bytes once the write settles. */
  async #submit<I extends Keyed>(items: readonly I[], write: Write<I>, refusals: Map<DiskRefusal, I[]>) {
    const groups = [...byDisk(this.#set, items, ({ key }) => slotOf(key))]
    const calls = groups.map(([disk, batch]) => this.#set.call(disk, (store) => write(store, batch)))
    for (const [i, call] of (await Promise.allSettled(calls)).entries()) {
      if (call.status === 'fulfilled') continue
      if (!(call.reason instanceof DiskRefusal)) throw call.reason
      refusals.set(call.reason, groups[i]?.[1] ?? [])
    }
  }

  /** Whether the refused items may now have another disk. */
  async #reroute({ disk, error }: DiskRefusal, items: readonly Keyed[]): Promise<boolean> {
    if (error === undefined) return this.#set.online().length > 0
    try {
      return await this.#mover.spill(
        disk,
        items.map(({ key }) => slotOf(key))
      )
    } catch (cause) {
      if (cause instanceof DiskRefusal) return true
      throw cause
    }
  }
}

/** @throws CairnError BLOCK_CORRUPT, BLOCK_TOO_LARGE, BUSY */
async function verify(entries: readonly Entry[]): Promise<void> {
  const small = entries.filter(isSmallUnverified)
  const [wrong] = await Promise.all([findCorrupt(small), verifyLarge(entries)])
  for (const { key, bytes } of wrong) throwMismatch(key, bytes)
}

function errorOf({ disk, error }: DiskRefusal): CairnError {
  if (error?.code === 'FULL') {
    return new CairnError('FULL', `the disk ${disk.record.path} is full, and no other disk could take over`, {
      cause: error,
      hint: 'nothing is lost, and other nodes store new data; to store more here: cairn disk add PATH'
    })
  }
  if (error !== undefined) return error
  return new CairnError('READ_ONLY', 'none of the disks of this node is usable', {
    hint: 'cairn disk ls shows what is wrong with each'
  })
}
