/**
 * One process at a time in a home directory, with nothing to clean up after a crash. The kernel keeps the
 * lock and drops it with its process (`holdLock`). A process id can't do that: in a container each start has
 * the same, and one of another container is not to be seen.
 *
 * Beside it lies a note of who has the lock, as `lock-1`, for messages and for commands. Versions of Cairn
 * before the kernel's lock know this note alone: they take a living process of it for the holder, and so it
 * is asked of theirs.
 */
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { dropBallast, type HeldLock, holdLock } from '@cairn/store'
import { forgetReserve, registerReserve } from '../base/disk-reserve.ts'
import { errnoOf, readIfExists, writeAtomically } from '../base/files.ts'

const KERNEL_LOCK = '.lock'

export interface Lock {
  release(): Promise<void>
}

/** Who holds a lock. A pid alone says little, because the system gives it to other processes later. */
interface Owner {
  pid: number
  /** Clock ticks since boot when the process began, from /proc; empty where there is no /proc. */
  started: string
  boot: string
  /** Whether it has the kernel's lock, too. Once that is free its process is gone, whatever its pid says. */
  kernel?: true
}

/** @throws CairnError LOCKED when a living process holds it; the message says which, if that can be told. */
export async function takeLock(home: string): Promise<Lock> {
  const kernel = await holdKernelLock(home)
  const highest = await highestNote(home)
  const owner = highest === 0 ? undefined : await readOwner(home, highest)
  if (kernel === undefined) throw locked(home, owner)
  registerReserve(home, () => dropBallast(storeIn(home))) // until the store is open, and gives it itself
  try {
    if (owner !== undefined && owner.kernel !== true && (await isLiving(owner))) throw locked(home, owner)
    const number = highest + 1 // older versions believe the highest
    await writeAtomically(notePath(home, number), `${JSON.stringify(await self())}\n`)
    await removeBelow(home, number)
    return { release: () => release(home, number, kernel) }
  } catch (cause) {
    forgetReserve(home)
    await kernel.release()
    throw cause
  }
}

/** Where a home has its store. */
export const storeIn = (home: string): string => join(home, 'store')

/** The lock takes some bytes itself. On a full disk there are none before the store gives up its reserve. */
async function holdKernelLock(home: string): Promise<HeldLock | undefined> {
  const path = join(home, KERNEL_LOCK)
  try {
    return await holdLock(path)
  } catch (cause) {
    if (!CairnError.is(cause, 'FULL') || !(await dropBallast(storeIn(home)))) throw cause
    return await holdLock(path)
  }
}

/** The pid of the living process that holds a home, if one does that is to be seen from here. */
export async function lockHolder(home: string): Promise<number | undefined> {
  const highest = await highestNote(home)
  const owner = highest === 0 ? undefined : await readOwner(home, highest)
  return owner !== undefined && (await isLiving(owner)) ? owner.pid : undefined
}

function locked(home: string, owner: Owner | undefined): CairnError {
  const who = owner === undefined ? 'another process' : `process ${owner.pid}`
  return new CairnError('LOCKED', `${home} is in use by ${who}, here or in another container`, {
    hint: 'stop that node first, or give this one another directory with --home'
  })
}

const notePath = (home: string, number: number) => join(home, `lock-${number}`)

async function noteNumbers(home: string): Promise<number[]> {
  const names = await readdir(home)
  return names.map((name) => Number(/^lock-(\d+)$/.exec(name)?.[1] ?? 0)).filter((number) => number > 0)
}

async function highestNote(home: string): Promise<number> {
  return (await noteNumbers(home)).reduce((most, number) => Math.max(most, number), 0)
}

async function removeBelow(home: string, number: number): Promise<void> {
  for (const other of await noteNumbers(home)) {
    if (other < number) await rm(notePath(home, other), { force: true })
  }
}

/**
 * Lets the note stay without a name in it, so that an older version that looked long ago can't make the same
 * number again.
 */
async function release(home: string, number: number, kernel: HeldLock): Promise<void> {
  try {
    await writeAtomically(notePath(home, number), '{}\n')
  } finally {
    forgetReserve(home)
    await kernel.release()
  }
}

async function self(): Promise<Owner> {
  return { pid: process.pid, started: await startOf(process.pid), boot: await bootId(), kernel: true }
}

async function isLiving(owner: Owner): Promise<boolean> {
  if (owner.boot !== (await bootId())) return false
  if (owner.started !== '') return (await startOf(owner.pid)) === owner.started
  return exists(owner.pid)
}

async function readOwner(home: string, number: number): Promise<Owner | undefined> {
  const content = await readIfExists(notePath(home, number))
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
    return undefined // cut short by a power failure: the boot that wrote it is over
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
