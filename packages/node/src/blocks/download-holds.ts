/**
 * Holds that protect running downloads from garbage collection. A hold is a root in the memory of the serving
 * node, so reading costs no message and no write. Before a node deletes blocks it asks the online nodes which
 * of them they hold, and skips those until its next full scan. Direct uploads hold their blocks too, and a
 * node whose collection is paused holds all blocks.
 */
import { cidOfKey, dagBlocks, folderOf, keptAs } from '@cairn/blocks'
import { type BlockKey, blockKeyCodec, list } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type CidSet, cidSet } from '../base/cid-set.ts'
import { asCairnError } from '../base/errors.ts'
import { within } from '../base/within.ts'
import { type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { isLeaf, NOTHING } from './dag.ts'

type DownloadHoldsDeps = QueryDeps & Pick<Shell, 'network' | 'store' | 'reads' | 'losses'>

/** Limits per node: held roots, their blocks in total (about 40 MB), and the lifetime of a hold in ms. */
const ROOTS_MAX = 4_096
const BLOCKS_MAX = 1_000_000
const HOLD_MS_MAX = 24 * 3_600_000
/** Nodes asked per collection. In a larger network only the grace period protects downloads on the others. */
const QUERIED_MAX = 32
/** Time to list the held blocks, ms. */
const LIST_MS = 1_000
const KEYS_MAX = 8_192
const keysCodec = list(blockKeyCodec, KEYS_MAX)
const HOLDS = { subject: 'download holds', request: keysCodec, response: keysCodec }

interface Hold {
  /** Undefined for an upload, which lists its blocks itself. */
  readonly root: CID | undefined
  readonly blocks: CidSet
  downloads: number
  untilMs: number
  /** The walk that fills `blocks`. It starts when a collector first asks. */
  listed: Promise<void> | undefined
}

const holdsByStore = new WeakMap<Shell['store'], Map<string | Hold, Hold>>()

function holdsOf(store: Shell['store']): Map<string | Hold, Hold> {
  const holds = holdsByStore.getOrInsertComputed(store, () => new Map())
  return holds
}

export interface UploadHold {
  add(blocks: readonly { cid: CID }[]): void
  release(): void
}

/** If the collection horizon overtakes an upload, its blocks may have tombstones until its commit. */
export function holdUpload({ store }: Pick<Shell, 'store'>): UploadHold {
  const untilMs = performance.now() + HOLD_MS_MAX
  const hold: Hold = { root: undefined, blocks: cidSet(), downloads: 0, untilMs, listed: undefined }
  holdsOf(store).set(hold, hold)
  return {
    add(blocks) {
      hold.untilMs = performance.now() + HOLD_MS_MAX
      for (const { cid } of blocks) if (hold.blocks.size < BLOCKS_MAX) hold.blocks.add(cid)
    },
    release: () => void holdsOf(store).delete(hold)
  }
}

/** Holds all blocks below `cid` until the returned function is called. */
export function holdDownload({ store }: Pick<Shell, 'store'>, cid: CID): () => void {
  const holds = holdsOf(store)
  const root = keptAs(folderOf(cid)?.bucket ?? cid)
  const id = `${root}`
  if (holds.size >= ROOTS_MAX && !holds.has(id)) return () => {}
  let blocks: CidSet | undefined
  const hold: Hold = holds.get(id) ?? {
    root,
    get blocks() {
      blocks ??= cidSet()
      return blocks
    },
    downloads: 0,
    untilMs: 0,
    listed: undefined
  }
  holds.set(id, hold)
  hold.downloads++
  hold.untilMs = performance.now() + HOLD_MS_MAX
  let isHeld = true
  return () => {
    if (isHeld && --hold.downloads === 0 && holds.get(id) === hold) holds.delete(id)
    isHeld = false
  }
}

export function serveDownloadHolds(shell: DownloadHoldsDeps): void {
  if (!shell.network.personal) serveQuery(shell, HOLDS, (keys) => heldLocally(shell, keys))
}

/**
 * The keys that a download needs, on this node or on another node of a private network. A silent node is not
 * reading from this one, so it holds nothing here.
 */
export async function heldByDownloads(
  shell: DownloadHoldsDeps,
  keys: readonly BlockKey[]
): Promise<Set<BlockKey>> {
  const online = [...shell.core.holders.standing].filter(([id, { online }]) => online && id !== shell.id)
  const peers = shell.network.personal ? [] : online.slice(0, QUERIED_MAX).map(([id]) => id)
  const held = new Set<BlockKey>()
  for (let at = 0; at < keys.length; at += KEYS_MAX) {
    const batch = keys.slice(at, at + KEYS_MAX)
    const [own, { answers }] = await Promise.all([
      heldLocally(shell, batch),
      queryNodes(shell, HOLDS, batch, peers)
    ])
    for (const key of [own, ...answers.values()].flat()) held.add(key)
  }
  return held
}

async function heldLocally(shell: DownloadHoldsDeps, keys: readonly BlockKey[]): Promise<BlockKey[]> {
  if (shell.losses.collectionPause !== undefined) return [...keys]
  const holds = holdsOf(shell.store)
  for (const [id, { untilMs }] of holds) if (performance.now() >= untilMs) holds.delete(id)
  const all = [...holds.values()]
  if (all.length === 0) return []
  const budget = { blocks: BLOCKS_MAX - all.reduce((sum, { blocks }) => sum + blocks.size, 0) }
  for (const hold of all) hold.listed ??= listBlocks(shell, hold, budget)
  // While a walk is incomplete, any key may belong to it.
  if ((await within(LIST_MS, Promise.all(all.map(({ listed }) => listed)))) === undefined) return [...keys]
  return keys.filter((key) => {
    const cid = cidOfKey(key, 'raw')
    return all.some(({ blocks }) => blocks.has(cid))
  })
}

async function listBlocks(
  shell: DownloadHoldsDeps,
  { root, blocks }: Hold,
  budget: { blocks: number }
): Promise<void> {
  if (root === undefined) return
  const get = async (cid: CID) => (isLeaf(cid) ? NOTHING : await shell.reads.get(cid))
  try {
    for await (const { cid } of dagBlocks(root, get, { unread: true })) {
      if (blocks.add(cid) && --budget.blocks <= 0) return
    }
  } catch (error) {
    shell.log('warn', `the download of ${root} is only partly protected: ${asCairnError(error).message}`)
  }
}
