/**
 * Check of the trees that a ref retains, for an update that relies on them. It counts the copies of every
 * block, and claims the ref's trees again if a stored block lacks its claim. No leaf is read.
 */
import { canName, keyOf } from '@cairn/blocks'
import type { CopyCount } from '@cairn/blocks/api'
import {
  adoptedUploads,
  CairnError,
  claimantOf,
  claimGroupName,
  groupOfPin,
  isUnreadable,
  refId
} from '@cairn/core'
import { claimsToRestore, onlyCounted } from '@cairn/core/internal'
import type { CID } from 'multiformats/cid'
import type { CopyCheck, RefRecordView } from '../api/refs.ts'
import { NOTHING } from '../blocks/dag.ts'
import { lookUpReplicas, type ReplicaLookupDeps } from '../blocks/replica-lookup.ts'
import { walkTrees } from '../blocks/tree-walk.ts'
import { withScratchSet } from '../home/scratch.ts'
import { INQUIRY_KEYS } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { RefName } from '../shell/subsystems.ts'
import { backupTitleOf, pinOf } from './pin-record.ts'
import { claimTrees, type TreeClaimsDeps } from './tree-claims.ts'
import { nameClaimer, recordOfView, rootsOfView } from './trees.ts'

export type CopyCheckDeps = ReplicaLookupDeps & TreeClaimsDeps & Pick<Shell, 'home' | 'refs'>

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
  { roots, replicas, backup = false, signal }: CopyCheck
): Promise<CopyCount> {
  const claimants = retainer === undefined ? [] : claimantsOf(shell, retainer)
  const { hasUnclaimed, ...count } = await countCopies(shell, roots, { replicas, claimants, signal })
  if (retainer === undefined || count.isMissing) return count
  // The group comes first: once the ref has its claims, no later check finds the gap.
  if (hasUnclaimed || backup) await restoreGroupClaims(shell, retainer)
  if (hasUnclaimed && groupOfPin(retainer) === undefined) await restoreClaims(shell, retainer)
  return count
}

/**
 * Claims a ref's trees again if its root is stored without its claim. That usually costs one lookup.
 * @param checksTrees whether to look up the other blocks too
 */
export async function restoreMissingClaims(
  shell: CopyCheckDeps,
  known: RefRecordView,
  { checksTrees }: { checksTrees: boolean }
): Promise<void> {
  const isUnclaimed = async (ref: RefRecordView | undefined): Promise<boolean> => {
    if (ref?.root === undefined || !canName(ref.root)) return false
    const lookup = { replicas: ref.replicas, claimants: claimantsOf(shell, ref) }
    const [root] = (await lookUpReplicas(shell, [keyOf(ref.root)], lookup)).values()
    if (root?.isUnclaimed === true) return true
    if (!checksTrees || root?.holders.length === 0) return false
    // Beside blocks that only the absent node has, any of the others may lack its claim.
    const { hasUnclaimed, isMissing } = await countCopies(shell, rootsOfView(ref), lookup)
    return hasUnclaimed || isMissing
  }
  if (!(await isUnclaimed(known))) return
  // A later record may have released that root. Without a quorum it is claimed anyway, which loses no data.
  const latest = await shell.refs.get(known, { latest: true }).catch((error: unknown) => {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return known
  })
  if (latest === undefined || !(await isUnclaimed(latest))) return
  await (groupOfPin(latest) === undefined ? restoreClaims : restoreGroupClaims)(shell, latest)
}

interface Counting extends Pick<CopyCheck, 'replicas' | 'signal'> {
  claimants: readonly string[]
}

/** Stops at the first block that no online node has. */
async function countCopies(
  shell: CopyCheckDeps,
  roots: readonly CID[],
  { signal, ...lookup }: Counting
): Promise<CopyCount & { hasUnclaimed: boolean }> {
  const count = { replicas: lookup.replicas, isMissing: false, hasUnclaimed: false }
  const add = async (cids: readonly CID[]): Promise<void> => {
    for (const found of (await lookUpReplicas(shell, cids.map(keyOf), lookup)).values()) {
      count.replicas = Math.min(count.replicas, onlyCounted(shell.core.holders, found.holders).length)
      count.isMissing ||= found.holders.length === 0
      count.hasUnclaimed ||= found.isUnclaimed
    }
  }
  const read = (cid: CID) =>
    shell.reads.get(cid, signal).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
      Object.assign(count, { replicas: 0, isMissing: true })
      return NOTHING
    })
  await withScratchSet(shell.home.path, async (visited) => {
    let pending: CID[] = []
    for await (const found of walkTrees(roots, { visited, prefix: '', read })) {
      signal?.throwIfAborted()
      pending = pending.concat(found.map(({ cid }) => cid))
      while (pending.length >= INQUIRY_KEYS && !count.isMissing) await add(pending.splice(0, INQUIRY_KEYS))
      if (count.isMissing) return
    }
    await add(pending)
  })
  return count
}

/** The claimants of which one must protect each block of a ref. */
function claimantsOf(shell: CopyCheckDeps, ref: RefRecordView): string[] {
  const { claimer, crypto } = shell
  const claimant = (kind: 'ref' | 'upload', id: string) =>
    claimantOf({ kind, owner: claimer.id, id }, crypto.sha256)
  const group = groupOfPin(ref)
  if (group !== undefined) return [claimant('ref', refId({ owner: claimer.id, name: group }, crypto.sha256))]
  const record = recordOfView(shell, ref)
  const { uploads } = adoptedUploads(record, claimer.id)
  return uploads.length === 0 ? [claimant('ref', record.id)] : uploads.map((id) => claimant('upload', id))
}

/** Restores the claims of the group that a pin belongs to, or that has the states of a name. */
async function restoreGroupClaims(shell: CopyCheckDeps, ref: RefRecordView): Promise<void> {
  const isPin = pinOf(ref) !== undefined
  const name = isPin
    ? groupOfPin(ref)
    : claimGroupName(backupTitleOf(ref.name), ref.replicas, shell.crypto.sha256)
  const group = name && (await shell.refs.get({ owner: shell.claimer.id, name }, { latest: true }))
  if (group) await restoreClaims(shell, group)
}

async function restoreClaims(shell: CopyCheckDeps, ref: RefRecordView): Promise<void> {
  const holding = claimsToRestore(nameClaimer(shell), recordOfView(shell, ref))
  if (holding === undefined) return
  await (holding.kind === 'ref' ? shell.claims.claimAgain(holding) : claimTrees(shell, holding))
}
