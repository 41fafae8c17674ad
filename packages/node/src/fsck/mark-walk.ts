/**
 * The walk of one scope of a mark. It follows the links of retained trees and reads no claim, reference count
 * or upload journal, so it shares no fault with the code that nominates garbage. It needs no key, because
 * encrypted trees show their links.
 */
import { keyOf } from '@cairn/blocks'
import {
  CairnError,
  type Candidate,
  type MarkGap,
  type RefRecord,
  type Retention,
  sleepingBlockOf,
  withhold
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type LostBlocksDeps, lostAmong } from '../blocks/lost-blocks.ts'
import {
  claimantsOf,
  hasSameRecords,
  type NameReadDeps,
  type ReadName,
  readName
} from '../claims/checked-names.ts'
import { rootsByReach } from '../claims/trees.ts'
import { type AllPeersDeps, allPeers } from '../health/all-peers.ts'
import { titleOf } from '../health/name-status.ts'
import type { MarkScope } from './mark-scopes.ts'
import { type RetainedWalk, type Trees, type UnreadableFolder, walkRetained } from './retained-walk.ts'

export type MarkWalkDeps = NameReadDeps & LostBlocksDeps & AllPeersDeps

/** Unreadable names after which a mark fails, at about 500 bytes each. It then confirms no garbage. */
const GAPS_MAX = 100_000
/** Names with unclaimed blocks that a mark reports. The rescue walks all names in any case. */
const UNDERCLAIMED_MAX = 100

export interface MarkWalk extends RetainedWalk {
  readonly shell: MarkWalkDeps
}

export interface ScopeResult {
  readonly gaps: MarkGap[]
  /** The unreadable folders behind those gaps. Undefined if the walk of some name has failed altogether. */
  hidden: CID[] | undefined
  /** Some of the names that reach unclaimed blocks. */
  readonly underclaimed: RefRecord[]
  /** Why a block that was reached is only `doubtful`. */
  doubt: string | undefined
  /** Whether some unreadable folder does not stop all deletion, as after an accepted loss. */
  hasExcusedFolders: boolean
}

/** What the trees of one name contain. */
export interface Findings {
  readonly reached: Set<Candidate>
  readonly unreadable: UnreadableFolder[]
}

export function emptyResult(): ScopeResult {
  return { gaps: [], hidden: [], underclaimed: [], doubt: undefined, hasExcusedFolders: false }
}

/** Withholds the candidates that these records of the scope reach. @throws TOO_LARGE */
export async function markNames(
  walk: MarkWalk,
  scope: MarkScope,
  names: readonly Retention[],
  result: ScopeResult
): Promise<void> {
  for (const name of names) {
    try {
      await markName(walk, scope, name, result)
    } catch (error) {
      if (walk.signal.aborted || !CairnError.is(error)) throw error
      result.gaps.push(gapOf(walk, scope, name.record, `could not be read: ${error.message}`))
      result.hidden = undefined
      walk.generation++ // some visited nodes have not been read
    }
    if (result.gaps.length > GAPS_MAX)
      throw new CairnError('TOO_LARGE', `more than ${GAPS_MAX} names and pins could not be read`)
  }
}

async function markName(walk: MarkWalk, scope: MarkScope, listed: Retention, result: ScopeResult) {
  let findings = await findBelow(walk, scope, rootsByReach(listed))
  if (findings.reached.size === 0 && findings.unreadable.length === 0) return

  // A former voter may keep an old record for ever, and the blocks of such a record are rightly unclaimed.
  const latest = await readName(walk.shell, listed.record)
  const { record } = latest
  if (latest.state === 'stable' && !hasSameRecords(latest, listed)) {
    walk.generation++
    findings = await findBelow(walk, scope, rootsByReach(latest))
  }

  const doubt = doubtOf(latest)
  for (const candidate of findings.reached) {
    // Each side of a fork may have released blocks of the other, which are claimed again a little later.
    withhold(candidate, doubt === undefined && latest.forks.length === 0 ? 'retained' : 'doubtful')
    result.doubt ??= doubt
  }
  if (findings.reached.size > 0 && result.underclaimed.length < UNDERCLAIMED_MAX)
    result.underclaimed.push(record)
  const gap = await gapBelow(walk, scope, latest, findings)
  if (findings.unreadable.length > 0 && gap?.isLimited !== false) result.hasExcusedFolders = true
  if (gap === undefined) return
  result.gaps.push(gap)
  for (const { cid, reach } of findings.unreadable) if (reach !== 'fork') result.hidden?.push(cid)
}

/** Why a record that is listed may rightly have unclaimed blocks. */
function doubtOf({ record: { name, lifetimeMs }, state }: ReadName): string | undefined {
  if (state !== 'stable')
    return `${titleOf(name)} may still need them, and has no quorum. Start the offline nodes`
  // A majority of its holders ends a lifetime without a new record.
  return lifetimeMs > 0 ? `${titleOf(name)} needs them until it has expired on every node` : undefined
}

/** The candidates and the unreadable folders in these trees. */
export async function findBelow(walk: MarkWalk, { candidates }: MarkScope, trees: Trees): Promise<Findings> {
  const reached = new Set<Candidate>()
  const unreadable = await walkRetained(walk, trees, (blocks) => {
    for (const { cid } of blocks) {
      const candidate = candidates.get(keyOf(cid))
      if (candidate !== undefined) reached.add(candidate)
    }
  })
  return { reached, unreadable }
}

async function gapBelow(
  walk: MarkWalk,
  scope: MarkScope,
  { record, kind, damage }: Retention,
  { unreadable }: Findings
): Promise<MarkGap | undefined> {
  const needed = unreadable.filter(({ reach }) => reach !== 'fork')
  if (needed.length === 0 || damage === 'accepted' || kind === 'claim-group') return undefined
  const obstacle = await obstacleAmong(walk, needed)
  if (obstacle === undefined) return undefined
  // The root of an earlier state may have been collected before `keep` was raised.
  const isLimited = needed.every(({ reach }) => reach === 'earlier')
  return { ...gapOf(walk, scope, record, obstacle.problem), isLimited, isAsleep: obstacle.isAsleep }
}

/** An unreadable folder hides the blocks below it, unless it is lost for good. Nobody can reach them then. */
export async function obstacleAmong(
  { shell }: MarkWalk,
  unreadable: Findings['unreadable']
): Promise<{ problem: string; isAsleep: boolean } | undefined> {
  const sleeping = unreadable.map(({ error }) => sleepingBlockOf(error))
  if (sleeping.every((block) => block !== undefined)) {
    const machines = [...new Set(sleeping.flatMap((block) => block.machines))].join(', ')
    return { problem: `has folders that are asleep on ${machines}`, isAsleep: true }
  }
  const cids = unreadable.map(({ cid }) => cid)
  try {
    const lost = await lostAmong(shell, cids, [], allPeers(shell))
    if (lost.length === new Set(cids.map(keyOf)).size) return undefined
    return { problem: 'has a folder that no node has delivered', isAsleep: false }
  } catch (error) {
    if (!CairnError.is(error)) throw error
    const advice = error.hint === undefined ? '' : ` (${error.hint})`
    return { problem: `could not be read: ${error.message}${advice}`, isAsleep: false }
  }
}

function gapOf({ shell }: MarkWalk, { signers }: MarkScope, record: RefRecord, problem: string): MarkGap {
  const { all, protecting } = claimantsOf(shell, record, signers)
  const claimants = [...all, ...protecting]
  return { reason: `${titleOf(record.name)} ${problem}`, claimants, isLimited: false }
}
