/** Work that Node does on other threads. Here it runs on the only one, and each result is an event. */
import { EventEmitter } from 'node:events'
import zlib from 'node:zlib'
import { later, type Process } from './machine.ts'

/** The time of a message between threads, ms. */
const MESSAGE_MS = 0.1

/** `node:worker_threads`, for workers that are given as source text. */
export function workerThreadsOf(process: Process, require: (id: string) => unknown) {
  const postTo = (port: EventEmitter) => (message: unknown) => {
    const copy = structuredClone(message)
    later(process, MESSAGE_MS, () => port.emit('message', copy))
  }
  class Worker extends EventEmitter {
    readonly postMessage: (message: unknown) => void

    constructor(source: string, { workerData }: { workerData?: unknown }) {
      super()
      const parentPort = Object.assign(new EventEmitter(), { postMessage: postTo(this) })
      this.postMessage = postTo(parentPort)
      const ownRequire = (id: string) =>
        id === 'node:worker_threads' ? { parentPort, workerData } : require(id)
      new Function('require', source)(ownRequire)
    }

    ref(): void {}
    unref(): void {}
    async terminate(): Promise<void> {}
  }
  return { Worker }
}

/** `node:zlib`, with each function that takes a callback replaced by its synchronous twin. */
export function zlibOf(process: Process) {
  const twins = Object.entries(zlib).filter(([name]) => name.endsWith('Sync'))
  const replaced = twins.map(([name, run]) => [
    name.slice(0, -'Sync'.length),
    (...args: unknown[]): void => {
      const done = args.pop() as (error: unknown, result?: unknown) => void
      const result = new Promise((resolve) => later(process, MESSAGE_MS, () => resolve(undefined)))
      result.then(() => Reflect.apply(run as () => unknown, zlib, args)).then((out) => done(null, out), done)
    }
  ])
  return { ...zlib, ...Object.fromEntries(replaced) }
}
