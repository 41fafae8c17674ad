/**
 * The claims that a name's records need. The core plans them (`refs/rules/claims.ts`). Each function here
 * logs the roots of a plan and then claims their blocks, so that no claim exists that this node cannot end.
 */
import {
  claimsToMake,
  counted,
  droppedDigests,
  equalBytes,
  forkClaimsToMake,
  fromRefName,
  type Holding,
  includesRoot,
  isAboveHorizon,
  type LoggedRoot,
  type RefRecord,
  recordType
} from '@cairn/core'
import type { FinalRecords } from '../shell/names.ts'
import type { Added } from '../shell/uploads.ts'
import type { RootLog } from './claimed-roots.ts'
import type { ClaimingState } from './state.ts'
import { batchWriter, claimTrees } from './tree-claims.ts'
import { nameClaimer } from './trees.ts'

type CommitState = Pick<ClaimingState, 'shell' | 'claimedRoots'>

export interface Proposal {
  readonly record: RefRecord
  /** The latest committed record that this node knows. */
  readonly last: RefRecord | undefined
  /** The new blocks, if the writer has listed them. */
  readonly added: Added | undefined
}

/** The events that may have removed claims, and the names that have been claimed in full since. */
export interface PossibleLosses {
  /** Changes with each such event. Undefined if there was none. */
  latest(): Promise<number | undefined>
  /** By the id of a name: the value of `latest` before it was last claimed in full. */
  readonly reclaimed: Map<string, number>
}

/** The log stays locked, so that no release takes a root from it before its blocks are claimed. */
export function claimProposal(state: CommitState, offered: Proposal, losses: PossibleLosses): Promise<void> {
  const { record, last, added } = offered
  // When another writer's proposal is finished first, the added blocks are not its own: their claims would
  // never end.
  const isOwn = record.root !== undefined && added !== undefined && equalBytes(added.root.bytes, record.root)
  const proposal = isOwn ? offered : { ...offered, added: undefined }
  return state.claimedRoots.locked(record.id, async (log) => {
    if (!(await claimListedBlocks(state, log, proposal))) await claimByWalk(state, log, proposal, losses)
    const dropped = last === undefined ? [] : droppedDigests(nameClaimer(state.shell), record, last)
    if (dropped.length > 0) await log.append(dropped)
  })
}

/**
 * The usual case in a bucket: the writer has listed every new block, so no tree is read.
 * Returns false, having done nothing, if the list does not suffice.
 */
async function claimListedBlocks(
  { shell }: CommitState,
  log: RootLog,
  { record, last, added }: Proposal
): Promise<boolean> {
  if (added === undefined) return false
  const plan = claimsToMake(nameClaimer(shell), record, last, [])
  if (plan === undefined || !coversPlan(added, plan, last)) return false
  if (last?.root === undefined) await shell.claims.uploads.creations.begin(record, added.blocks)
  await log.append(plan.logged.filter(({ root }) => equalBytes(added.root.bytes, root)))
  await batchWriter(shell, plan, added)(added.blocks)
  return true
}

/** Whether every block that the plan needs is either in the writer's list or claimed already. */
function coversPlan(added: Added, { roots, except: claimed }: Holding, last: RefRecord | undefined): boolean {
  const { before, claimedAt, isPartial = false } = added
  const uploadsAreClaimed = claimedAt === undefined || (last !== undefined && isAboveHorizon(last, claimedAt))
  const baseIsClaimed = before === undefined || includesRoot(claimed, before.bytes)
  const hasOtherTrees = roots.some(
    (root) => !includesRoot(claimed, root) && !equalBytes(added.root.bytes, root)
  )
  return !isPartial && uploadsAreClaimed && baseIsClaimed && !hasOtherTrees
}

