/**
 * Entry point of the single-file build. Node cannot load native code or multiple modules from its own binary,
 * so the first start unpacks them into the cache and runs them from there.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { getAsset, getRawAsset } from 'node:sea'
import { cacheFolder } from './local/caches.ts'
import { isUnpacked, type PackedFile, unpackFiles } from './local/packed-files.ts'

/** The container image has the files here, because its only writable folders may forbid native code. */
const PREINSTALLED = '/usr/lib/cairn'

/** The asset that lists all other assets by path. */
interface Contents {
  /** Unique per build. */
  id: string
  files: PackedFile[]
}

/** The folder with this build's files, which are unpacked if necessary. */
function folderOf({ id, files }: Contents): string {
  const preinstalled = join(PREINSTALLED, id)
  if (process.platform === 'linux' && isUnpacked(preinstalled, files)) return preinstalled
  const cache = cacheFolder()
  if (cache === undefined) throw new Error('no writable cache folder')
  unpackFiles(join(cache, id), files, (path) => new Uint8Array(getRawAsset(path)))
  return join(cache, id)
}

function start(): void {
  try {
    const folder = folderOf(JSON.parse(getAsset('contents', 'utf8')) as Contents)
    createRequire(join(folder, 'package.json'))('./dist/code/cairn.js')
  } catch (error) {
    process.stderr.write(`error: cairn could not unpack itself: ${(error as Error).message}\n`)
    process.stderr.write('hint: choose a writable folder: CAIRN_CACHE=/path/to/folder cairn ...\n')
    process.exitCode = 1
  }
}

start()
