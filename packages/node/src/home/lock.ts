/**
 * Exclusive lock on a data directory. The kernel holds it (`holdLock`) and drops it when the process exits,
 * so a crash needs no cleanup. A PID file cannot do that: a container reuses the same PID on each start, and
 * PIDs of other containers are invisible.
 * The label, a file such as `lock-1`, names the last holder for messages. It decides nothing.
 */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { dropBallast, type HeldLock, holdLock } from '@cairn/store'
import { forgetReserve, registerReserve, unlessHung } from '../base/disk-reserve.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'

const KERNEL_LOCK = '.lock'

export interface Lock {
  release(): Promise<void>
}

/** @throws CairnError LOCKED if a live process holds the lock; the message names it if possible */
export async function takeLock(home: string): Promise<Lock> {
  const kernel = await holdKernelLock(home)
  if (kernel === undefined) throw await locked(home)
  registerReserve(home, () => dropBallast(storeIn(home))) // until the open store registers its own
  try {
    await writeAtomically(await labelIn(home), `${JSON.stringify({ pid: process.pid })}\n`)
  } catch (cause) {
    forgetReserve(home)
    await kernel.release()
    throw cause
  }
  // A hung write may still land, so the lock is then left to the exit of the process.
  return { release: () => unlessHung(home, () => kernel.release()).finally(() => forgetReserve(home)) }
}

/** The store's directory within a data directory. */
export const storeIn = (home: string): string => join(home, 'store')

/** The lock needs some disk space. On a full disk, the store's reserve is released first. */
async function holdKernelLock(home: string): Promise<HeldLock | undefined> {
  const path = join(home, KERNEL_LOCK)
  try {
    return await holdLock(path)
  } catch (cause) {
    if (!CairnError.is(cause, 'FULL') || !(await dropBallast(storeIn(home)))) throw cause
    return await holdLock(path)
  }
}

/** An existing label is replaced, whatever its number, so that a directory has only one. */
async function labelIn(home: string): Promise<string> {
  return join(home, (await readdir(home)).find((name) => /^lock-\d+$/.test(name)) ?? 'lock-1')
}

async function locked(home: string): Promise<CairnError> {
  const pid = /"pid":(\d+)/.exec(`${await readIfExists(await labelIn(home))}`)?.[1]
  const who = pid === undefined ? 'another process' : `process ${pid}`
  return new CairnError('LOCKED', `${home} is in use by ${who}, here or in another container`, {
    hint: 'stop that node first, or give this one another directory with --home'
  })
}
