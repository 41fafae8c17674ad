/**
 * The walk of a mirror: claims every block that the mirrored ref retains, fetching the missing ones,
 * and releases the rest. Local leaves are looked up in the index, not read.
 */
import { dagBlocks, keyOf, READ_AHEAD_BLOCKS } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  type Change,
  claimantOf,
  type HeldClaim,
  signChange,
  sized
} from '@cairn/core'
import { blockSize, type Entry, type StoredBytes } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { batched } from '../base/batcher.ts'
import { cidSet } from '../base/cid-set.ts'
import { isLeaf } from '../blocks/dag.ts'
import type { Shell } from '../shell/shell.ts'

type MirrorWalkDeps = Pick<
  Shell,
  'id' | 'network' | 'crypto' | 'store' | 'reads' | 'changed' | 'during' | 'log'
>

/** Batching of block lookups and writes. */
const BATCHING = { max: 256, schedule: setImmediate }
/** Keys per index scan. Their claims end in one batch. */
const PAGE = 512
/** Share of the capacity that mirrors may fill. The rest is for replicas that the node must hold. A guess. */
const FILL_MAX = 0.9
/** Maximum visited nodes remembered, at 50 bytes each, so that another root does not walk them again. */
const VISITED_MAX = 1_000_000
/**
 * Maximum reached blocks per walk, at 8 bytes each. Beyond it nothing is collected, and a warning is logged.
 */
const REACHED_MAX = 8_000_000
const NOTHING = new Uint8Array()

/**
 * The reached blocks: 52 bits of each block's hash. A collision keeps one block too many, never one too few.
 */
export interface ReachedSet {
  add(key: BlockKey): void
  has(key: BlockKey): boolean
  readonly isFull: boolean
}

/** The first 13 hexadecimal digits of the digest, which a double holds exactly. */
const bitsOf = (key: BlockKey): number => Number.parseInt(key.slice(4, 17), 16)

export function createReachedSet(): ReachedSet {
  let bits = new Float64Array(1_024)
  let size = 0
  let sorted = true
  return {
    add(key) {
      if (size === REACHED_MAX) return
      if (size === bits.length) {
        const more = new Float64Array(Math.min(REACHED_MAX, 2 * size))
        more.set(bits)
        bits = more
      }
      bits[size++] = bitsOf(key)
      sorted = false
    },
    has(key) {
      if (!sorted) bits.subarray(0, size).sort()
      sorted = true
      const wanted = bitsOf(key)
      let [low, high] = [0, size]
      while (low < high) {
        const middle = (low + high) >> 1
        if ((bits[middle] as number) < wanted) low = middle + 1
        else high = middle
      }
      return low < size && bits[low] === wanted
    },
    get isFull() {
      return size === REACHED_MAX
    }
  }
}

export interface Walked {
  blocks: number
  bytes: number
}

export interface Walk {
  /** The ref's id, and the mirror's fetch generation. */
  id: string
  generation: number
  /**
   * The first is the ref's current root, and must be complete. Of the others, the remaining blocks are
   * claimed.
   */
  roots: readonly CID[]
  signal: AbortSignal
  reached: ReachedSet
  onProgress(walked: Walked): void
}

function mirrorClaimant({ id: owner, crypto }: MirrorWalkDeps, id: string): string {
  return claimantOf({ kind: 'mirror', owner, id }, crypto.sha256)
}

export interface MirrorProgress {
  /** Totals of the walk of the first root. */
  totals: Walked
  /** Whether the other roots were walked completely too. Only then is every unreached block garbage. */
  isAll: boolean
}

/** @throws NO_PROVIDER, BLOCK_CORRUPT, FULL, BAD_DAG, or the signal's reason */
export async function holdAll(shell: MirrorWalkDeps, walk: Walk): Promise<MirrorProgress> {
  const { signal } = walk
  const [first, ...rest] = walk.roots as [CID, ...CID[]]
  const hold = holder(shell, walk)
  const held: MirrorProgress = { totals: { ...(await hold(first)) }, isAll: true }
  for (const root of rest) {
    try {
      await hold(root)
    } catch (error) {
      signal.throwIfAborted()
      if (!CairnError.is(error)) throw error
      shell.log('warn', `a mirror could not fetch all of the earlier root ${root}: ${error.message}`)
      held.isAll = false
    }
  }
  return held
}

