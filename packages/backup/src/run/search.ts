/**
 * Search for files by name, in all states. Each state is compared with the next, so the cost follows the
 * changes.
 */
import { resolvePath, stat } from '@cairn/blocks'
import { diffTrees } from '@cairn/client/internal'
import { CairnError, isUnreadable, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { bytesOf, parsePattern } from '../files/glob.ts'
import { blocksOf } from '../states/dag.ts'
import { allBackups, type BackupState } from '../states/states.ts'

/** One version of a file. Its path begins with the newest state that has it. */
export interface FoundFile {
  path: string
  size: number
}

/**
 * A word matches any part of a path. A pattern with wildcards is read as in `.gitignore`. Case is ignored.
 */
function matcherOf(text: string): (path: string) => boolean {
  const fold = (one: string): string => one.normalize('NFC').toLowerCase()
  if (text.trim() === '') throw new CairnError('BAD_REQUEST', 'the pattern is empty')
  const pattern = /[*?[]/.test(text) ? parsePattern(fold(text).replace(/^[#!]/, '\\$&')) : undefined
  return (path) =>
    fold(`/${path}`).includes(fold(text)) ||
    pattern?.matches(fold(path).split('/').map(bytesOf), false) === true
}

/**
 * @throws CairnError NOT_FOUND without a match; at the end, the error of the first state that was not read
 */
export async function* findFiles(
  context: Context,
  text: string,
  name: string | undefined
): AsyncGenerator<FoundFile, void> {
  const { reporter, signal } = context
  const matches = matcherOf(text)
  const client = await context.client()
  const getBlock = blocksOf(client, signal)
  const backups = [...(await allBackups(client, signal))].filter(([one]) => one === (name ?? one))
  if (name !== undefined && backups.length === 0)
    throw new CairnError('NOT_FOUND', `${safe(name)} is no backup with a state`, { hint: 'cairn backup ls' })
  let [isFound, failure]: [boolean, CairnError | undefined] = [false, undefined]
  for (const [, states] of backups.sort(([a], [b]) => (a < b ? -1 : 1))) {
    let newer: BackupState | undefined
    for (const state of states) {
      try {
        for await (const { path, what } of diffTrees(newer?.root, state.root, getBlock)) {
          if (what === 'removed' || !matches(path)) continue
          const { size = 0 } = await stat(await resolvePath(state.root, path.split('/'), getBlock), getBlock)
          isFound = true
          yield { path: `${state.name}/${path}`, size }
        }
        newer = state
      } catch (error) {
        if (!isUnreadable(error) && !CairnError.is(error, 'WRONG_SECRET')) throw error
        reporter.warn(`${safe(state.name)} was not searched in full: ${safe(error.message)}`)
        failure ??= error
      }
    }
  }
  if (failure !== undefined) throw failure
  if (isFound) return
  const where = name === undefined ? 'no backup has' : `no state of ${safe(name)} has`
  throw new CairnError('NOT_FOUND', `${where} a file that matches ${safe(text)}`, {
    hint: 'try a part of its name; cairn backup ls lists the backups'
  })
}
