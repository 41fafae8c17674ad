/** Crashes without a second process: a copy of an open store's directory is what a kill would leave. */
import { cpSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Catalog } from '../../src/catalog/catalog.ts'
import { isErrno } from '../../src/segments/disk-errors.ts'
import { Files } from '../../src/segments/files.ts'

/** The I/O that had begun ends within milliseconds, and no more begins while this thread copies. */
const COPY_ATTEMPTS_MAX = 50

/** Copies the directory as it was at one instant, although writes and LevelDB's own thread go on. */
export function copyAtOnce(from: string, to: string): void {
  for (let attempt = 0; attempt < COPY_ATTEMPTS_MAX; attempt++) {
    rmSync(to, { recursive: true, force: true })
    try {
      const before = listingOf(from)
      cpSync(from, to, { recursive: true })
      if (listingOf(from) === before) return
    } catch (cause) {
      if (!isErrno(cause, 'ENOENT')) throw cause
    }
  }
  throw new Error(`${from} keeps changing`)
}

function listingOf(directory: string): string {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()
  return names.map((name) => `${name} ${statSync(join(directory, name)).size}`).join('\n')
}

type Method = (this: unknown, ...args: unknown[]) => Promise<unknown>

const DISK_WRITES = [
  [Files.prototype, 'append'],
  [Files.prototype, 'create'],
  [Files.prototype, 'remove'],
  [Catalog.prototype, 'apply']
] as const

export type DiskWrite = (typeof DISK_WRITES)[number][1]

/** During `work`, calls `onPoint` before and after each write of any store to its segments or its index. */
export async function atDiskWrites(onPoint: (write: DiskWrite) => void, work: () => Promise<void>) {
  const restores = DISK_WRITES.map(([prototype, name]) => {
    const methods = prototype as unknown as Record<DiskWrite, Method>
    const real = methods[name]
    methods[name] = async function (...args) {
      onPoint(name)
      const result = await real.apply(this, args)
      onPoint(name)
      return result
    }
    return () => Object.assign(methods, { [name]: real })
  })
  try {
    await work()
  } finally {
    for (const restore of restores) restore()
  }
}
