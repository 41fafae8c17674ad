/**
 * The process whose code is running. Shared modules serve all processes, and find the caller's clock, timers
 * and sockets here. Promises pass the context on, so only events and calls between processes must set it.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Process } from './machine.ts'

const running = new AsyncLocalStorage<Process>()

export function runAs<T>(process: Process, run: () => T): T {
  return running.run(process, run)
}

export function runningProcess(): Process {
  const process = running.getStore()
  if (process === undefined) throw new Error('a shared module was called outside of a simulated process')
  return process
}
