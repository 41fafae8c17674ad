/**
 * Entry point of the single-file build. Node cannot load native code or multiple modules from its own binary,
 * so the first start unpacks them into the cache and runs them from there.
 */
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { getAsset, getRawAsset } from 'node:sea'
import { cacheFolder } from './local/caches.ts'

/** The asset that lists all other assets by path. */
interface Contents {
  /** Unique per build. */
  id: string
  files: { path: string; bytes: number }[]
}

function isIntact(folder: string, { files }: Contents): boolean {
  return files.every(
    ({ path, bytes }) => statSync(join(folder, path), { throwIfNoEntry: false })?.size === bytes
  )
}

/** Safe against a concurrent unpack: the folder is renamed into place, and either copy is valid. */
function unpack(folder: string, contents: Contents): void {
  const part = `${folder}.${process.pid}`
  for (const { path } of contents.files) {
    mkdirSync(dirname(join(part, path)), { recursive: true })
    writeFileSync(join(part, path), new Uint8Array(getRawAsset(path)))
  }
  try {
    rmSync(folder, { recursive: true, force: true }) // it is incomplete
    renameSync(part, folder)
  } catch (error) {
    rmSync(part, { recursive: true, force: true })
    if (!isIntact(folder, contents)) throw error
  }
}

function start(): void {
  const contents = JSON.parse(getAsset('contents', 'utf8')) as Contents
  const cache = cacheFolder()
  try {
    if (cache === undefined) throw new Error('no writable cache folder')
    const folder = join(cache, contents.id)
    if (!isIntact(folder, contents)) unpack(folder, contents)
    createRequire(join(folder, 'package.json'))('./dist/code/cairn.js')
  } catch (error) {
    process.stderr.write(`error: cairn could not unpack itself: ${(error as Error).message}\n`)
    process.stderr.write('hint: choose a writable folder: CAIRN_CACHE=/path/to/folder cairn ...\n')
    process.exitCode = 1
  }
}

start()
