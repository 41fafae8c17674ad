/** Minimal .tar.gz extractor for fixtures. Supports only directories and regular files. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, sep } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/** Tar's block size. */
const BLOCK_BYTES = 512

/** @throws Error for a link, a device, or a path that escapes `folder` */
export async function unpack(archive: string, folder: string): Promise<void> {
  const bytes = await promisify(gunzip)(await readFile(archive))
  for (let at = 0; at < bytes.length && bytes[at] !== 0;) {
    const text = (from: number, length: number): string =>
      bytes
        .subarray(at + from, at + from + length)
        .toString()
        .replace(/\0.*$/s, '')
    const name = join(text(345, 155), text(0, 100)) // a long path has a prefix
    const [size, type] = [Number.parseInt(text(124, 12), 8), text(156, 1)]
    if (name.split(sep).includes('..')) throw new Error(`${archive}: ${name} leads out of it`)
    const path = join(folder, name)
    const start = at + BLOCK_BYTES
    if (type === '5') await mkdir(path, { recursive: true, mode: 0o700 })
    else if (type === '0' || type === '') {
      await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      await writeFile(path, bytes.subarray(start, start + size), { mode: 0o600 })
    } else throw new Error(`${archive}: ${name} is of type ${type}, which this can't unpack`)
    at = start + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES
  }
}
