/**
 * Wall clock control for a node through libfaketime, which reads the offset from a file. The monotonic clock
 * is unaffected, as when a machine's time is set.
 */
import { existsSync } from 'node:fs'
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export interface FakeClock {
  /** Prefix for the node's command line. */
  before: string[]
  /** Sets the offset from real time, in hours. */
  set(hours: number): Promise<void>
}

/** Returns undefined if libfaketime is not installed. */
export async function fakeClock(folder: string, name: string, hours: number): Promise<FakeClock | undefined> {
  const library = await findLibrary()
  if (library === undefined) return undefined
  const file = join(folder, `${name}.clock`)
  const clock = [`LD_PRELOAD=${library}`, `FAKETIME_TIMESTAMP_FILE=${file}`, 'FAKETIME_NO_CACHE=1']
  // The variable's name differs between library versions.
  const monotonic = ['DONT_FAKE_MONOTONIC=1', 'FAKETIME_DONT_FAKE_MONOTONIC=1']
  const set = (ahead: number) => writeFile(file, `${ahead < 0 ? '' : '+'}${ahead}h\n`)
  await set(hours)
  return { before: ['env', ...clock, ...monotonic], set }
}

/** Finds the library in Debian's location, for any architecture. */
async function findLibrary(): Promise<string | undefined> {
  const folders = await readdir('/usr/lib').catch(() => [])
  const paths = folders.map((folder) => `/usr/lib/${folder}/faketime/libfaketimeMT.so.1`)
  return paths.find((path) => existsSync(path))
}
