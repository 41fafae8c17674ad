/** A dry run finds what a restore would write and delete. It reads no file data from the nodes. */
import { lstat } from 'node:fs/promises'
import { stat } from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/node'
import type { Change } from '@cairn/client'
import { CairnError, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RestoreOptions } from '../api/options.ts'
import { compare } from '../files/compare.ts'
import { coverageOf } from '../states/coverage.ts'
import { blocksOf, find } from '../states/dag.ts'
import { checkMayDelete, planDeletions } from './deletion-plan.ts'
import { targetOf } from './download.ts'
import { compareTarget } from './extra-entries.ts'
import { withLatestState } from './latest-state.ts'
import { describePart } from './unreadable-parts.ts'

/** Paths are relative to the target. A target that does not exist is one change, with an empty path. */
export async function* restoreChanges(
  context: Context,
  typed: string,
  options: RestoreOptions
): AsyncGenerator<Change, void> {
  const { home, signal, reporter } = context
  const client = await context.client()
  const what = await withLatestState(context, typed)
  const found = await find(what, client, signal)
  const [cid, getBlock] = [found.cid, blocksOf(client, signal, what)]
  const { type } = await stat(cid, getBlock)
  const target = await targetOf(options.target, found.name, type)
  const deletes = options.delete === true && type === 'directory'
  const coverage = deletes ? await coverageOf(context, what, found, getBlock) : undefined
  if (deletes) checkMayDelete(coverage)
  if ((await ifExists(lstat(diskPath(target)))) === undefined) return yield { path: '', what: 'added' }
  const comparison = coverage && (await compareTarget(context, { cid, getBlock, target, coverage }))
  const onUnread = (_: string, error: CairnError) => reporter.warn(`cannot list ${safe(error.message)}`)
  const plan = comparison && (await planDeletions(context, comparison, onUnread))
  const differences = compare(target, cid, {
    getBlock,
    signal,
    home,
    hidden: false,
    ignores: async () => () => true, // only what the state has
    onFile: (files) => reporter.emit({ type: 'checking', files }),
    onUnreadable(part, cause) {
      throw new CairnError(cause.code, `cannot compare ${describePart(part)}: ${cause.message}`, { cause })
    }
  })
  for await (const { path, what: how } of differences)
    yield { path, what: how === 'missing here' ? 'added' : 'changed' }
  if (plan === undefined) return
  const { deletions, doubt } = plan
  for (const { path } of deletions) yield { path, what: 'removed' }
  if (doubt !== undefined)
    reporter.warn(`${doubt}.\n  The restore asks before it carries out this plan, unless you add --yes.`)
}
