/** The side of the consistency check that follows the names: it enters their blocks in the ledger. */
import { keyOf } from '@cairn/blocks'
import type { Reach, RefRecord } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type TreeWalkDeps, walkTrees } from '../blocks/tree-walk.ts'
import { type CheckedName, claimantsOf, type ReadName, readName } from '../claims/checked-names.ts'
import { reachesBelow, rootsByReach } from '../claims/trees.ts'
import { type OwnKeysDeps, ownKeyIds } from '../shell/own-keys.ts'
import { type CoreRequestDeps, inquire } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { Ledger } from './ledger.ts'

export type LedgerWalkDeps = OwnKeysDeps &
  TreeWalkDeps &
  CoreRequestDeps &
  Pick<Shell, 'crypto' | 'refs' | 'claims'>

/** Names that are walked at a time. */
const NAMES_AT_ONCE = 4

export interface WalkedName extends CheckedName {
  /** Whether the links of some block could not be read. */
  isUnreadable: boolean
}

export interface LedgerWalk {
  ledger: Ledger
  onBlocks(count: number): void
  signal: AbortSignal | undefined
}

/** Each of the user's machines may have claimed a name's blocks. */
export function toWalkedName(shell: LedgerWalkDeps, name: ReadName): WalkedName {
  return { ...name, ...claimantsOf(shell, name.record, ownKeyIds(shell)), isUnreadable: false }
}

/** The ledger identifies each name by its position in the result. */
export async function enterNames(
  shell: LedgerWalkDeps,
  records: readonly RefRecord[],
  walk: LedgerWalk
): Promise<WalkedName[]> {
  const names: WalkedName[] = []
  const waiting = records.values()
  const next = async (): Promise<void> => {
    for (const record of waiting) {
      const name = toWalkedName(shell, await readName(shell, record))
      await enterName(shell, name, names.push(name) - 1, walk)
    }
  }
  // All walks end before the ledger is closed.
  const results = await Promise.allSettled(Array.from({ length: NAMES_AT_ONCE }, next))
  for (const result of results) if (result.status === 'rejected') throw result.reason
  return names
}

async function enterName(shell: LedgerWalkDeps, name: WalkedName, number: number, walk: LedgerWalk) {
  const { ledger, onBlocks, signal } = walk
  for (const [reach, roots] of [...rootsByReach(name), await fallbacksOf(shell, name)]) {
    const reachOf = reachesBelow(reach, roots)
    for await (const found of walkTrees({ reads: shell.reads.uncached }, roots, {
      ...ledger.visitedBy(number),
      signal
    })) {
      for (const { cid, readError, decodeError } of found) {
        if (name.isUnreadable || (readError ?? decodeError) === undefined) continue
        name.isUnreadable = reachOf(keyOf(cid)) !== 'earlier' || (await mayBeStored(shell, cid))
      }
      const cids = found.map(({ cid }) => cid)
      for (const [required, some] of Map.groupBy(cids, (cid) => reachOf(keyOf(cid))))
        await ledger.addReached(number, required, some)
      onBlocks(cids.length)
    }
  }
}

/**
 * The root of an earlier state may have been collected before `keep` was raised, and then hides nothing. If
 * only an offline node has it, that node makes the check incomplete.
 */
async function mayBeStored(shell: LedgerWalkDeps, root: CID): Promise<boolean> {
  const { holders, silent } = await inquire(shell, [keyOf(root)])
  return silent.length > 0 || (holders.get(keyOf(root))?.length ?? 0) > 0
}

/**
 * A collector reports a name with fallbacks as pending, but a lost sibling cannot. Like a fork, a fallback
 * may have claims and may lack blocks.
 */
async function fallbacksOf(
  { siblings, claims }: LedgerWalkDeps,
  { record }: WalkedName
): Promise<[Reach, CID[]]> {
  const states = siblings.signers().length === 0 ? [] : await claims.claimedStates(record)
  return ['fork', states.map(({ root }) => CID.decode(root))]
}
