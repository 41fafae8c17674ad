/** Comparison of a local path with a stored tree, within what that tree's backup covers. */
import { CairnError, counted, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type CompareOptions, compare, type Difference } from '../files/compare.ts'
import { newerStateOf } from '../restore/state-warnings.ts'
import { describePart } from '../restore/unreadable-parts.ts'
import { coverageOf, uncoveredEntries } from '../states/coverage.ts'
import { blocksOf, type Found, find } from '../states/dag.ts'

export interface VerifyOptions extends Pick<CompareOptions, 'onFile'> {
  /** Whether hidden files that are only on disk count. By default they do if the backup includes them. */
  hidden: boolean | undefined
  onDifference(difference: Difference): void
}

/** @throws CairnError after all differences, if some stored entries could not be read */
export async function verifyPath(
  context: Context,
  path: string,
  what: string,
  { onFile, onDifference, ...options }: VerifyOptions
): Promise<{ cid: Found['cid']; sameFiles: number; differences: number }> {
  const { home, reporter, signal } = context
  const client = await context.client()
  const getBlock = blocksOf(client, signal)
  const found = await find(what, client, signal)
  const { cid } = found
  const coverage = await coverageOf(context, what, found, getBlock)
  const newer = coverage && (await newerStateOf(context, what, found.root))
  if (newer !== undefined) {
    const command = `cairn verify ${operand(path)} ${operand(newer)}`
    reporter.warn(
      `${safe(what)} is not at the latest state of its backup.\n  To compare with that one, run: ${command}`
    )
  }
  const ignores = coverage && uncoveredEntries(coverage, home)
  const hidden = options.hidden ?? coverage?.hasHidden ?? false
  let failure: CairnError | undefined
  let unreadable = 0
  const onUnreadable: CompareOptions['onUnreadable'] = (part, error) => {
    reporter.warn(`not compared: ${safe(describePart(part))}`)
    failure ??= error
    unreadable++
  }
  const comparison = compare(path, cid, { getBlock, signal, home, hidden, ignores, onFile, onUnreadable })
  let differences = 0
  let next = await comparison.next()
  for (; next.done !== true; next = await comparison.next()) {
    differences++
    onDifference(next.value)
  }
  if (failure === undefined) return { cid, sameFiles: next.value, differences }
  const entries = counted(unreadable, 'stored entry', 'stored entries')
  throw new CairnError(failure.code, `${entries} could not be read: ${failure.message}`, {
    cause: failure,
    hint: 'start any offline nodes and run the command again; if none is offline, store those entries again'
  })
}
