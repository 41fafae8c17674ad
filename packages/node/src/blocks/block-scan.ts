/**
 * Walk of trees that tells for each block whether an online or sleeping node has it. Leaves are not read. A
 * block is looked for on this disk, in the sleepers' inventories, on one of its holders, and only then on
 * every node.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { keyOf } from '@cairn/blocks'
import { actingHolders, type BlockKey, type CairnError, type PeerId, slotOf } from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { namesOf } from '../shell/peer-names.ts'
import { askCore, INQUIRY_KEYS, inquire, type QueryDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { walkTrees } from './tree-walk.ts'

export type BlockScanDeps = QueryDeps & Pick<Shell, 'store' | 'reads' | 'network' | 'sleepers'>

/** Blocks that are looked up at a time. */
const BATCH_BLOCKS = 4 * INQUIRY_KEYS
/** Interval between inquiries to a node, ms. It answers 32 requests a second, also those of anti-entropy. */
const INQUIRY_INTERVAL_MS = 64
/** Holders that are asked at a time, well below the core's limit on open queries. */
const HOLDERS_AT_ONCE = 16
/** A copy can move between two answers, so every node is asked this often before a block is missing. */
const FULL_INQUIRIES = 2
/** Prefixes of entries in the scratch set. */
const [HELD, MISSING, VISITED] = ['01', '02', '03']

export interface ScannedBlock {
  cid: CID
  key: BlockKey
  held: boolean
}

export interface BlockScan {
  /** Scans with the same `scope`, a hexadecimal string of fixed length, skip each other's subtrees. */
  blocksBelow(roots: readonly CID[], scope: string): AsyncGenerator<ScannedBlock[], void>
}

export interface ScanOptions {
  signal?: AbortSignal | undefined
  /** Called between steps. The scan waits for it. */
  pause?(): Promise<void>
  /** Called when a block could be neither found nor ruled out. It then counts as held. */
  onGap?(reason: string, readError?: CairnError): void
  /** A stricter proof than the answers of the online nodes. Returns those blocks that are really missing. */
  confirmMissing?(keys: readonly BlockKey[]): Promise<BlockKey[]>
}

export function createBlockScan(shell: BlockScanDeps, set: ScratchSet, options: ScanOptions): BlockScan {
  const { signal, pause, onGap } = options
  const findMissing = missingBlockFinder(shell, options)
  const readErrors = new Map<BlockKey, CairnError>()
  const outside = async (prefix: string, keys: readonly BlockKey[]): Promise<BlockKey[]> => {
    const isKnown = await set.has(keys.map((key) => prefix + key))
    return keys.filter((_, i) => !isKnown[i])
  }
  const lookUp = async (blocks: ReadonlyMap<BlockKey, CID>): Promise<ScannedBlock[]> => {
    const keys = [...blocks.keys()]
    const heads = await shell.store.heads(keys)
    const elsewhere = keys.filter((_, i) => heads[i] === undefined)
    const notHeld = await outside(HELD, elsewhere)
    const unknown = await outside(MISSING, notHeld)
    const absent = await findMissing(unknown)
    await set.add(unknown.map((key) => (absent.has(key) ? MISSING : HELD) + key))
    const missing = new Set(notHeld)
    for (const key of unknown) if (!absent.has(key)) missing.delete(key)
    const unreadable = keys.find((key) => readErrors.has(key) && !missing.has(key))
    if (unreadable !== undefined) onGap?.('a folder could not be read', readErrors.get(unreadable))
    return [...blocks].map(([key, cid]) => ({ cid, key, held: !missing.has(key) }))
  }
  return {
    async *blocksBelow(roots, scope) {
      const walk = { visited: set, prefix: VISITED + scope, signal, readErrors }
      const pending = new Map<BlockKey, CID>()
      for await (const found of walkTrees(shell, roots, walk)) {
        for (const { cid } of found) {
          if (pending.set(keyOf(cid), cid).size < BATCH_BLOCKS) continue
          yield await lookUp(pending)
          pending.clear()
        }
        await pause?.()
      }
      yield await lookUp(pending)
    }
  }
}

function missingBlockFinder(shell: BlockScanDeps, { signal, onGap, confirmMissing }: ScanOptions) {
  let resumeMs = 0
  const throttle = async (): Promise<void> => {
    const leftMs = resumeMs - performance.now()
    if (leftMs > 0) await wait(leftMs, undefined, { signal })
    resumeMs = performance.now() + INQUIRY_INTERVAL_MS
  }
  const holderOf = (key: BlockKey): PeerId | undefined =>
    actingHolders(shell.core.holders, slotOf(key), shell.network.replicas).find((id) => id !== shell.id)
  const askHolder = async ([holder, keys]: [PeerId | undefined, BlockKey[]]): Promise<BlockKey[]> => {
    if (holder === undefined) return keys
    const { holders } = await askCore(shell, 'inquire', { keys, of: holder })
    return keys.filter((key) => !holders.has(key))
  }
  const missingAmong = async (all: readonly BlockKey[]): Promise<BlockKey[]> => {
    const sleeping = await shell.sleepers.sleepingCopies(all)
    const keys = all.filter((key) => !sleeping.has(key))
    await throttle()
    let rest: BlockKey[] = []
    for (const groups = [...Map.groupBy(keys, holderOf)]; groups.length > 0;)
      rest.push(...(await Promise.all(groups.splice(0, HOLDERS_AT_ONCE).map(askHolder))).flat())
    let silent: PeerId[] = []
    for (let i = 0; i < FULL_INQUIRIES && rest.length > 0; i++) {
      await throttle()
      const answer = await inquire(shell, rest)
      rest = rest.filter((key) => !answer.holders.has(key))
      silent = [...answer.silent, ...shell.sleepers.unlistedSleepers()]
    }
    if (rest.length > 0 && confirmMissing !== undefined) return await confirmMissing(rest)
    if (rest.length === 0 || silent.length === 0) return rest
    onGap?.(`no answer from ${namesOf(shell, silent)}`)
    return []
  }
  return async (keys: readonly BlockKey[]): Promise<Set<BlockKey>> => {
    const missing: BlockKey[] = []
    for (let at = 0; at < keys.length; at += INQUIRY_KEYS)
      missing.push(...(await missingAmong(keys.slice(at, at + INQUIRY_KEYS))))
    return new Set(missing)
  }
}
