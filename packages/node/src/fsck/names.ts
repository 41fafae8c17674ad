/** The names under check, each fixed at one final record, and the walk of their trees. */
import { canName, keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  claimantsOfName,
  collectionHorizon,
  isUnreadable,
  type NameClaimants,
  type Reach,
  type RefEntry,
  type RefRecord
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { NOTHING } from '../blocks/dag.ts'
import { walkTrees } from '../blocks/tree-walk.ts'
import { rootsOf } from '../claims/trees.ts'
import { type OwnKeysDeps, ownKeys } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { Ledger } from './ledger.ts'

export type NamesDeps = OwnKeysDeps & Pick<Shell, 'crypto' | 'refs' | 'reads' | 'claims'>

/** Together, these say what a name retains. */
export interface Retention {
  readonly record: RefRecord
  readonly forks: readonly RefRecord[]
}

export interface CheckedName extends Retention, NameClaimants {
  /** `changed`: it was updated during the check. `no-quorum`: its record may not be final. */
  state: 'stable' | 'changed' | 'no-quorum'
  /** Whether the links of some block could not be read. */
  isUnreadable: boolean
}

/** Each of the user's machines may have claimed a name's blocks. */
export function claimantsOf(shell: OwnKeysDeps & Pick<Shell, 'crypto'>, record: RefRecord): NameClaimants {
  const byKey = ownKeys(shell).map(({ id }) => claimantsOfName(record, id, shell.crypto.sha256))
  return {
    protecting: byKey.flatMap(({ protecting }) => protecting),
    all: byKey.flatMap(({ all }) => all),
    sequence: collectionHorizon(record)
  }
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
  if (entry?.best === undefined) name.state = 'no-quorum'
  else if (!isSameRetention(name, { record: entry.best.record, forks: forksOf(entry) }))
    name.state = 'changed'
}

export function isSameRetention(one: Retention, other: Retention): boolean {
  const hashesOf = ({ record, forks }: Retention) =>
    [record.hash, ...forks.map(({ hash }) => hash).sort()].join()
  return hashesOf(one) === hashesOf(other)
}

export function forksOf(entry: RefEntry | undefined): RefRecord[] {
  return entry?.forks.map(({ record }) => record) ?? []
}

export interface Walk {
  ledger: Ledger
  onBlocks(count: number): void
  signal: AbortSignal | undefined
}

/** Enters every block that the name retains in the ledger. */
export async function walkName(shell: NamesDeps, name: CheckedName, number: number, walk: Walk) {
  const { ledger, onBlocks, signal } = walk
  const onUndecodable = (): void => {
    name.isUnreadable = true
  }
  const read = (cid: CID) =>
    shell.reads.get(cid, signal).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
      name.isUnreadable = true
      return NOTHING
    })
  for (const [reach, roots] of [...treesOf(name), await fallbacksOf(shell, name)]) {
    const reachOf = reachesBelow(reach, roots)
    for await (const found of walkTrees(roots, { ...ledger.visitedBy(number), read, onUndecodable })) {
      const cids = found.map(({ cid }) => cid)
      for (const [required, some] of Map.groupBy(cids, (cid) => reachOf(keyOf(cid))))
        await ledger.addReached(number, required, some)
      onBlocks(cids.length)
    }
  }
}

/**
 * A collector reports a name with fallbacks as pending, but a lost sibling cannot. Like a fork, a fallback
 * may have claims and may lack blocks.
 */
async function fallbacksOf(
  { siblings, claims }: NamesDeps,
  { record }: CheckedName
): Promise<[Reach, CID[]]> {
  const states = siblings.signers().length === 0 ? [] : await claims.claimedStates(record)
  return ['fork', states.map(({ root }) => CID.decode(root))]
}

/** Strictest first, because a subtree is visited only once. */
export function treesOf({ record, forks }: Retention): [Reach, CID[]][] {
  return [
    ['current', rootsOf({ ...record, keep: 0 })],
    ['earlier', rootsOf(record)],
    ['fork', forks.flatMap(rootsOf)]
  ]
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
