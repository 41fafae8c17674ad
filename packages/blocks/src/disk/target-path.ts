/** The path on disk of an extracted entry. Refuses unsafe names, and two that the disk treats as one. */

import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { CairnError } from '@cairn/core'
import type { WalkEntry } from '../tree/walk.ts'
import { onDisk } from './error.ts'
import { unsafeName } from './file-names.ts'
import { diskPath } from './path.ts'
import { statOf } from './resume.ts'
import type { Job } from './write-job.ts'

/** The path on disk where the entry goes. @throws CairnError BAD_NAME */
export async function targetPathOf(job: Job, { path }: WalkEntry): Promise<string> {
  const name = path.at(-1)
  if (name === undefined) return job.target
  const unsafe = unsafeName(name, process.platform)
  if (unsafe !== undefined) {
    throw new CairnError('BAD_NAME', unsafe, { hint: 'fetch it under another name: cairn cat CID > FILE' })
  }
  const fsPath = join(job.target, ...path)
  job.names.length = Math.min(job.names.length, path.length) // the walk has left the deeper directories
  const names = job.names[path.length - 1] ?? new Map<string, string>()
  job.names[path.length - 1] = names
  const folded = name.normalize('NFC').toLowerCase()
  const other = names.get(folded)
  names.set(folded, name)
  if (other !== undefined && (other !== name || job.isAlias === undefined))
    await checkClash(job, fsPath, other)
  else if (job.isAlias !== undefined && (await job.isAlias(fsPath))) throw clashError(fsPath, 'another entry')
  return fsPath
}

/** Refuses two names that differ only in case or normalization, if the file system treats them as one. */
async function checkClash(job: Job, fsPath: string, other: string): Promise<void> {
  await Promise.all(job.running)
  if ((await statOf(fsPath)) === undefined) return
  if ((await onDisk(fsPath, () => readdir(diskPath(dirname(fsPath))))).includes(basename(fsPath))) return
  throw clashError(fsPath, other)
}

function clashError(fsPath: string, other: string): CairnError {
  return new CairnError('BAD_NAME', `${fsPath} and ${other} are the same name on this filesystem`, {
    hint: 'choose a target on a case-sensitive filesystem'
  })
}
