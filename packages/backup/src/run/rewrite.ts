/**
 * Removal of paths from all states of a backup, as by `restic rewrite --forget`. Each state gets a
 * replacement with its label, and is removed only once that is as well copied. Until then it keeps its title,
 * and both count as one for retention. So a rewrite that stops at any step loses nothing, and can be
 * repeated.
 */
import { labelOfTitle } from '@cairn/blocks'
import { CairnError, counted, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { isListedIncomplete } from '../migrations/undescribed.ts'
import { type CopyComparison, compareCopies } from '../states/copies.ts'
import { foreignPartialText, savePartial } from '../states/partial.ts'
import { rivalBackup, rivalError } from '../states/rivals.ts'
import { removeSideName } from '../states/side-names.ts'
import { isDecrypted, removeState } from '../states/states.ts'
import { publish } from './publish.ts'
import { listIncomplete, rememberPurged, replaceRoot, withContentOf } from './rewrite-name.ts'
import {
  type AffectedTree,
  findAffected,
  latestTree,
  purgesOf,
  type Search,
  type StoredBackup,
  storedBackup,
  type Tree,
  titlesOf
} from './rewrite-plan.ts'
import { checkStagingName, type Rewriting, removeStagingName, stage } from './rewrite-tree.ts'

/** The time to remove the staging name after a failure or an interruption, ms. A user is waiting. */
const CLEANUP_MS = 5_000
/** The most titles in a message. */
const LISTED_MAX = 5

export interface RewriteOptions {
  exclude: string[]
  isDryRun: boolean
  /** Called once for each file that some state will lose. */
  onMatch(path: string): void
  /** Rejects to leave the states as they are. */
  confirm(consequence: string): Promise<void>
  /** There is no root if nothing was left of a partial state. */
  onRewritten(change: { title: string; root?: Tree['root'] }): void
}

interface Job extends Rewriting, RewriteOptions, Search {
  backup: StoredBackup
  /** The roots that this rewrite has searched or made. */
  knownRoots: Set<string>
  /** Whether the name or the latest state has the patterns, so that later runs apply them. */
  isRemembered: boolean
}

/** A tree that stays, because its replacement is not known to be as well copied. */
interface Waiting {
  tree: Tree
  comparison: Exclude<CopyComparison, { type: 'as-well-copied' }>
}

/**
 * Resolves only if no state of the backup has the paths any more, or for a dry run.
 * @throws CairnError NOT_FOUND if no state has a matching file; TOO_FEW_REPLICAS if replacements lack copies
 */
export async function rewrite(context: Context, name: string, options: RewriteOptions): Promise<void> {
  const { reporter, signal } = context
  // A state that the name has yet to get would bring along the settings of its run.
  if (!options.isDryRun) await publish(context, name)
  const job = await startJob(context, name, options)
  const { affected, files } = await findAffected(job.backup.trees, job)
  await warnOfUnsearched(job, affected)
  if (files === 0) {
    if (!options.isDryRun) await removeStagingName(job, signal) // that of a rewrite that was killed
    throw new CairnError('NOT_FOUND', `no state of ${safe(name)} has a file that matches`, {
      hint: 'case matters here; cairn backup find PATTERN shows the paths in the states'
    })
  }
  const from = counted(affected.flatMap(titlesOf).length, 'state')
  const consequence = `${counted(files, 'file')} will be removed for good from ${from}.`
  if (options.isDryRun) return reporter.info(`Dry run, nothing changed. Otherwise ${consequence}`)
  await options.confirm(consequence)

  // First, so that no run adds a state with these paths while the rewrite is unfinished.
  const { lines } = await job.purgeFor(latestTree(job.backup))
  job.isRemembered = job.backup.ref !== undefined && (await rememberPurged(job, lines))
  const waiting = await replaceAll(job, affected)
  if (job.isRemembered) reporter.info('Later runs exclude these paths too, until one has --no-exclude.')
  else reporter.warn('later runs do not exclude these paths; add them to a .cairnignore file')
  if (waiting.length > 0) throw waitingError(waiting)
  await checkNewTrees(job)
}

async function startJob(context: Context, name: string, options: RewriteOptions): Promise<Job> {
  const client = await context.client()
  const backup = await storedBackup(context, name)
  const { trees } = backup
  if (trees.length === 0)
    throw new CairnError('NOT_FOUND', `${safe(name)} is no backup with a state`, { hint: 'cairn backup ls' })
  const states = trees.flatMap((tree) => tree.states)
  const rival = await rivalBackup(context, name, states)
  if (rival !== undefined) throw rivalError(rival, 'remove one of the two names first')
  const job = {
    ...options,
    context,
    client,
    backup,
    purgeFor: await purgesOf(context, backup, options.exclude),
    isRemembered: false,
    knownRoots: new Set(trees.map(({ root }) => `${root}`))
  }
  await checkStagingName(job)
  return job
}

/** Names what belongs to no state of the user's, and so may keep the files. */
async function warnOfUnsearched({ context, client, backup }: Job, affected: readonly Tree[]): Promise<void> {
  const { reporter, signal } = context
  const { name, ref, trees, foreignStates, foreignPartials } = backup
  if (foreignStates > 0) {
    reporter.warn(
      `not searched: ${counted(foreignStates, 'state')} with an unencrypted title, because another person ` +
        `may have a backup named ${safe(name)}.\n  To remove a state: cairn rm TITLE --permanent`
    )
  }
  if (foreignPartials > 0) reporter.warn(foreignPartialText(name))
  if (ref !== undefined && trees.every((tree) => tree.ref === undefined))
    reporter.warn(`the name ${safe(name)} points to no state, so it may still have those files`)
  const labels = new Map(affected.map((tree) => [`${tree.root}`, titlesOf(tree).map(labelOfTitle)]))
  const others: string[] = []
  for (const [cid, ofStates] of labels)
    for await (const pin of client.pins.list({ cid, signal }))
      if (!ofStates.includes(pin.name ?? '')) others.push(pin.name ?? cid)
  if (others.length === 0) return
  const titles = listed(others)
  reporter.warn(
    `these pins are no states, and keep the files: ${titles}.\n` +
      '  To remove one: cairn rm TITLE --permanent'
  )
}

async function replaceAll(job: Job, trees: readonly AffectedTree[]): Promise<Waiting[]> {
  const { reporter, signal } = job.context
  const waiting: Waiting[] = []
  try {
    // An update would pin what another node has left under that name.
    await removeStagingName(job, signal)
    for (const tree of trees) {
      const comparison = await replace(job, tree)
      if (comparison.type !== 'as-well-copied') waiting.push({ tree, comparison })
    }
    return waiting
  } catch (error) {
    reporter.warn(
      `the rewrite of ${safe(job.backup.name)} has not finished. No state is lost, but some may still have ` +
        'the files.\n  Run the same command again.'
    )
    throw error
  } finally {
    await removeStagingName(job, signal.aborted ? AbortSignal.timeout(CLEANUP_MS) : signal).catch(
      (error: Error) => reporter.warn(`its staging name stays until the next rewrite: ${safe(error.message)}`)
    )
  }
}

/** The replacement stays pinned even if it lacks copies, so that sleeping machines can fetch it. */
async function replace(job: Job, tree: AffectedTree): Promise<CopyComparison> {
  const { context, client, backup, onRewritten } = job
  const { signal } = context
  const { root: original, states, ref, partial } = tree
  if (tree.isEmptied && partial !== undefined) {
    await removeSideName(client, partial, signal)
    onRewritten({ title: partial.name })
    return { type: 'as-well-copied' }
  }
  const staged = await stage(job, tree)
  const { cid: root, isEncrypted } = staged
  job.knownRoots.add(`${root}`)
  if (isListedIncomplete(original, backup.ref?.metadata))
    await listIncomplete(job, { original, replacement: root })
  for (const state of states) {
    const { name: title, replicas, lifetimeMs } = state
    const terms = { name: labelOfTitle(title), hide: isDecrypted(state), replicas, lifetimeMs }
    await client.pins.add(root, { ...terms, signal })
  }
  const comparison = await compareCopies(context, { replacement: root, original })
  if (comparison.type !== 'as-well-copied') return comparison

  if (ref !== undefined) await replaceRoot(job, original, staged)
  if (partial !== undefined) {
    const metadata = withContentOf(partial.metadata, staged)
    const terms = { isEncrypted, replicas: partial.replicas, replaces: original }
    await savePartial(client, backup.name, { root, metadata, ...terms }, signal)
  }
  for (const state of states) await removeState(client, state)
  job.isRemembered ||= staged.isDescribed && original.equals(latestTree(backup)?.root)
  for (const title of titlesOf(tree)) onRewritten({ title, root })
  return comparison
}

function waitingError(waiting: readonly Waiting[]): CairnError {
  const [{ comparison }] = waiting as [Waiting]
  const reason =
    comparison.type === 'fewer-copies'
      ? `a replacement has only ${comparison.copies} of the ${comparison.originalCopies} copies that it needs`
      : `the copies of the replacements cannot be counted, since ${safe(comparison.reason)}`
  const titles = listed(waiting.flatMap(({ tree }) => titlesOf(tree)))
  return new CairnError('TOO_FEW_REPLICAS', `the files are still in ${titles}: ${reason}`, {
    hint: 'run the same command again once the other machines have been online'
  })
}

/** A run that began before the rewrite does not know the patterns. @throws CairnError BUSY */
async function checkNewTrees(job: Job): Promise<void> {
  const { trees } = await storedBackup(job.context, job.backup.name)
  const added = trees.filter(({ root }) => !job.knownRoots.has(`${root}`))
  const { affected } = await findAffected(added, { ...job, onMatch() {} })
  if (affected.length === 0) return
  const titles = listed(affected.flatMap(titlesOf))
  throw new CairnError('BUSY', `the files are still in ${titles}, which a run has saved meanwhile`, {
    hint: 'run the same command again'
  })
}

function listed(titles: readonly string[]): string {
  const more = titles.length > LISTED_MAX ? ` and ${titles.length - LISTED_MAX} more` : ''
  return safe(titles.slice(0, LISTED_MAX).join(', ')) + more
}