/** Finds the new blocks by comparing the proposal's trees with those of its predecessor. */
async function claimByWalk(
  { shell }: CommitState,
  log: RootLog,
  { record, last, added }: Proposal,
  losses: PossibleLosses
): Promise<void> {
  const loss = await losses.latest()
  const mayBeLost = loss !== undefined && loss !== losses.reclaimed.get(record.id)
  const plan = claimsToMake(nameClaimer(shell), record, last, await log.read(), { mayBeLost })
  if (plan === undefined) return
  if (last?.root === undefined) await shell.claims.uploads.creations.begin(record, [])
  await log.replace(plan.logged)
  // No other node has these blocks yet, and the walk needs them.
  if (added !== undefined) await batchWriter(shell, plan, added)(added.blocks)
  const missing = await claimTrees(shell, hasVotes(shell, record) ? toFinish(plan) : plan)
  if (mayBeLost && missing === 0) losses.reclaimed.set(record.id, loss)
}

function hasVotes({ core }: CommitState['shell'], { id, hash }: RefRecord): boolean {
  const rivals = core.refs.table.stored.get(id)?.entry.rivals ?? []
  return rivals.some(({ record, receipts }) => record.hash === hash && receipts.size > 0)
}

/**
 * An undecided proposal must be finished before any other update, and its proposer has claimed its blocks.
 * They may have been lost with that node, which must not block the name for good.
 */
function toFinish(plan: Holding): Holding {
  const proposed = plan.roots.filter((root) => !includesRoot(plan.except, root))
  return { ...plan, incomplete: [...plan.incomplete, ...proposed] }
}

/** See `NodeClaims.claimCommitted`. */
export function claimCommitted({ shell, claimedRoots }: CommitState, record: RefRecord): Promise<void> {
  return claimedRoots.locked(record.id, async (log) => {
    const logged = await log.read()
    const plan = claimsToMake(nameClaimer(shell), record, undefined, logged)
    const known = logged.map(({ root }) => root)
    if (plan === undefined || plan.roots.every((root) => includesRoot(known, root))) return
    await claimTrees(shell, plan)
    // Logged last, because a logged root counts as done, and an interrupted walk must be repeated.
    await log.replace(plan.logged)
  })
}

/** See `NodeClaims.claimAgain`. The walk runs without the lock, so that updates do not wait for it. */
export async function claimAgain(state: CommitState, plan: Holding): Promise<number> {
  await logRoots(state, plan)
  // Logged again, because a release may have taken these roots before the walk had claimed their blocks.
  return await claimTrees(state.shell, plan).finally(() => logRoots(state, plan))
}

/** See `NodeClaims.logRetained`. */
export async function logRetained(state: CommitState, record: RefRecord): Promise<void> {
  const plan = claimsToMake(nameClaimer(state.shell), record, undefined, [])
  if (plan !== undefined) await logRoots(state, plan)
}

function logRoots({ claimedRoots }: CommitState, { id, logged }: Holding): Promise<void> {
  const isOutranked = ({ root, sequence }: LoggedRoot): boolean =>
    logged.some((one) => one.sequence >= sequence && equalBytes(one.root, root))
  return claimedRoots.locked(id, async (log) => {
    const others = (await log.read()).filter((one) => !isOutranked(one))
    await log.replace([...others, ...logged])
  })
}

/**
 * Claims what is left of both sides of a forked name. Each may have released blocks that the other needs, and
 * could not reach. Returns true if all blocks were found.
 */
export async function claimForks(state: CommitState, records: FinalRecords): Promise<boolean> {
  // A pin's fork has the pin's own root. Claims of the ref on it would outlast those of the pin's upload.
  if (recordType(records.best) === 'pin' && records.best.root !== undefined) return true
  const { best, forks } = records
  const plan = forkClaimsToMake(nameClaimer(state.shell), { best, forks: [...forks, best] }, [])
  const missing = plan === undefined ? 0 : await claimAgain(state, plan)
  const name = fromRefName(records.best.name)
  if (missing > 0) state.shell.log('warn', `${name} and its forks lack ${counted(missing, 'block')}`)
  return missing === 0
}
