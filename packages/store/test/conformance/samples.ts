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

/** `count` blocks of the same slot. Memoized, because only one block in 2^16 qualifies. */
export function sameSlot(count: number): Sample[] {
  const [high, low] = fromHex(sampleBlock(1).key.slice(4, 8))
  for (; found.length < count; nextSeed++) {
    const probe = Buffer.alloc(8)
    probe.writeUInt32BE(nextSeed)
    const digest = hash('sha256', probe, 'buffer')
    if (digest[0] === high && digest[1] === low) found.push(sampleBlock(nextSeed, 8))
  }
  return found.slice(0, count)
}
const found: Sample[] = []
let nextSeed = 2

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
