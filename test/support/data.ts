/** Test data: directories of unique blocks, their keys, and replica counts read from the nodes' disks. */
import { createCipheriv, hash } from 'node:crypto'
import { mkdir, open, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf, treeBlocks, verifyBlock } from '@cairn/blocks'
import { walkPath } from '@cairn/blocks/fs'
import type { Client, PeerInfo, Put } from '@cairn/client'
import { type BlockKey, holders, slotOf, weightOf } from '@cairn/core'
import { openStore } from '@cairn/store'
import type { CID } from 'multiformats/cid'

const MIB = 1024 * 1024
/** Larger than any test's data, so that a store opened for inspection is not full. */
const CAPACITY = 64 * 1024 * MIB
const HOME_STORE = 'store'

/** Cheap pseudo-random bytes, which neither deduplicate nor compress. */
export function someBytes(length: number, seed: number): Uint8Array {
  const cipher = createCipheriv('aes-256-ctr', hash('sha256', `${seed}`, 'buffer'), Buffer.alloc(16))
  return new Uint8Array(cipher.update(new Uint8Array(length)))
}

/** Writes a file of the given size, one MiB at a time. */
export async function makeFile(path: string, mebibytes: number, seed: number): Promise<string> {
  const file = await open(path, 'w')
  try {
    for (let i = 0; i < mebibytes; i++) await file.write(someBytes(MIB, seed * 1_000_003 + i))
  } finally {
    await file.close()
  }
  return path
}

/** Creates a directory with one large file, and small files in subdirectories. */
export async function makeTree(
  path: string,
  { mebibytes, small, seed = 1 }: { mebibytes: number; small: number; seed?: number }
): Promise<string> {
  await mkdir(path, { recursive: true })
  await makeFile(join(path, 'large'), mebibytes, seed)
  for (let i = 0; i < small; i++) {
    const folder = join(path, `d${i % 10}`)
    if (i < 10) await mkdir(folder, { recursive: true })
    await writeFile(join(folder, `f${i}`), someBytes(1 + ((i * 97) % 9_000), seed * 7_919 + i))
  }
  return path
}

export interface Tree {
  path: string
  root: CID
  /** The keys of all its blocks, without duplicates. */
  keys: BlockKey[]
}

/** Computes a directory's root and block keys locally, independently of any node. */
export async function treeOf(path: string): Promise<Tree> {
  const keys = new Set<BlockKey>()
  const blocks = treeBlocks(walkPath(path))
  for (let next = await blocks.next(); ; next = await blocks.next()) {
    if (next.done === true) return { path, root: next.value.cid, keys: [...keys] }
    keys.add(keyOf(next.value.cid))
  }
}

/** Omits the digests of files, which take more CPU time than the rest of the client's work. */
export function putTree(client: Client, path: string, signal?: AbortSignal): Put {
  return client.putDir(walkPath(path), { digests: [], ...(signal && { signal }) })
}

/** Reads and verifies all files below a root. Returns the number of bytes. */
export async function readAll(client: Client, root: CID): Promise<number> {
  let bytes = 0
  for await (const entry of client.content.getTree(root)) {
    if (entry.type !== 'file') continue
    for await (const chunk of entry.content) bytes += chunk.length
  }
  return bytes
}

/** The keys that placement assigns to a node. Suspect nodes count as alive. */
export function keysToHold(
  peers: readonly PeerInfo[],
  id: string,
  { keys, n }: { keys: readonly BlockKey[]; n: number }
): BlockKey[] {
  const member = peers
    .filter(({ state }) => state === 'alive' || state === 'suspect')
    .map((peer) => ({ id: peer.id, weight: weightOf(peer.capacity), zone: peer.zone }))
  return keys.filter((key) => holders(slotOf(key), member, n).some((holder) => holder === id))
}

/** Opens the store of a stopped node and returns the keys of the blocks that it holds intact. */
export async function heldIn(home: string, keys: readonly BlockKey[]): Promise<Set<BlockKey>> {
  const store = await openStore({ directory: join(home, HOME_STORE), capacity: CAPACITY })
  const held = new Set<BlockKey>()
  try {
    for (const key of keys) {
      const bytes = await store.get(key)
      if (bytes === undefined) continue
      verifyBlock(key, bytes) // independent of the store's own check
      held.add(key)
    }
  } finally {
    await store.close()
  }
  return held
}

/** Counts the verified replicas of each block in the data directories of stopped nodes, and the minimum. */
export async function countCopies(
  homes: readonly string[],
  keys: readonly BlockKey[]
): Promise<{ least: number; counts: Map<BlockKey, number> }> {
  const counts = new Map<BlockKey, number>(keys.map((key) => [key, 0]))
  for (const home of homes) {
    for (const key of await heldIn(home, keys)) counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  return { least: Math.min(...counts.values()), counts }
}

/** @throws Error with a histogram of replica counts if any block has fewer than `n` */
export async function expectCopies(
  homes: readonly string[],
  keys: readonly BlockKey[],
  n: number
): Promise<void> {
  if (keys.length === 0) throw new Error('no block was asked for: nothing was shown')
  const { least, counts } = await countCopies(homes, keys)
  if (least >= n) return
  const tally = new Map<number, number>()
  for (const count of counts.values()) tally.set(count, (tally.get(count) ?? 0) + 1)
  const shown = [...tally].sort(([a], [b]) => a - b).map(([copies, blocks]) => `${blocks} have ${copies}`)
  throw new Error(`of ${keys.length} blocks, each needs ${n} copies on disk; ${shown.join(', ')}`)
}
