/** Edits of a folder on a user's disk that leave the other files alone, so that the stat cache can hit. */
import { posix } from 'node:path'
import { contentOf } from '../machine/disk.ts'
import { fileCallsOf } from '../machine/file-calls.ts'
import type { Files, Host } from '../scenario/host.ts'
import { MINUTE } from '../scenario/simulate.ts'

/** A file that has changed within the last minute is not cached, so each edit is dated back. */
const EDIT_AGE_MS = 2 * MINUTE

/** It is durable, and works even while the disk fails. A changed file keeps its inode. */
export function updateFolder(host: Host, directory: string, files: Files): void {
  const { disk } = host.machine
  const { writeError } = disk
  const calls = fileCallsOf(host)
  disk.writeError = undefined
  for (const path of Object.keys(host.readFiles(directory)))
    if (!(path in files)) calls.rm(`${directory}/${path}`, { force: true })
  for (const [relative, content] of Object.entries(files)) {
    const path = `${directory}/${relative}`
    const before = disk.lookup(path)
    if (before !== undefined && contentOf(before).equals(content)) continue
    calls.mkdir(posix.dirname(path), { recursive: true })
    calls.writeFile(path, content, { flush: true })
    const inode = disk.lookup(path)!
    inode.modifiedMs = inode.changedMs = Math.max(0, inode.changedMs - EDIT_AGE_MS)
  }
  disk.sync(disk.root)
  disk.writeError = writeError
}
