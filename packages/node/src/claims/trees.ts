/** Retained roots of names as CIDs, and traversal of the blocks below them. */
import { setImmediate as othersFirst } from 'node:timers/promises'
import { canName, dagBlocks, keyOf, recordCids } from '@cairn/blocks'
import {
  type BlockKey,
  describeRetention,
  metadataEntries,
  type NameClaimer,
  REACHES,
  type Reach,
  type RefRecord,
  type Retention,
  readRef,
  type TreeClaims,
  treesOfRecord
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import type { CidSet } from '../base/cid-set.ts'
import type { Shell } from '../shell/shell.ts'

type NameTreesDeps = Pick<Shell, 'reads'>

/** Read-ahead in nodes. A large directory has hundreds of small blocks. */
const NODES_AHEAD = 64
/** Blocks after which a walk of local data yields to the event loop. */
const BLOCKS_AT_ONCE = 256

/** This node's signer of names' claims, in the form that the core expects. */
export function nameClaimer({ id, claimer }: Pick<Shell, 'id' | 'claimer'>): NameClaimer {
  return { self: id, id: claimer.id, shared: claimer.shared, parseCid }
}

/** The upload id for a name's claims: the claimant's id, truncated. */
export function uploadFor({ id }: Pick<TreeClaims, 'id'>): string {
  return id.slice(0, 32)
}

export function parseCid(text: string): Uint8Array | undefined {
  return recordCids([text])[0]?.bytes
}

/** All roots that a record retains, the current root first. */
export function rootsOf(record: Pick<RefRecord, 'root' | 'history' | 'keep' | 'metadata'>): CID[] {
  return treesOfRecord(record, { parseCid }).map(({ root }) => CID.decode(root))
}

export function retentionOf(record: RefRecord, forks: readonly RefRecord[] = []): Retention {
  return describeRetention({ record, forks }, { parseCid })
}

/** Strictest first, because a walk visits a subtree only once. */
export function rootsByReach({ trees }: Retention): [Reach, CID[]][] {
  const byReach = Map.groupBy(trees, ({ reach }) => reach)
  return REACHES.map((reach) => [reach, (byReach.get(reach) ?? []).map(({ root }) => CID.decode(root))])
}

/**
 * The rule by which each block of these trees is judged. An earlier state may have been collected before
 * `keep` was raised, so its root may be gone. While it has its root, it must be as complete as a current one.
 */
export function reachesBelow(reach: Reach, roots: readonly CID[]): (key: BlockKey) => Reach {
  if (reach !== 'earlier') return () => reach
  const rootKeys = new Set(roots.filter(canName).map(keyOf))
  return (key) => (rootKeys.has(key) ? 'earlier' : 'current')
}

/** Like `rootsOf`, for the API view of a record. */
export function rootsOfView({ root, history, keep, metadata }: RefRecordView): CID[] {
  const past = history.map((one) => ({ sequence: one.sequence, root: one.root?.bytes }))
  const entries = metadataEntries(metadata)
  return rootsOf({ root: root?.bytes, history: past, keep, metadata: entries })
}

/** The record behind a view. Its signature was verified before the view was made. */
export function recordOfView(
  { network, crypto }: Pick<Shell, 'network' | 'crypto'>,
  { record }: RefRecordView
): RefRecord {
  return readRef(record, network.id, { ...crypto, verify: () => true })
}

/** The blocks below a root that are not in `shared`. Leaves are not read: their CIDs are enough. */
export async function* blocksBelow(
  shell: NameTreesDeps,
  root: CID,
  shared: CidSet,
  get: (cid: CID) => Promise<Uint8Array> = (cid) => shell.reads.get(cid)
): AsyncGenerator<CID, void> {
  if (shared.has(root)) return
  const blocks = dagBlocks(root, get, {
    skip: (cid) => shared.has(cid),
    unread: true,
    readAhead: NODES_AHEAD
  })
  let count = 0
  for await (const { cid } of blocks) {
    yield cid
    if (++count % BLOCKS_AT_ONCE === 0) await othersFirst()
  }
}
