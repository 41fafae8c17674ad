/**
 * Check of the trees that a ref retains, for an update that relies on them. It counts the copies of every
 * block, and restores the ref's claims if a stored block lacks one. No leaf is read.
 */
import { keyOf } from '@cairn/blocks'
import type { CopyCount } from '@cairn/blocks/api'
import { claimGroupName, groupOfPin, isUnreadable, onlyCounted } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { CopyCheck, RefRecordView } from '../api/refs.ts'
import type { CidSet } from '../base/cid-set.ts'
import { createBlockScan } from '../blocks/block-scan.ts'
import { claimedReplicas } from '../blocks/known-claims.ts'
import { lookUpReplicas, type ReplicaLookupDeps } from '../blocks/replica-lookup.ts'
import { walkTrees } from '../blocks/tree-walk.ts'
import { withScratchSet } from '../home/scratch.ts'
import { INQUIRY_KEYS } from '../shell/queries.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'
import { claimantsOf, readName, refreshName } from './checked-names.ts'
import { type FindingsDeps, findingsAmong } from './findings.ts'
import { backupTitleOf, pinOf } from './pin-record.ts'
import { type RestoreClaimsDeps, restoreClaims } from './restore-claims.ts'
import { sharedBlocks } from './tree-diff.ts'
import { recordOfView, rootsOf, rootsOfView } from './trees.ts'

export type CopyCheckDeps = ReplicaLookupDeps & FindingsDeps & RestoreClaimsDeps & Pick<Shell, 'home'>

/** @throws CairnError TOO_FEW_REPLICAS or FULL if claims are missing and cannot be made */
export async function checkCopiesOfName(
  shell: CopyCheckDeps,
  name: RefName,
  check: CopyCheck
): Promise<CopyCount> {
  const read = async (latest: boolean) => {
    const ref = await shell.refs.get(name, { latest })
    const retained = ref === undefined ? [] : rootsOfView(ref)
    return check.roots.every((root) => retained.some((one) => one.equals(root))) ? ref : undefined
  }
  return await checkCopies(shell, (await read(false)) ?? (await read(true)), check)
}

/** @param retainer the ref that retains the trees. Without one, they are only counted. */
export async function checkCopies(
  shell: CopyCheckDeps,
  retainer: RefRecordView | undefined,
  { roots, replicas, backup = false, base, signal }: CopyCheck
): Promise<CopyCount> {
  const record = retainer && recordOfView(shell, retainer)
  const claimants = record === undefined ? [] : claimantsOf(shell, record, [shell.claimer.id]).protecting
  const { hasUnclaimed, ...count } = await countCopies(shell, roots, { replicas, claimants, base, signal })
  if (retainer === undefined || count.isMissing) return count
  // The group comes first: once the ref has its claims, no later check finds the gap.
  const group = hasUnclaimed || backup ? await claimGroupFor(shell, retainer) : undefined
  if (group !== undefined) await claimUnclaimedBlocks(shell, group)
  if (hasUnclaimed && groupOfPin(retainer) === undefined) await claimUnclaimedBlocks(shell, retainer)
  return count
}

interface Counting extends Pick<CopyCheck, 'replicas' | 'base' | 'signal'> {
  claimants: readonly string[]
}

/** Stops at the first block that no online or sleeping node has. */
async function countCopies(
  shell: CopyCheckDeps,
  roots: readonly CID[],
  { signal, base, ...lookup }: Counting
): Promise<CopyCount & { hasUnclaimed: boolean }> {
  const count = { replicas: lookup.replicas, isMissing: false, hasUnclaimed: false }
  const add = async (cids: readonly CID[]): Promise<void> => {
    for (const found of (await lookUpReplicas(shell, cids.map(keyOf), lookup)).values()) {
      count.replicas = Math.min(count.replicas, onlyCounted(shell.core.holders, found.holders).length)
      count.isMissing ||= found.holders.length === 0
      count.hasUnclaimed ||= found.isUnclaimed
    }
  }
  const skipped = base && (await blocksSharedWith(shell, roots, base))
  await withScratchSet(shell.home.path, async (visited) => {
    const pending: CID[] = []
    for await (const found of walkTrees(shell, roots, { visited, prefix: '', signal, skipped })) {
      for (const { cid, readError, decodeError } of found) {
        if (decodeError !== undefined) throw decodeError
        if (readError !== undefined) Object.assign(count, { replicas: 0, isMissing: true })
        pending.push(cid)
      }
      while (pending.length >= INQUIRY_KEYS && !count.isMissing) await add(pending.splice(0, INQUIRY_KEYS))
      if (count.isMissing) return
    }
    await add(pending)
  })
  return count
}

/**
 * The subtrees that need no count. Undefined unless the base is still claimed: otherwise one of its blocks
 * may have been collected, and stored again with fewer copies.
 */
async function blocksSharedWith(
  shell: CopyCheckDeps,
  roots: readonly CID[],
  base: CID
): Promise<CidSet | undefined> {
  const sleeping = (await shell.sleepers.sleepingCopies([keyOf(base)])).get(keyOf(base))
  const isClaimed =
    sleeping?.isOnline === false
      ? sleeping.claimedAsleep.length > 0
      : (await claimedReplicas(shell, keyOf(base))) !== undefined
  if (!isClaimed) return undefined
  return await sharedBlocks((cid) => shell.reads.get(cid), roots, [base]).catch((error: unknown) => {
    if (!isUnreadable(error)) throw error
    return undefined
  })
}

/** The group that a pin belongs to, or that has the states of a name. */
async function claimGroupFor(shell: CopyCheckDeps, ref: RefRecordView): Promise<RefRecordView | undefined> {
  const isPin = pinOf(ref) !== undefined
  const name = isPin
    ? groupOfPin(ref)
    : claimGroupName(backupTitleOf(ref.name), ref.replicas, shell.crypto.sha256)
  if (name === undefined) return undefined
  return await shell.refs.get({ owner: shell.claimer.id, name }, { latest: true })
}

/** Covers all trees of the ref, as far as online nodes have them: its earlier states share those blocks. */
async function claimUnclaimedBlocks(shell: CopyCheckDeps, ref: RefRecordView): Promise<void> {
  const read = await readName(shell, recordOfView(shell, ref))
  const name = { ...read, ...claimantsOf(shell, read.record, [shell.claimer.id]) }
  await shell.claims.logRetained(name.record)
  await withScratchSet(shell.home.path, async (set) => {
    for await (const blocks of createBlockScan(shell, set, {}).blocksBelow(rootsOf(name.record), '')) {
      const stored = blocks.filter(({ held }) => held)
      const findings = await findingsAmong(shell, name, () => 'current', stored)
      // A later record may have released these blocks, and nothing would end a claim above its tombstones.
      if (findings.some(({ tombstone }) => tombstone !== undefined)) await refreshName(shell, name)
      const unclaimed = findings.filter(
        ({ tombstone }) => tombstone === undefined || name.state !== 'changed'
      )
      if (unclaimed.length > 0 && (await restoreClaims(shell, name, unclaimed))) return
    }
  })
}
