/**
 * The consistency check: walks all names, scans all nodes' claims, and joins the two on disk. The sides are
 * read at different times, so a difference is only a suspicion. It is reported once the nodes have finished
 * their deferred releases, a second lookup still finds it, and its name is unchanged after that lookup.
 */
import type { FsckReport } from '@cairn/blocks'
import { type BlockFinding, type BlockKey, CairnError, checkBlock, covers } from '@cairn/core'
import type { FsckOptions } from '../api/node.ts'
import { claimantsOf, refreshName } from '../claims/checked-names.ts'
import { type RestoreClaimsDeps, restoreClaims } from '../claims/restore-claims.ts'
import { withScratchSet } from '../home/scratch.ts'
import { ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { type Cluster, type ClusterDeps, clusterOf } from './cluster.ts'
import { type EndClaimsDeps, endClaims } from './end-claims.ts'
import { createLedger, type JoinedBlock, type Ledger } from './ledger.ts'
import { enterNames, type LedgerWalkDeps, type WalkedName } from './ledger-walk.ts'
import { createTally, nameGaps, type Tally } from './report.ts'
import { hasFsck } from './rpc.ts'
import { type FindUnlistedName, unlistedNameFinder } from './unlisted-names.ts'

export type FsckDeps = ClusterDeps & LedgerWalkDeps & RestoreClaimsDeps & EndClaimsDeps & Pick<Shell, 'home'>

/** `isReached`: some name retains the block. */
type Finding = BlockFinding<WalkedName> & { key: BlockKey; isReached: boolean }

/** Suspect blocks per lookup, and so per batch of repairs. */
const SUSPECTS_MAX = 1_024
/** How long the nodes may take to finish their releases, ms. Each of the two rounds must fit an RPC. */
const RELEASE_MS = 90_000

interface Check {
  readonly shell: FsckDeps
  readonly options: FsckOptions
  readonly cluster: Cluster
  readonly names: readonly WalkedName[]
  namesOf(claimant: string): readonly WalkedName[]
  readonly findUnlistedName: FindUnlistedName
  readonly tally: Tally
  /** The claimants that a write or a collection was still using after the scan. */
  pending?: Set<string>
  /** Pins whose blocks the repair has all claimed again. */
  readonly reclaimed: Set<WalkedName>
}

export function createFsck(shell: FsckDeps): (options?: FsckOptions) => Promise<FsckReport> {
  let isRunning = false
  return async (options = {}) => {
    shell.usable()
    if (!hasFsck(shell)) {
      throw new CairnError(
        'BAD_REQUEST',
        'fsck needs a private network or one of friends: strangers do not list their claims',
        {
          hint: 'cairn status shows the replication of this network'
        }
      )
    }
    if (isRunning)
      throw new CairnError('BUSY', 'fsck is already running on this node', { hint: 'wait for it' })
    isRunning = true
    try {
      return await withScratchSet(shell.home.path, (set) => run(shell, createLedger(set), options))
    } finally {
      isRunning = false
    }
  }
}

async function run(shell: FsckDeps, ledger: Ledger, options: FsckOptions): Promise<FsckReport> {
  const cluster = clusterOf(shell)
  const progress = (phase: 'walk' | 'scan' | 'compare') => {
    let blocks = 0
    return (more: number): void => {
      options.signal?.throwIfAborted()
      shell.usable()
      blocks += more
      options.onProgress?.({ phase, blocks })
    }
  }
  const walk = { ledger, onBlocks: progress('walk'), signal: options.signal }
  const names = await enterNames(shell, await cluster.listNames(), walk)
  const onScanned = progress('scan')
  await cluster.scan(async (blocks) => {
    await ledger.addStored(blocks)
    onScanned(blocks.length)
  })
  const byClaimant = Map.groupBy(
    names.flatMap((name) => name.all.map((claimant) => ({ claimant, name }))),
    ({ claimant }) => claimant
  )
  const namesOf = (claimant: string) => byClaimant.get(claimant)?.map(({ name }) => name) ?? []
  const check: Check = {
    shell,
    options,
    cluster,
    names,
    namesOf,
    findUnlistedName: unlistedNameFinder(shell, cluster),
    tally: createTally(),
    reclaimed: new Set()
  }
  const onCompared = progress('compare')
  const suspects: JoinedBlock<WalkedName>[] = []
  let joined = 0
  for await (const block of ledger.join(names)) {
    if (block.reachedBy.size > 0) check.tally.counts.blocks++
    if (++joined % SUSPECTS_MAX === 0) onCompared(SUSPECTS_MAX)
    if (checkBlock(block, namesOf).length === 0) continue
    if (suspects.push(block) === SUSPECTS_MAX) await settle(check, suspects.splice(0))
  }
  await settle(check, suspects)
  return check.tally.report(names, gapsOf(check))
}

function gapsOf({ cluster, names }: Check): string[] {
  return [...cluster.gaps(), ...nameGaps(names)]
}

/** Confirms or dismisses suspects, counts them, and repairs the confirmed ones. */
async function settle(check: Check, suspects: readonly JoinedBlock<WalkedName>[]): Promise<void> {
  if (suspects.length === 0) return
  const { shell, cluster, namesOf, tally, options } = check
  check.pending ??= await pendingClaimants(check)
  const now = await cluster.lookUp(suspects.map(({ key }) => key))
  const differences = suspects.flatMap((scanned) =>
    checkBlock({ ...scanned, ...now.get(scanned.key) }, namesOf)
      // A claim that is newer than the scan may also be newer than the list of pending claimants.
      .filter((finding) => !('claim' in finding) || covers(scanned.claims, [finding.claim]))
      .map((finding): Finding => ({ ...finding, key: scanned.key, isReached: scanned.reachedBy.size > 0 }))
  )
  const findings = await withUnlistedNames(check, differences)
  for (const name of new Set(findings.map(({ name }) => name))) if (name) await refreshName(shell, name)
  const gaps = { ofNodes: cluster.gaps().length > 0, any: gapsOf(check).length > 0 }
  const confirmed: Finding[] = []
  for (const finding of findings) {
    const verdict = verdictOf(check, finding, gaps)
    if (verdict === 'pending' || verdict === 'unverified') tally.counts[verdict]++
    else {
      tally.add(verdict, finding.name, finding.key)
      confirmed.push(finding)
    }
  }
  if (options.repair === true) await repair(check, confirmed)
}

/** Decides on the claims of refs that no node lists. */
async function withUnlistedNames(
  { shell, findUnlistedName }: Check,
  findings: readonly Finding[]
): Promise<Finding[]> {
  const decided: Finding[] = []
  for (const finding of findings) {
    if (finding.type !== 'uncommitted' || finding.name !== undefined) {
      decided.push(finding)
      continue
    }
    const unlisted = await findUnlistedName(finding.key, finding.claim)
    if (unlisted?.type === 'expired') decided.push({ ...finding, type: 'leaked', name: unlisted.name })
    else if (shell.claimer.shared) decided.push(finding)
    // Among friends the names of other keys are not checked, and neither are the claims made for them. The
    // claims of a lost claim group may be all that protects the states of a backup.
    else if (unlisted?.type === 'failed-creation' && !finding.isReached)
      decided.push({ ...finding, type: 'leaked' })
  }
  return decided
}

/** Call after the scan. The second listing finds the pins that have adopted an upload since the first. */
async function pendingClaimants({ shell, cluster, names }: Check): Promise<Set<string>> {
  const { inUse: pending } = await cluster.release(RELEASE_MS)
  const records = await cluster.listNames()
  const checked = new Set(names.map(({ record }) => record.hash))
  for (const record of records.filter(({ hash }) => !checked.has(hash)))
    for (const claimant of claimantsOf(shell, record, ownKeyIds(shell)).all) pending.add(claimant)
  return pending
}

function verdictOf(
  { pending, reclaimed }: Check,
  finding: Finding,
  gaps: { ofNodes: boolean; any: boolean }
) {
  const { name } = finding
  // A name with a lifetime loses its claims without a new record.
  const mayHaveReleased = name !== undefined && (name.state !== 'stable' || name.record.lifetimeMs > 0)
  if ('claim' in finding) {
    // As in the sweep: the blocks of a fork are known only in part.
    const isForked = name !== undefined && name.forks.length > 0
    if (finding.type === 'uncommitted' || mayHaveReleased || isForked || pending?.has(finding.claim.claimant))
      return 'pending'
    return gaps.any ? 'unverified' : 'leaked'
  }
  const isRepinned = finding.type === 'unclaimed' && reclaimed.has(finding.name)
  if (mayHaveReleased && finding.tombstone !== undefined && !isRepinned) return 'pending'
  return finding.type === 'missing' && gaps.ofNodes ? 'unverified' : finding.type
}

/** Claims come first, because a leaked claim may be all that protects a reachable block. */
async function repair(check: Check, findings: readonly Finding[]): Promise<void> {
  const { shell, cluster, tally, reclaimed } = check
  const unprotected = new Set<BlockKey>()
  const attempt = async (some: readonly Finding[], work: () => Promise<unknown>): Promise<void> => {
    try {
      await work()
      tally.counts.repaired += some.length
    } catch (error) {
      if (!CairnError.is(error)) throw error
      tally.addFailure(error.message)
      for (const { key } of some) unprotected.add(key)
    }
  }
  const unclaimed = findings.flatMap((one) => (one.type === 'unclaimed' ? [one] : []))
  for (const [name, some] of Map.groupBy(unclaimed, ({ name }) => name)) {
    await attempt(some, async () => {
      if (!reclaimed.has(name) && (await restoreClaims(shell, name, some))) reclaimed.add(name)
    })
  }
  const leaked = findings.flatMap((one) => (one.type === 'leaked' && !unprotected.has(one.key) ? [one] : []))
  for (const [first, ...rest] of Map.groupBy(leaked, ({ claim }) => claim.claimant).values()) {
    if (first !== undefined)
      await attempt([first, ...rest], () => endClaims(shell, cluster, first.name, [first, ...rest]))
  }
}
