/** The names under check, each fixed at one final record, and the walk of their trees. */
import { isInlined, linksOf, recordCids } from '@cairn/blocks'
import {
  CairnError,
  claimantsOfName,
  isUnreadable,
  type NameClaimants,
  type Reach,
  type RefEntry,
  type RefRecord,
  retainedTrees
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { isLeaf } from '../blocks/dag.ts'
import type { Shell } from '../shell/shell.ts'
import type { Ledger } from './ledger.ts'

export type NamesDeps = Pick<Shell, 'claimer' | 'crypto' | 'refs' | 'reads' | 'usable'>

/** Blocks that one walk reads at a time. Each has at most 2 MiB. */
const READS_AT_ONCE = 16

export interface CheckedName extends NameClaimants {
  readonly record: RefRecord
  readonly forks: readonly RefRecord[]
  /** `changed`: it was updated during the check. `no-quorum`: its record may not be final. */
  state: 'stable' | 'changed' | 'no-quorum'
  /** Whether the links of some block could not be read. */
  isUnreadable: boolean
}

export function claimantsOf({ claimer, crypto }: Pick<Shell, 'claimer' | 'crypto'>, record: RefRecord) {
  return claimantsOfName(record, claimer.id, crypto.sha256)
}

export async function readName(shell: NamesDeps, listed: RefRecord): Promise<CheckedName> {
  const entry = await shell.refs.finalEntry(listed.id)
  const record = entry?.best?.record ?? listed
  const state = entry === undefined ? 'no-quorum' : 'stable'
  return { ...claimantsOf(shell, record), record, forks: forksOf(entry), state, isUnreadable: false }
}

/** Reads the name again, and updates its state. */
export async function refreshName(shell: NamesDeps, name: CheckedName): Promise<void> {
  if (name.state !== 'stable') return
  const entry = await shell.refs.finalEntry(name.record.id)
  const hashes = (best: RefRecord | undefined, forks: readonly RefRecord[]) =>
    [best?.hash, ...forks.map(({ hash }) => hash).sort()].join()
  if (entry === undefined) name.state = 'no-quorum'
  else if (hashes(entry.best?.record, forksOf(entry)) !== hashes(name.record, name.forks))
    name.state = 'changed'
}

function forksOf(entry: RefEntry | undefined): RefRecord[] {
  return entry?.forks.map(({ record }) => record) ?? []
}

export interface Walk {
  ledger: Ledger
  onBlocks(count: number): void
  signal: AbortSignal | undefined
}

/**
 * Enters every block that the name retains in the ledger. Leaves are not read. The walk is depth-first and
 * its visited set is on disk, so its memory depends only on the depth and width of the tree's nodes.
 */
export async function walkName(shell: NamesDeps, name: CheckedName, number: number, walk: Walk) {
  const { ledger, onBlocks, signal } = walk
  const linksBelow = async (cid: CID): Promise<CID[]> => {
    try {
      return linksOf(cid, await shell.reads.get(cid, signal)).map((link) => link.cid)
    } catch (error) {
      if (!isUnreadable(error) && !CairnError.is(error, 'BAD_DAG')) throw error
      name.isUnreadable = true
      return []
    }
  }
  for (const [reach, roots] of treesOf(name)) {
    const stack: CID[] = []
    for (let found = roots; found.length > 0 || stack.length > 0; ) {
      signal?.throwIfAborted()
      shell.usable()
      await ledger.addReached(number, reach, found)
      onBlocks(found.length)
      const inner = found.filter((cid) => !isLeaf(cid))
      for (const cid of await ledger.visit(number, inner)) stack.push(cid)
      found = (await Promise.all(stack.splice(-READS_AT_ONCE).map(linksBelow))).flat()
    }
  }
}

/** Strictest first, because a subtree is visited only once. */
function treesOf({ record, forks }: CheckedName): [Reach, CID[]][] {
  const parser = { parseCid: (text: string) => recordCids(text)[0]?.bytes }
  const blocksOf = (roots: readonly Uint8Array[]): CID[] =>
    roots
      .map((root) => CID.decode(root))
      .flatMap((cid) => (isInlined(cid) ? linksOf(cid, cid.multihash.digest).map((link) => link.cid) : cid))
  return [
    ['current', blocksOf(retainedTrees({ ...record, keep: 0 }, parser))],
    ['earlier', blocksOf(retainedTrees(record, parser))],
    ['fork', blocksOf(forks.flatMap((fork) => retainedTrees(fork, parser)))]
  ]
}
