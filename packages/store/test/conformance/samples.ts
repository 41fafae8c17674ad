/** Fixtures of the store contract: sample blocks and claims, and the store under test. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { type BlockKey, blockKey, CairnError, fromHex, type HeldClaim } from '@cairn/core'
import type { Store } from '@cairn/store'

/** A new, empty store for one check. */
export interface Opened {
  store: Store
  /** Closes the store and removes its data. */
  close: () => Promise<void>
  /** Closes and reopens the store. Absent if the store is not persistent. */
  reopen?: () => Promise<Store>
  /** Corrupts a block without the store's knowledge. Absent if that is impossible. */
  damage?: (key: BlockKey) => Promise<void>
}

export interface ContractOptions {
  capacity: number
  onLost: (key: BlockKey) => void
}

/** Enough capacity for every check, and above the minimum of a disk store. */
export const ROOMY_BYTES = 40 * 1024 * 1024

/** One check against a new store. `lost` collects the keys that the store reports to `onLost`. */
export type Check = (opened: Opened, lost: BlockKey[]) => Promise<void>
export type Checks = Readonly<Record<string, Check>>

/** A block of `size` bytes that is unique to `seed`, and its key. */
export function sampleBlock(seed: number, size = 100): { key: BlockKey; bytes: Uint8Array } {
  const bytes = new Uint8Array(size)
  const view = new DataView(bytes.buffer)
  for (let i = 0; i + 8 <= size; i += 8) {
    view.setUint32(i, seed)
    view.setUint32(i + 4, i)
  }
  return { key: sha256Key(bytes), bytes }
}

export type Sample = ReturnType<typeof sampleBlock>

/** A claim with a short proof. */
export function sampleClaim(claimant: string, claim: Partial<HeldClaim> = {}): HeldClaim {
  return { claimant, sequence: 1, live: true, replicas: 3, proof: fromHex(claimant), ...claim }
}

export const ONE = sampleClaim('01')
export const TWO = sampleClaim('02', { replicas: 5 })
export const TOMBSTONE = { ...ONE, sequence: 2, live: false }
/** The claim of a mirror. */
export const MIRRORS = sampleClaim('02'.repeat(33), { replicas: 1 })

function sha256Key(bytes: Uint8Array): BlockKey {
  return blockKey(Uint8Array.of(0x12, 32, ...hash('sha256', bytes, 'buffer')))
}

/** The seeds of 8-byte blocks in the slot of `sampleBlock(1)`. Finding them takes seven million hashes. */
const SAME_SLOT_SEEDS = [
  129618, 219130, 240087, 257515, 264750, 336867, 478440, 513791, 525388, 715687, 717082, 781151, 808622,
  845995, 940613, 1006466, 1007799, 1019321, 1106692, 1154571, 1255564, 1277808, 1462814, 1520666, 1520819,
  1544727, 1617437, 1710018, 1716995, 1763085, 1805379, 1821661, 1986736, 1987522, 2074585, 2098268, 2169700,
  2251773, 2271547, 2497771, 2508103, 2553854, 2560502, 2956120, 2982264, 3247582, 3251975, 3322275, 3374610,
  3395929, 3568340, 3646357, 3698957, 3723937, 3781624, 3844284, 3876316, 3901110, 3974250, 4020501, 4243818,
  4428273, 4568510, 4661312, 4709835, 4779551, 4816955, 4816983, 4921028, 4933288, 4962481, 5035036, 5397871,
  5416654, 5418894, 5485379, 5525646, 5532726, 5591388, 5646537, 5750047, 5821755, 5882306, 5892154, 5969568,
  6052967, 6084541, 6164617, 6198139, 6230722, 6240719, 6315565, 6450738, 6518776, 6554555, 6726149, 6767513,
  6916902, 7003156, 7140065, 7157071, 7228845, 7243396, 7285581, 7368127, 7370355, 7394994, 7410596, 7459448,
  7461117
]

/** `count` blocks of the same slot. */
export function sameSlot(count: number): Sample[] {
  assert.ok(count <= SAME_SLOT_SEEDS.length)
  return SAME_SLOT_SEEDS.slice(0, count).map((seed) => sampleBlock(seed, 8))
}

/** Yields the store, then the reopened store. */
export async function* nowAndReopened(store: Store, reopen?: () => Promise<Store>): AsyncGenerator<Store> {
  yield store
  if (reopen) yield await reopen()
}

/** Asserts that `work` fails with this code, and returns the error. */
export async function failure(work: Promise<unknown>, code: string): Promise<CairnError> {
  try {
    await work
  } catch (error) {
    assert.ok(CairnError.is(error), String(error))
    assert.equal(error.code, code)
    return error
  }
  assert.fail(`expected the error ${code}`)
}
