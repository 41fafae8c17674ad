/** Text files that people give to a command, in the encodings that editors and Windows save them in. */
import { open } from 'node:fs/promises'
import { decodeText } from '@cairn/blocks'
import { CairnError, sized } from '@cairn/core'

/** The longest text that is read, bytes: a list of checksums of a million files with long names. */
const TEXT_BYTES_MAX = 256 * 1024 * 1024

/** @param names whether it lists names of files, which may be any bytes */
export async function readText(path: string, { names = false } = {}): Promise<string> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    if (size > TEXT_BYTES_MAX) {
      throw new CairnError('BAD_REQUEST', `${path} has ${sized(size)}: no list that Cairn reads is so long`, {
        hint: 'was the name of another file meant?'
      })
    }
    return decodeText(await file.readFile(), { what: path, names })
  } finally {
    await file.close()
  }
}

/** Undefined where there is no such file or folder. */
export async function ifThere<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