/** Returns a function that claims all blocks below a root, and reports what was walked so far. */
function holder(shell: MirrorWalkDeps, walk: Walk): (root: CID) => Promise<Walked> {
  const { reached, signal } = walk
  const walked: Walked = { blocks: 0, bytes: 0 }
  const visited = cidSet()
  const sizes = new Map<BlockKey, number>()
  const claimant = mirrorClaimant(shell, walk.id)
  const lookUp = batched<BlockKey, number | undefined>(
    (keys) => shell.store.mirroredSizes(keys, claimant),
    BATCHING
  )
  const store = batched<StoredBytes & { key: BlockKey }, undefined>(async (blocks) => {
    await storeAll(shell, walk, blocks)
    return blocks.map(() => undefined)
  }, BATCHING)
  const getBlock = async (cid: CID): Promise<Uint8Array> => {
    signal.throwIfAborted()
    const key = keyOf(cid)
    const size = await lookUp(key)
    const leaf = isLeaf(cid)
    if (size !== undefined) {
      sizes.set(key, size)
      if (leaf) return NOTHING
    }
    const block = await shell.reads.replica(cid, signal)
    sizes.set(key, blockSize(block))
    if (size === undefined) await store({ key, ...block })
    if (leaf) return NOTHING
    return block.uncompressedSize === undefined ? block.bytes : await shell.reads.get(cid, signal)
  }
  const options = { readAhead: READ_AHEAD_BLOCKS, skip: (cid: CID) => visited.has(cid) }
  return async (root) => {
    for await (const { cid } of dagBlocks(root, getBlock, options)) {
      signal.throwIfAborted()
      const key = keyOf(cid)
      reached.add(key)
      if (!isLeaf(cid) && visited.size < VISITED_MAX) visited.add(cid)
      walked.blocks++
      walked.bytes += sizes.get(key) ?? 0
      sizes.delete(key)
      walk.onProgress(walked)
    }
    return walked
  }
}

async function storeAll(
  shell: MirrorWalkDeps,
  { id, generation }: Walk,
  blocks: readonly (StoredBytes & { key: BlockKey })[]
): Promise<void> {
  const { diskBytes, capacity } = shell.store.usage()
  const bytes = blocks.reduce((sum, block) => sum + block.bytes.length, 0)
  if (diskBytes + bytes > FILL_MAX * capacity) {
    throw new CairnError(
      'FULL',
      `a mirror may fill at most ${100 * FILL_MAX}% of the ${sized(capacity)} of this node`,
      {
        hint: 'give this node more capacity, or remove a mirror: cairn mirror rm NAME'
      }
    )
  }
  const claims = claimsOf(
    shell,
    { id, generation, live: true },
    blocks.map(({ key }) => key)
  )
  const entries = blocks.map((block): Entry => {
    return { ...block, claims: [claims.get(block.key) as HeldClaim], verified: true, isFinal: true }
  })
  await shell.during(shell.store.put(entries))
}

function claimsOf(
  { network, id: owner, crypto }: MirrorWalkDeps,
  { id, generation, live }: { id: string; generation: number; live: boolean },
  keys: readonly BlockKey[]
): Map<BlockKey, HeldClaim> {
  const options = { network: network.id, owner, kind: 'mirror', id } as const
  const change: Change = { ...options, sequence: generation, live, replicas: 1, lifetimeMs: 0 }
  return signChange(change, [...new Set(keys)], crypto)
}

/**
 * Ends the mirror's claims on all blocks that `retains` rejects. Returns their number.
 * @throws the signal's reason
 */
export async function freeRest(
  shell: MirrorWalkDeps,
  { id, generation, signal }: Pick<Walk, 'id' | 'generation' | 'signal'>,
  retains: (key: BlockKey) => boolean
): Promise<number> {
  const claimant = mirrorClaimant(shell, id)
  let freed = 0
  for (let fromSlot: number | undefined = 0; fromSlot !== undefined;) {
    signal.throwIfAborted()
    const page = await shell.store.listMirrored({ claimant, fromSlot, limit: PAGE })
    const keys = page.keys.filter((key) => !retains(key))
    if (keys.length > 0) {
      const claims = claimsOf(shell, { id, generation, live: false }, keys)
      const entries = keys.map((key) => ({ key, claim: claims.get(key) as HeldClaim }))
      await shell.during(shell.store.unmirror(entries))
      freed += keys.length
    }
    fromSlot = page.next
  }
  if (freed > 0) shell.changed()
  return freed
}
