/**
 * `node:fs` and `node:fs/promises` on the simulated disk. An asynchronous call takes effect when it
 * completes, after a random delay, so concurrent calls overtake each other.
 */
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { absolute, buffersOf, type Data, type FileCalls, fileCallsOf, type Path } from './file-calls.ts'
import { later, type Process } from './machine.ts'

/** The longest time of a call and of a sync, ms. Those of an SSD. */
const CALL_MS_MAX = 0.2
const SYNC_MS_MAX = 8
/** Node's default for file streams. */
const STREAM_CHUNK_BYTES = 64 * 1024

type Call = (...args: unknown[]) => unknown
type AsyncCalls = Record<keyof FileCalls, (...args: unknown[]) => Promise<unknown>>

/** Runs a disk operation after its delay. */
export function diskOperation<T>(process: Process, run: () => T, isSync = false): Promise<T> {
  const delayMs = (isSync ? SYNC_MS_MAX : CALL_MS_MAX) * (0.1 + 0.9 * process.machine.world.random.fraction())
  return new Promise((resolve, reject) => {
    later(process, delayMs, () => {
      try {
        resolve(run())
      } catch (error) {
        reject(error)
      }
    })
  })
}

function asyncCallsOf(process: Process, calls: FileCalls): AsyncCalls {
  const entries = Object.entries(calls).map(([name, call]) => [
    name,
    (...args: unknown[]) => diskOperation(process, () => (call as Call)(...args), name.endsWith('sync'))
  ])
  const plain: AsyncCalls = Object.fromEntries(entries)
  return {
    ...plain,
    read: async (...args) => ({ bytesRead: await plain.read(...args), buffer: args[1] }),
    write: async (...args) => ({ bytesWritten: await plain.write(...args) }),
    writev: async (...args) => ({ bytesWritten: await plain.writev(...args) })
  }
}

function fileHandleOf(fd: unknown, calls: AsyncCalls) {
  const bound =
    (name: keyof AsyncCalls) =>
    (...args: unknown[]) =>
      calls[name](fd, ...args)
  const writeFile = async (data: Data): Promise<void> => void (await calls.writev(fd, buffersOf(data)))
  return {
    fd,
    writeFile,
    appendFile: writeFile,
    close: bound('close'),
    read: bound('read'),
    readFile: bound('readFile'),
    write: bound('write'),
    writev: bound('writev'),
    stat: bound('fstat'),
    chmod: bound('fchmod'),
    utimes: bound('futimes'),
    truncate: bound('ftruncate'),
    sync: bound('fsync'),
    datasync: bound('fdatasync')
  }
}

export function fsOf(process: Process) {
  const calls = fileCallsOf(process)
  const asyncCalls = asyncCallsOf(process, calls)
  const promises = {
    ...asyncCalls,
    open: async (...args: unknown[]) => fileHandleOf(await asyncCalls.open(...args), asyncCalls)
  }
  async function* chunksOf(path: Path) {
    const content = (await asyncCalls.readFile(path)) as Buffer
    for (let at = 0; at < content.length; at += STREAM_CHUNK_BYTES)
      yield content.subarray(at, at + STREAM_CHUNK_BYTES)
  }
  const fs: Record<string, unknown> = {
    existsSync: (path: Path) => process.machine.disk.lookup(absolute(path)) !== undefined,
    createReadStream: (path: Path) => Readable.from(chunksOf(path), { objectMode: false })
  }
  for (const [name, call] of Object.entries(calls)) {
    const withCallback = (...args: unknown[]): void => {
      const done = args.pop() as Call
      diskOperation(process, () => (call as Call)(...args)).then((result) => done(null, result), done)
    }
    fs[name] = Object.assign(withCallback, { [promisify.custom]: asyncCalls[name as keyof FileCalls] })
    fs[`${name}Sync`] = call
  }
  return { fs, promises }
}
