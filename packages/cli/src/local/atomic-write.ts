/** Atomic file write by rename: the target never holds partial content. */
import { open, realpath, rm, stat } from 'node:fs/promises'
import { ifExists, renameWithRetry } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'

/**
 * A symlink is kept and its target replaced. A pipe or device is written directly, because replacing it would
 * break its other users.
 * @returns the number of bytes written
 * @throws CairnError FILE_EXISTS if the path is a directory
 */
export async function writeAtomically(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  onBytes: (done: number) => void
): Promise<number> {
  const existing = await ifExists(stat(path))
  if (existing?.isDirectory() === true) {
    throw new CairnError('FILE_EXISTS', `${path} is a directory`, { hint: 'give a file name' })
  }
  const isFile = existing === undefined || existing.isFile()
  const target = isFile ? ((await ifExists(realpath(path))) ?? path) : path
  const part = isFile ? `${target}.part` : target
  const file = await open(part, 'w')
  let bytes = 0
  try {
    for await (const chunk of chunks) {
      await file.writeFile(chunk)
      bytes += chunk.length
      onBytes(bytes)
    }
  } catch (error) {
    if (isFile) await rm(part, { force: true })
    throw error
  } finally {
    await file.close()
  }
  if (isFile) await renameWithRetry(part, target)
  return bytes
}
