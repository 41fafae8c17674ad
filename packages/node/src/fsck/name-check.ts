/**
 * One name's part in a walk of all names: its lost blocks and, on request, its unclaimed ones. The name may
 * release blocks meanwhile. So a finding counts only if the name has not changed, or if it recurs for a later
 * record.
 */
import { canName, keyOf } from '@cairn/blocks'
import {
  areLossesAccepted,
  type BlockKey,
  NO_LOST_BLOCKS,
  type Reach,
  type RefRecord,
  sleepingStoringMembers,
  toHex,
  toUtf8,
  withLostBlock
} from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import type { BlockScan } from '../blocks/block-scan.ts'
import { addNew, hex } from '../blocks/tree-walk.ts'
import { type CheckedName, claimantsOf, readName, refreshName } from '../claims/checked-names.ts'
import { type Finding, type FindingsDeps, findingsAmong } from '../claims/findings.ts'
import { reachesBelow, retentionOf, rootsByReach } from '../claims/trees.ts'
import { lostNameOf } from '../health/loss-text.ts'
import { titleOf } from '../health/name-status.ts'
import type { WalkResult } from '../health/walker.ts'
import { hasExpired } from '../names/expiry.ts'
import { recordView } from '../names/ref-views.ts'
import { type OwnKeysDeps, ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'

export type NameCheckDeps = FindingsDeps & OwnKeysDeps & Pick<Shell, 'refs'>

/** Walks of a name that keeps releasing blocks while it is walked. */
const ATTEMPTS_MAX = 3
/** Names with lost blocks that a walk reports. It counts the lost blocks of all. */
const LOST_NAMES_MAX = 10_000
/** Prefixes of the lost blocks and of unconfirmed findings in the scratch set. The scan uses lower ones. */
export const LOST = '10'
const SUSPECTED = '11'

export interface Walk {
  readonly shell: NameCheckDeps
  readonly set: ScratchSet
  readonly scan: BlockScan
  /** For earlier states, which may have been collected: what was below a cached root is then not lost. */
  readonly uncachedScan: BlockScan
  readonly result: WalkResult
  /** Raised after a tree that lacks blocks, so that the next name does not skip shared subtrees. */
  generation: number
}

export interface ClaimRepair {
  /** Those of the name's blocks whose claims are to be checked. */
  doubtfulAmong(name: CheckedName, keys: readonly BlockKey[]): Promise<ReadonlySet<BlockKey>>
  /** Resolves to true if that has claimed all blocks of the name. */
  claim(name: CheckedName, unclaimed: readonly Finding[]): Promise<boolean>
  onMissingInGroup(group: CheckedName, missing: readonly Finding[]): Promise<void>
}

interface Outcome {
  /** The first tree that has lost blocks. */
  lostIn?: Reach | undefined
  /** The findings that a later record may explain. */
  readonly unconfirmed: Set<Finding['type']>
}

/** Names with the same claimants, such as the states of a backup, share a scope. */
export function scopeOf({ crypto }: NameCheckDeps, generation: number, claimants: readonly string[]): string {
  return hex(generation, 8) + toHex(crypto.sha256(toUtf8(claimants.join())).subarray(0, 12))
}

/** @param repair without it, claims are not checked */
export async function checkName(walk: Walk, listed: RefRecord, repair?: ClaimRepair): Promise<void> {
  const { shell, result } = walk
  let record = listed
  for (let attempt = 1; record.root !== undefined; attempt++) {
    // For this node's own names the claims of a sibling do not count, because they may end with its lease.
    const signers = isClaimedHere(shell, record) ? [shell.claimer.id] : ownKeyIds(shell)
    const name: CheckedName = {
      ...retentionOf(record),
      ...claimantsOf(shell, record, signers),
      state: 'stable'
    }
    const { lostIn, unconfirmed } = await checkTrees(walk, name, attempt, repair)
    if (name.state === 'changed') record = (await readName(shell, record)).record
    // A busy name releases blocks during every attempt. The second has confirmed those that it still retains.
    const isRepeated =
      (unconfirmed.has('unclaimed') && attempt === 1) || (unconfirmed.has('missing') && lostIn === undefined)
    if (!isRepeated) {
      if (lostIn !== undefined && record.root !== undefined && result.lost.length < LOST_NAMES_MAX)
        result.lost.push(lostNameOf(recordView(shell, record), lostIn))
      return
    }
    if (attempt === ATTEMPTS_MAX) {
      result.gap ??= `${titleOf(record.name)} kept changing`
      return
    }
    walk.generation++
  }
}

/** Whether all claims of the name have this node's key. Others may have been stored through any node. */
export function isClaimedHere({ claimer, id }: NameCheckDeps, { owner }: RefRecord): boolean {
  return claimer.shared || owner === id
}

async function checkTrees(
  walk: Walk,
  name: CheckedName,
  attempt: number,
  repair: ClaimRepair | undefined
): Promise<Outcome> {
  const { shell, set, result } = walk
  const { record } = name
  const checksClaims = repair !== undefined && (isClaimedHere(shell, record) || name.kind !== 'pin')
  const scope = scopeOf(shell, walk.generation, checksClaims ? name.protecting : [])
  const outcome: Outcome = { unconfirmed: new Set() }
  let isRepinned = false
  /** Only of a name with accepted losses. A block may be in several of its trees. */
  const lost = new Set<BlockKey>()
  let newlyLost = 0
  for (const [reach, roots] of rootsByReach(name)) {
    const reachOf = reachesBelow(reach, roots)
    const scan = reach === 'earlier' ? walk.uncachedScan : walk.scan
    for await (const blocks of scan.blocksBelow(roots, scope)) {
      if (blocks.some(({ held }) => !held)) walk.generation++
      const keys = blocks.map(({ key }) => key)
      const doubtful = checksClaims && !isRepinned ? await repair.doubtfulAmong(name, keys) : undefined
      const suspects = blocks.filter(({ held, key }) => !held || doubtful?.has(key))
      const findings = (await findingsAmong(shell, name, reachOf, suspects)).filter(
        ({ held, tombstone }) => !held || tombstone !== undefined || isClaimedHere(shell, record)
      )
      if (findings.length === 0) continue
      if (await isExplainedByExpiry(shell, record, findings)) {
        walk.generation++ // its trees are not walked to their end
        return { unconfirmed: new Set() }
      }
      const unconfirmed = await unconfirmedAmong(walk, name, findings, attempt)
      for (const { type } of unconfirmed) outcome.unconfirmed.add(type)
      const confirmed = findings.filter((one) => !unconfirmed.has(one))
      const { missing = [], unclaimed = [] } = Object.groupBy(confirmed, ({ type }) => type)
      if (checksClaims && unclaimed.length > 0) isRepinned = await repair.claim(name, unclaimed)
      if (name.kind === 'claim-group') {
        await repair?.onMissingInGroup(name, missing)
        continue // its states report the loss
      }
      if (missing.length > 0) outcome.lostIn ??= reach
      if (name.damage === 'accepted') for (const { key } of missing) lost.add(key)
      newlyLost += (await addNew(set, missing, ({ key }) => LOST + key)).length
    }
  }
  const summary = [...lost].reduce(withLostBlock, NO_LOST_BLOCKS)
  if (outcome.lostIn !== undefined && areLossesAccepted(record, summary))
    return { ...outcome, lostIn: undefined }
  if (outcome.lostIn !== undefined && mayBeOutdated(shell, name)) {
    result.gap ??= `the latest record of ${titleOf(record.name)} may be on nodes that are asleep`
    return { ...outcome, lostIn: undefined }
  }
  result.lostBlocks += newlyLost
  return outcome
}

/** A former voter keeps a pin's old record, although the pin was removed since, or its losses accepted. */
function mayBeOutdated({ claimer, core }: NameCheckDeps, { kind, state }: CheckedName): boolean {
  const isUnconfirmed = kind === 'pin' && state === 'no-quorum'
  return isUnconfirmed && claimer.shared && sleepingStoringMembers(core.holders).length > 0
}

/**
 * A name with a lifetime loses its claims without a new record. Its root's tombstone shows that on any clock.
 */
async function isExplainedByExpiry(
  shell: NameCheckDeps,
  record: RefRecord,
  findings: readonly Finding[]
): Promise<boolean> {
  if (record.lifetimeMs === 0) return false
  const ref = await shell.refs.get(record)
  if (ref?.root === undefined || (await hasExpired(shell, ref))) return true
  const root = canName(ref.root) && keyOf(ref.root)
  return findings.some(({ key, tombstone }) => key === root && tombstone !== undefined)
}

/**
 * A tombstone that the previous attempt has seen is older than this record, so no later record explains it.
 */
async function unconfirmedAmong(
  { shell, set }: Walk,
  name: CheckedName,
  findings: readonly Finding[],
  attempt: number
): Promise<Set<Finding>> {
  await refreshName(shell, name)
  if (name.state !== 'changed') return new Set()
  const suspects = findings.filter(({ held, tombstone }) => held || tombstone !== undefined)
  const entriesOf = (number: number) =>
    suspects.map(
      ({ key, tombstone }) =>
        SUSPECTED + name.record.id + hex(number, 2) + hex(tombstone?.sequence ?? 0, 14) + key
    )
  const wereSeen = await set.has(entriesOf(attempt - 1))
  await set.add(entriesOf(attempt))
  return new Set(suspects.filter((_, i) => !wereSeen[i]))
}
