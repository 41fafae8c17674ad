/**
 * The `.cairnignore` files that restores on this machine have replaced or deleted. No state has the files
 * that those ignored, so a repeated `restore --delete` must spare them as the first did. The record belongs
 * to the backup's latest state, because the next run stores those files.
 */
import { basename, dirname, sep } from 'node:path'
import type { Ignores } from '@cairn/blocks/fs'
import { CairnError } from '@cairn/core'
import { openCacheFile } from '../caches/cache-file.ts'
import { trackLimits } from '../caches/incremental-limits.ts'
import { IGNORE_FILE, ignoringAsRecorded, type RecordedRules, readIgnoreFile } from '../files/ignore-rules.ts'

const VERSION = 1
/** The most files in a record, which is rewritten whole. A large source tree has a few hundred. */
const REPLACED_FILES_MAX = 5_000

type Test = ReturnType<typeof ignoringAsRecorded>

export interface ReplacedRules {
  /** The test for the entries of a folder on disk. */
  ignoresIn(onDisk: string): Ignores
  /** Call it before any file is replaced or deleted. */
  record(onDisk: string): Promise<void>
}

export async function openReplacedRules(home: string, latestRoot: string): Promise<ReplacedRules> {
  const key = JSON.stringify([VERSION, 'replaced rules', latestRoot])
  const cache = openCacheFile(home, { key, extension: 'rules' }, trackLimits())
  /** One line of JSON for each file. Its folder is the absolute path, joined by slashes. */
  const lines = new Set<string>()
  /** Each version of a file applies by itself, so that a later one does not negate an earlier one. */
  const testsByFolder = new Map<string, Test[]>()
  const add = (line: string): void => {
    const rules = JSON.parse(line) as RecordedRules
    lines.add(line)
    testsByFolder.set(rules.folder, [...(testsByFolder.get(rules.folder) ?? []), ignoringAsRecorded([rules])])
  }
  for (const line of `${await cache.read()}`.split('\n')) if (line !== '') add(line)
  let savedCount = lines.size
  let saved = Promise.resolve()
  /** One write serves all the files that were recorded while the previous one ran. */
  const save = async (): Promise<void> => {
    if (savedCount === lines.size) return
    savedCount = lines.size
    await cache.write([Buffer.from([...lines].join('\n'))])
  }
  return {
    ignoresIn(onDisk) {
      const names = namesOf(onDisk)
      const folders = ['', ...names.map((_, i) => names.slice(0, i + 1).join('/'))]
      const tests = folders.flatMap((folder) => testsByFolder.get(folder) ?? []).map((test) => test(names))
      return (name, isDirectory) => tests.some((isIgnored) => isIgnored(name, isDirectory))
    },
    async record(onDisk) {
      if (basename(onDisk) !== IGNORE_FILE) return
      const file = await readIgnoreFile(dirname(onDisk))
      if (file === undefined) return
      const rules: RecordedRules = { folder: namesOf(dirname(onDisk)).join('/'), lines: file.lines }
      const line = JSON.stringify(rules)
      if (!lines.has(line)) {
        if (lines.size >= REPLACED_FILES_MAX) throw tooManyError(onDisk)
        add(line)
      }
      saved = saved.then(save)
      await saved
    }
  }
}

const tooManyError = (path: string) =>
  new CairnError(
    'TOO_LARGE',
    `${path} stays: restores have changed ${REPLACED_FILES_MAX} such files since the last backup`,
    { hint: 'run the backup, and then restore this state again' }
  )

const namesOf = (onDisk: string): string[] => onDisk.split(sep).filter((name) => name !== '')
