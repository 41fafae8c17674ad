/** The directories and symlinks of an extraction. Symlinks, attributes and syncs are deferred. */

import { readlink, symlink, unlink } from 'node:fs/promises'
import { CairnError } from '@cairn/core'
import { type Attributes, PERMISSIONS } from '../dag/attributes.ts'
import type { WalkEntry } from '../tree/walk.ts'
import { diskError, onDisk } from './error.ts'
import { diskPath } from './path.ts'
import { statOf } from './resume.ts'
import { OWNER_ACCESS, unlockDirectory } from './unlock.ts'
import { conflictError, type Job } from './write-job.ts'

export async function makeDirectory(job: Job, path: string, stored: Attributes | undefined): Promise<void> {
  let attributes = stored
  try {
    // A private directory is private from the start, also if the restore fails.
    await job.calls.mkdir(diskPath(path), ((stored?.mode ?? PERMISSIONS) & PERMISSIONS) | OWNER_ACCESS)
  } catch (cause) {
    // This checks the target itself too: an earlier tree may have left a symlink there, which would lead
    // outside.
    const existing = await statOf(path)
    if (existing?.isSymbolicLink()) throw conflictError('UNSAFE_PATH', path, 'a symlink')
    if (existing !== undefined && !existing.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a file')
    if (existing === undefined) throw diskError(cause, path)
    if (path === job.target && job.options.targetAttributes) attributes = job.options.targetAttributes(stored)
    const mode = await unlockDirectory(path, existing)
    if (mode !== undefined) {
      job.unlocked.push({ path, attributes: { mode } })
      attributes = { mode, ...attributes }
    }
  }
  job.deferred.add({ path, attributes })
  job.written.directories++
  job.options.onProgress?.({ path, type: 'directory', bytes: 0, kept: 0, done: true })
}

export function deferSymlink(
  job: Job,
  path: string,
  { target, attributes }: WalkEntry & { type: 'symlink' }
): void {
  if (target.length === 0 || target.includes(0)) {
    throw new CairnError('UNSAFE_PATH', `${path}: the symlink's target is empty or contains a NUL`)
  }
  job.deferred.add({ path, target: Buffer.from(target).toString('latin1'), attributes })
}

export async function makeSymlink(job: Job, path: string, target: Buffer): Promise<void> {
  const existing = await statOf(path)
  const same =
    existing?.isSymbolicLink() &&
    (await onDisk(path, () => readlink(diskPath(path), 'buffer'))).equals(target)
  if (same !== true) {
    if (existing?.isDirectory()) throw conflictError('FILE_EXISTS', path, 'a directory')
    if (existing !== undefined && job.options.overwrite !== true)
      throw conflictError('FILE_EXISTS', path, 'another file')
    if (existing !== undefined) await job.options.beforeReplace?.(path, existing)
    await onDisk(path, async () => {
      if (existing !== undefined) await unlink(diskPath(path))
      await symlink(target, diskPath(path))
    })
  }
  job.written.symlinks++
  job.options.onProgress?.({ path, type: 'symlink', bytes: 0, kept: 0, done: true })
}
