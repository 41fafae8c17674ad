/** Count of the copies of a name's new blocks: those that one of its states has, and an earlier one lacks. */
import { setTimeout as delay } from 'node:timers/promises'
import { canName, keyOf } from '@cairn/blocks'
import {
  areLossesAccepted,
  type BlockKey,
  distancesOf,
  isUnreadable,
  NO_LOST_BLOCKS,
  possibleHolderCount,
  type RefRecord,
  withLostBlock
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { cidSet } from '../base/cid-set.ts'
import { NOTHING } from '../blocks/dag.ts'
import { lookUpReplicas, type ReplicaLookupDeps } from '../blocks/replica-lookup.ts'
import { INQUIRY_KEYS } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { sharedBlocks } from './tree-diff.ts'
import { blocksBelow } from './trees.ts'

export type StateCopiesDeps = ReplicaLookupDeps & Pick<Shell, 'reads'>

/**
 * Pauses before the blocks that lack a copy are looked up again, ms. A write is acknowledged before its last
 * copy has arrived. If that takes longer, the name only has fallbacks for a while.
 */
const RETRY_DELAYS_MS = [100, 400, 1_500]

export interface CopyCount {
  readonly replicas: number
  readonly needed: number
  /** Whether to wait for copies that are still being sent. */
  readonly waits: boolean
  /** Whether to pass over a block without any copy, because the user has accepted its loss. */
  isLossAccepted(key: BlockKey): boolean
}

/** The copies with which a state of this name counts as replicated. */
export function copyCountOf({ core }: StateCopiesDeps, record: RefRecord): Omit<CopyCount, 'waits'> {
  const { replicas } = record
  return {
    replicas,
    needed: Math.min(replicas, possibleHolderCount(core, replicas)),
    isLossAccepted: (key) => areLossesAccepted(record, withLostBlock(NO_LOST_BLOCKS, key))
  }
}

/** Whether each block below `root` that is not below `base` has the needed copies. */
export async function hasCopies(
  shell: StateCopiesDeps,
  { root, base }: { root: CID; base: CID | undefined },
  count: CopyCount
): Promise<boolean> {
  const delays = count.waits ? [...RETRY_DELAYS_MS] : []
  const areCopied = async (keys: readonly BlockKey[]): Promise<boolean> => {
    const lacking = await lackingCopies(shell, keys, count)
    if (lacking.length === 0) return true
    const delayMs = delays.shift()
    if (delayMs === undefined) return false
    await delay(delayMs + distancesOf(shell.core).slackMs(), undefined, { ref: false })
    return await areCopied(lacking)
  }
  const get = readerOfRemains(shell)
  const batch: BlockKey[] = []
  const shared = base === undefined ? cidSet() : await sharedBlocks(get, [root], [base])
  for await (const cid of blocksBelow(shell, root, shared, get)) {
    if (canName(cid)) batch.push(keyOf(cid))
    if (batch.length === INQUIRY_KEYS && !(await areCopied(batch.splice(0)))) return false
  }
  return batch.length === 0 || (await areCopied(batch))
}

/** An unreadable node has no links. Its own lack of copies is found like that of any block. */
function readerOfRemains({ reads }: StateCopiesDeps): (cid: CID) => Promise<Uint8Array> {
  return (cid) =>
    reads.get(cid).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
      return NOTHING
    })
}

async function lackingCopies(
  shell: StateCopiesDeps,
  keys: readonly BlockKey[],
  { replicas, needed, isLossAccepted }: CopyCount
): Promise<BlockKey[]> {
  const found = await lookUpReplicas(shell, keys, { replicas, claimants: [] })
  return keys.filter((key) => {
    const copies = found.get(key)?.holders.length ?? 0
    return copies < needed && !(copies === 0 && isLossAccepted(key))
  })
}
