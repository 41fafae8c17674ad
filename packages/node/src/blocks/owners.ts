/** Owners of the claims in the local store. The index has only claimants, so owners are read from proofs. */
import { type BlockKey, createLru, ownerOfClaim, type PeerId, type Register } from '@cairn/core'
import type { BlockHead, Store } from '@cairn/store'
import type { Shell } from '../shell/shell.ts'

/** Slots per read, and blocks per slot and read. */
const SLOTS_READ = 512
const SLOT_BLOCKS = 1_024
/** Claimants whose owners are remembered, at about 300 bytes each. */
const CACHED_CLAIMANTS_MAX = 16_384

/** The blocks of these slots, some at a time. */
export async function* blocksIn(store: Store, first: number, end: number): AsyncGenerator<BlockHead[], void> {
  for (let from = first; from < end; from += SLOTS_READ) {
    const slots = Array.from({ length: Math.min(SLOTS_READ, end - from) }, (_, i) => from + i)
    const lists = await store.lists(slots, SLOT_BLOCKS)
    yield [...lists.values()].flat()
    for (const [slot, list] of lists) {
      for (let page = list; page.length === SLOT_BLOCKS;) {
        page = await store.list(slot, { after: (page.at(-1) as BlockHead).key, limit: SLOT_BLOCKS })
        yield page
      }
    }
  }
}

/** The owner of a claim, read from a block that has it. Undefined if the block was just deleted. */
export async function ownerOf(store: Store, claimant: string, key: BlockKey): Promise<PeerId | undefined> {
  const claim = (await store.known(key))?.claims.find((one) => one.claimant === claimant)
  return claim && ownerOfClaim(claim.proof)
}

/** The result gives the owners of the live claims on some blocks, by claimant. A private network has one. */
export function createOwnerLookup(shell: Pick<Shell, 'store' | 'claimer'>) {
  const cache = createLru<string, PeerId>({ max: CACHED_CLAIMANTS_MAX })
  return async (blocks: readonly { key: BlockKey; claims: readonly Register[] }[]) => {
    const { store, claimer } = shell
    const owners = new Map<string, PeerId>()
    for (const { key, claims } of blocks) {
      for (const { claimant, live } of claims) {
        if (!live || owners.has(claimant)) continue
        const owner = claimer.shared
          ? claimer.id
          : (cache.get(claimant) ?? (await ownerOf(store, claimant, key)))
        if (owner === undefined) continue
        cache.set(claimant, owner)
        owners.set(claimant, owner)
      }
    }
    return owners
  }
}
