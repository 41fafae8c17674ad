/**
 * The first half of `fsck`: it walks each name, and looks its blocks up on all nodes. A block that is missing
 * or unclaimed is reported once the nodes have finished their deferred work, a second lookup still finds it
 * so, and its name is unchanged after that lookup.
 */
import { keyOf } from '@cairn/blocks'
import {
  type BlockFinding,
  type BlockKey,
  checkBlock,
  groupOfPin,
  isUnreadable,
  metadataByKey,
  type Reach,
  type RefRecord,
  type Retention
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { serialQueue } from '../base/serial-queue.ts'
import { addNew, hex, type TreeWalkDeps } from '../blocks/tree-walk.ts'
import { claimantsOf, mayHaveReleased, readName, refreshName } from '../claims/checked-names.ts'
import { type RestoreClaimsDeps, restoreClaims } from '../claims/restore-claims.ts'
import { rootsByReach } from '../claims/trees.ts'
import { type OwnKeysDeps, ownKeyIds } from '../shell/own-keys.ts'
import { type CoreRequestDeps, inquire } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { type Check, ENTRY, LOOKUP_BLOCKS, RELEASE_MS } from './check.ts'
import type { WalkedName } from './report.ts'
import { type Trees, type UnreadableFolder, walkRetained } from './retained-walk.ts'

export type CheckBlocksDeps = OwnKeysDeps &
  TreeWalkDeps &
  CoreRequestDeps &
  RestoreClaimsDeps &
  Pick<Shell, 'crypto'>

/** Names that are walked at a time. */
const NAMES_AT_ONCE = 4

interface ReachedBlock {
  readonly key: BlockKey
  readonly reach: Reach
}

type Finding = BlockFinding & ReachedBlock

interface BlockCheck extends Check<CheckBlocksDeps> {
  /** The nodes' deferred work, which the first suspect has them finish. */
  released?: Promise<unknown>
  /** Pins whose blocks the repair has all claimed again. */
  readonly repinned: WeakSet<WalkedName>
  /** Names that are walked at the same time must not both find a shared block uncounted. */
  readonly counting: ReturnType<typeof serialQueue>
  lastGeneration: number
  /** By protecting claimants: the generation whose visited subtrees are all in order for them. */
  readonly sharedWalks: Map<string, number>
}

export async function checkBlocks(run: Check<CheckBlocksDeps>): Promise<void> {
  const check: BlockCheck = {
    ...run,
    repinned: new WeakSet(),
    counting: serialQueue(),
    lastGeneration: 0,
    sharedWalks: new Map()
  }
  for await (const { names } of run.cluster.listNames(run.signal)) {
    const { retaining = [], removed = [] } = Object.groupBy(names, ({ trees }) =>
      trees.length > 0 ? 'retaining' : 'removed'
    )
    await run.set.add(removed.map(({ record }) => ENTRY.checked + record.hash))
    await checkPage(check, retaining)
  }
}

/** Whether a record is a pin whose claims protect nothing else. */
function isLonePin({ kind, record }: Retention): boolean {
  return kind === 'pin' && groupOfPin({ ...record, metadata: metadataByKey(record.metadata) }) === undefined
}

async function checkPage(check: BlockCheck, page: readonly Retention[]): Promise<void> {
  const { shell, set, tally, generations, sharedWalks } = check
  // Each of the user's machines may have claimed a name's blocks.
  const claimants = (record: RefRecord) => claimantsOf(shell, record, ownKeyIds(shell))
  // Names that rely on the same claims, such as the states of a backup, skip each other's sound subtrees.
  const groups = Map.groupBy(page, ({ record }) => claimants(record).protecting.join()).entries()
  const checkGroups = async (): Promise<void> => {
    for (const [listedClaimants, group] of groups) {
      for (const listed of group) {
        const latest = await readName(shell, listed.record)
        const name: WalkedName = { ...latest, ...claimants(latest.record), isUnreadable: false }
        const isShared = !isLonePin(name)
        const maySkip = isShared && name.protecting.join() === listedClaimants
        const generation = (maySkip ? sharedWalks.get(listedClaimants) : undefined) ?? ++check.lastGeneration
        for (const claimant of isShared ? [...name.all, ...name.protecting] : [])
          generations.set(claimant, (generations.get(claimant) ?? new Set<number>()).add(generation))
        if ((await checkName(check, name, generation)) && maySkip)
          sharedWalks.set(listedClaimants, generation)
        else sharedWalks.delete(listedClaimants)
        await set.add([ENTRY.checked + name.record.hash])
        tally.addWalked(name)
      }
    }
  }
  // All walks end before the scratch set is closed.
  const results = await Promise.allSettled(Array.from({ length: NAMES_AT_ONCE }, checkGroups))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

/** Returns whether all blocks that it has visited are in order, so that other names may skip them. */
async function checkName(check: BlockCheck, name: WalkedName, generation: number): Promise<boolean> {
  const { shell, set, signal, tally } = check
  const trees = [...rootsByReach(name), ...(await fallbacksOf(shell, name))]
  const pinClaimants = isLonePin(name) ? name.all : []
  const batch: ReachedBlock[] = []
  let isSound = trees.every(([reach, roots]) => reach !== 'fork' || roots.length === 0)
  const checkBatch = async (): Promise<void> => {
    const some = batch.splice(0, LOOKUP_BLOCKS)
    const blocks = await addNew(set, some, ({ key }) => ENTRY.reached + hex(generation, 8) + key)
    await set.add(pinClaimants.flatMap((claimant) => blocks.map(({ key }) => ENTRY.pinned + claimant + key)))
    const uncounted = await check.counting(() => addNew(set, blocks, ({ key }) => ENTRY.counted + key))
    tally.counts.blocks += uncounted.length
    const suspects = await findingsAmong(check, name, blocks)
    if (suspects.length === 0) return
    isSound = false
    await confirm(check, name, suspects)
  }
  try {
    const walk = { shell, signal, visited: set, generation }
    const unreadable = await walkRetained(walk, trees, async (blocks, reachOf) => {
      for (const { cid, decodeError } of blocks) {
        const key = keyOf(cid)
        batch.push({ key, reach: reachOf(key) })
        name.isUnreadable ||= decodeError !== undefined
      }
      check.progress('walk', blocks.length)
      while (batch.length >= LOOKUP_BLOCKS) await checkBatch()
    })
    for (const folder of unreadable) name.isUnreadable ||= await mayHideBlocks(shell, folder)
    isSound &&= unreadable.length === 0
  } catch (error) {
    if (!isUnreadable(error)) throw error
    name.isUnreadable = true
  }
  while (batch.length > 0) await checkBatch()
  return isSound && !name.isUnreadable
}

/**
 * A collector reports a name with fallbacks as pending, but a lost sibling cannot. Like a fork, a fallback
 * may have claims and may lack blocks.
 */
async function fallbacksOf({ siblings, claims }: CheckBlocksDeps, { record }: WalkedName): Promise<Trees> {
  const states = siblings.signers().length === 0 ? [] : await claims.claimedStates(record)
  return [['fork', states.map(({ root }) => CID.decode(root))]]
}

/**
 * The root of an earlier state may have been collected before `keep` was raised, and then hides nothing. If
 * only an offline node has it, that node makes the check incomplete.
 */
async function mayHideBlocks(shell: CheckBlocksDeps, { cid, reach }: UnreadableFolder): Promise<boolean> {
  if (reach !== 'earlier') return true
  const { holders, silent } = await inquire(shell, [keyOf(cid)])
  return silent.length > 0 || (holders.get(keyOf(cid))?.length ?? 0) > 0
}

async function findingsAmong(
  { cluster }: BlockCheck,
  name: WalkedName,
  blocks: readonly ReachedBlock[]
): Promise<Finding[]> {
  if (blocks.length === 0) return []
  const stored = await cluster.lookUp(blocks.map(({ key }) => key))
  return blocks.flatMap(({ key, reach }) => {
    const finding = checkBlock(name, { held: false, claims: [], ...stored.get(key), reach })
    return finding === undefined ? [] : { ...finding, key, reach }
  })
}

/** Confirms or dismisses suspects, counts them, and claims the unclaimed ones. */
async function confirm(
  check: BlockCheck,
  name: WalkedName,
  suspects: readonly ReachedBlock[]
): Promise<void> {
  const { shell, cluster, set, tally, repinned } = check
  check.released ??= cluster.release(RELEASE_MS)
  await check.released
  const findings = await findingsAmong(check, name, suspects)
  if (findings.length > 0) await refreshName(shell, name)
  const unclaimed: Finding[] = []
  for (const finding of findings) {
    const { type, key, tombstone } = finding
    const isRepinned = type === 'unclaimed' && repinned.has(name)
    if (tombstone !== undefined && mayHaveReleased(name) && !isRepinned) tally.counts.pending++
    else if (type === 'missing' && cluster.gaps().length > 0) tally.counts.unverified++
    else {
      tally.add(type, name.record, key)
      if (type === 'unclaimed') unclaimed.push(finding)
    }
  }
  if (!check.isRepairing || unclaimed.length === 0) return
  const isRepaired = await tally.repair(unclaimed.length, async () => {
    if (!repinned.has(name) && (await restoreClaims(shell, name, unclaimed))) repinned.add(name)
  })
  if (!isRepaired) await set.add(unclaimed.map(({ key }) => ENTRY.unprotected + key))
}
