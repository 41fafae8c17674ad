/** Reader for user-supplied text files, in the encodings that editors and Windows use. */
import { open } from 'node:fs/promises'
import { CairnError, sized } from '@cairn/core'
import { decodeText } from '../text/text.ts'

/** The size limit, bytes: enough for the checksums of a million files with long names. */
const TEXT_BYTES_MAX = 256 * 1024 * 1024

/** @param names true if the text contains file names, which may be arbitrary bytes */
export async function readText(path: string, { names = false } = {}): Promise<string> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    if (size > TEXT_BYTES_MAX) {
      throw new CairnError('BAD_REQUEST', `${path} is too large for a text file (${sized(size)})`, {
        hint: 'check the file name'
      })
    }
    return decodeText(await file.readFile(), { what: path, names })
  } finally {
    await file.close()
  }
}

/** Undefined if the file or folder does not exist. */
export async function ifExists<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
