/**
 * Exclusive lock on a data directory. The kernel holds it (`holdLock`) and drops it when the process exits,
 * so a crash needs no cleanup. A PID file cannot do that: a container reuses the same PID on each start, and
 * PIDs of other containers are invisible.
 * An owner file such as `lock-1` names the holder for messages and the CLI. Versions before the kernel lock
 * use only that file, so it is still written, and a live owner without the kernel lock is respected.
 */
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { dropBallast, type HeldLock, holdLock } from '@cairn/store'
import { forgetReserve, registerReserve, unlessHung } from '../base/disk-reserve.ts'
import { errnoOf, readIfExists, writeAtomically } from '../base/files.ts'

const KERNEL_LOCK = '.lock'

export interface Lock {
  release(): Promise<void>
}

/** The lock's owner. A PID alone is ambiguous, because the system reuses it. */
interface Owner {
  pid: number
  /** Clock ticks since boot when the process began, from /proc; empty where there is no /proc. */
  started: string
  boot: string
  /** Whether it also holds the kernel lock. If so, a free kernel lock proves that it has exited. */
  kernel?: true
}

/** @throws CairnError LOCKED if a live process holds the lock; the message names it if possible */
export async function takeLock(home: string): Promise<Lock> {
  const kernel = await holdKernelLock(home)
  const highest = await highestLockNumber(home)
  const owner = highest === 0 ? undefined : await readOwner(home, highest)
  if (kernel === undefined) throw locked(home, owner)
  registerReserve(home, () => dropBallast(storeIn(home))) // until the open store registers its own
  try {
    if (owner !== undefined && owner.kernel !== true && (await isRunning(owner))) throw locked(home, owner)
    const number = highest + 1 // older versions trust the highest number
    await writeAtomically(lockPath(home, number), `${JSON.stringify(await self())}\n`)
    await removeBelow(home, number)
    return { release: () => release(home, number, kernel) }
  } catch (cause) {
    forgetReserve(home)
    await kernel.release()
    throw cause
  }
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

/** The PID of the live lock holder, if it is visible from this process. */
export async function lockHolder(home: string): Promise<number | undefined> {
  const highest = await highestLockNumber(home)
  const owner = highest === 0 ? undefined : await readOwner(home, highest)
  return owner !== undefined && (await isRunning(owner)) ? owner.pid : undefined
}

function locked(home: string, owner: Owner | undefined): CairnError {
  const who = owner === undefined ? 'another process' : `process ${owner.pid}`
  return new CairnError('LOCKED', `${home} is in use by ${who}, here or in another container`, {
    hint: 'stop that node first, or give this one another directory with --home'
  })
}

const lockPath = (home: string, number: number) => join(home, `lock-${number}`)

async function lockNumbers(home: string): Promise<number[]> {
  const names = await readdir(home)
  return names.map((name) => Number(/^lock-(\d+)$/.exec(name)?.[1] ?? 0)).filter((number) => number > 0)
}

async function highestLockNumber(home: string): Promise<number> {
  return (await lockNumbers(home)).reduce((most, number) => Math.max(most, number), 0)
}

async function removeBelow(home: string, number: number): Promise<void> {
  for (const other of await lockNumbers(home)) {
    if (other < number) await rm(lockPath(home, other), { force: true })
  }
}

/**
 * Empties the owner file instead of removing it, so that an older version with a stale directory listing
 * cannot create the same number again.
 */
async function release(home: string, number: number, kernel: HeldLock): Promise<void> {
  try {
    await writeAtomically(lockPath(home, number), '{}\n')
  } finally {
    // A hung write may still land, so the lock is then left to the exit of the process.
    await unlessHung(home, () => kernel.release()).finally(() => forgetReserve(home))
  }
}

async function self(): Promise<Owner> {
  return { pid: process.pid, started: await startOf(process.pid), boot: await bootId(), kernel: true }
}

async function isRunning(owner: Owner): Promise<boolean> {
  if (owner.boot !== (await bootId())) return false
  if (owner.started !== '') return (await startOf(owner.pid)) === owner.started
  return exists(owner.pid)
}

async function readOwner(home: string, number: number): Promise<Owner | undefined> {
  const content = await readIfExists(lockPath(home, number))
  const [pid, started, boot, kernel] = ['pid', 'started', 'boot', 'kernel'].map((field) => {
    return fieldOf(content, field)
  })
  if (typeof pid !== 'number' || typeof started !== 'string' || typeof boot !== 'string') return undefined
  return { pid, started, boot, ...(kernel === true ? { kernel } : {}) }
}
function fieldOf(content: Buffer | undefined, field: string): unknown {
  try {
    return (JSON.parse(content?.toString() ?? '{}') as Record<string, unknown>)[field]
  } catch {
    return undefined // truncated by a power failure, so its writer is gone
  }
}

/** When a process began (/proc/PID/stat, field 22); empty when it is gone, or without /proc. */
async function startOf(pid: number): Promise<string> {
  try {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return fields[0] === 'Z' ? '' : (fields[19] ?? '')
  } catch {
    return '' // no such process, or no /proc: `exists` decides then
  }
}

async function bootId(): Promise<string> {
  return (await readIfExists('/proc/sys/kernel/random/boot_id'))?.toString().trim() ?? ''
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (cause) {
    return errnoOf(cause) === 'EPERM'
  }
}
