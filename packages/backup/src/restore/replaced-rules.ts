/**
 * The `.cairnignore` files that restores on this machine have replaced or deleted. No state has the files
 * that those ignored, so a repeated `restore --delete` must spare them as the first did. The record belongs
 * to the backup's latest state, because the next run stores those files.
 */
import { basename, dirname, sep } from 'node:path'
import type { Ignores } from '@cairn/blocks/fs'
import { openCacheFile } from '../caches/cache-file.ts'
import { trackLimits } from '../caches/incremental-limits.ts'
import { IGNORE_FILE, ignoringAsRecorded, type RecordedRules, readIgnoreFile } from '../files/ignore-rules.ts'

const VERSION = 1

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
  const lines = new Set(`${await cache.read()}`.split('\n').filter((line) => line !== ''))
  // Each version of a file applies by itself, so that a later one does not negate an earlier one.
  const tests = [...lines].map((line) => ignoringAsRecorded([JSON.parse(line) as RecordedRules]))
  let saved = Promise.resolve()
  return {
    ignoresIn(onDisk) {
      const inFolder = tests.map((test) => test(namesOf(onDisk)))
      return (name, isDirectory) => inFolder.some((isIgnored) => isIgnored(name, isDirectory))
    },
    async record(onDisk) {
      if (basename(onDisk) !== IGNORE_FILE) return
      const file = await readIgnoreFile(dirname(onDisk))
      if (file === undefined) return
      const rules: RecordedRules = { folder: namesOf(dirname(onDisk)).join('/'), lines: file.lines }
      lines.add(JSON.stringify(rules))
      tests.push(ignoringAsRecorded([rules]))
      saved = saved.then(() => cache.write([Buffer.from([...lines].join('\n'))]))
      await saved
    }
  }
}

const namesOf = (onDisk: string): string[] => onDisk.split(sep).filter((name) => name !== '')
