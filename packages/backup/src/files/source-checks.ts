/** Checks of a backup's paths, before a run or a schedule relies on them. */
import { stat } from 'node:fs/promises'
import { walkPath } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import { type SelectionOptions, selectFiles } from './file-selection.ts'
import { checkNotOwn } from './own-directories.ts'
import { type Sources, sourcesOf } from './sources.ts'

/** @throws CairnError BAD_REQUEST, or a system error, unless the paths exist and can form one backup */
export async function checkedSources(paths: readonly string[], home: string): Promise<Sources> {
  const sources = sourcesOf(paths)
  for (const path of paths) await stat(path)
  await checkNotOwn(sources, home)
  return sources
}

export async function hasFiles(path: string, options: SelectionOptions, home: string): Promise<boolean> {
  for await (const { type } of walkPath(path, selectFiles(options, { home }).how)) {
    if (type !== 'directory') return true
  }
  return false
}

/** A run fails on a folder without files. @throws CairnError BAD_REQUEST */
export async function checkNotEmpty(
  paths: readonly string[],
  exclude: string[],
  home: string
): Promise<void> {
  for (const path of paths) {
    if (await hasFiles(path, { hidden: true, exclude }, home)) continue
    const problem = exclude.length === 0 ? 'has no files' : 'has no files that are not excluded'
    throw new CairnError('BAD_REQUEST', `${path} ${problem}; put a file into it, or choose another folder`)
  }
}
