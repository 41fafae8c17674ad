/** Writes what comes in pieces to a file of a name, which never holds half of it. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import { CairnError } from '@cairn/core'
import { ifThere } from '../session/text-file.ts'

/**
 * A link stays one, and its file is replaced. A pipe or a device is written to as it is: what took its place
 * would be lost to everybody who uses it.
 *
 * @returns how many bytes were written
 * @throws CairnError FILE_EXISTS where a directory is
 */
export async function writeAtomically(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  onBytes: (done: number) => void
): Promise<number> {
  const there = await ifThere(stat(path))
  if (there?.isDirectory() === true) {
    throw new CairnError('FILE_EXISTS', `${path} is a directory`, { hint: 'name a file in it' })
  }
  const isFile = there === undefined || there.isFile()
  const target = isFile ? ((await ifThere(realpath(path))) ?? path) : path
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
  if (isFile) await rename(part, target)
  return bytes
}
