/**
 * The file system calls that a walk or a restore makes for each entry. In the thread pool each costs
 * several times as much, and the wait splits the blocks of small files into many requests.
 */
import fs from 'node:fs'
import { setImmediate as nextTick } from 'node:timers/promises'

export type DirectoryCalls = Pick<typeof fs.promises, (typeof NAMES)[number]>

const NAMES = ['readdir', 'stat', 'lstat', 'readlink', 'mkdir', 'chmod', 'lutimes'] as const
/** Synchronous calls after which signals and sockets get a turn. */
const CALLS_PER_TICK = 32

/** @param isSync block the event loop instead of using the thread pool */
export function directoryCalls(isSync = false): DirectoryCalls {
  if (!isSync) return fs.promises
  let calls = 0
  const entries = NAMES.map((name) => [
    name,
    async (...args: unknown[]) => {
      if (++calls % CALLS_PER_TICK === 0) await nextTick()
      return Reflect.apply(fs[`${name}Sync`], fs, args)
    }
  ])
  return Object.fromEntries(entries)
}
