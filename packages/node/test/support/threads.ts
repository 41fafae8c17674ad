/** The work that this process gives to its threads, and the large buffers that it allocates. */
import { createHook } from 'node:async_hooks'
import { Worker } from 'node:worker_threads'
import type { ZstdJob } from '@cairn/blocks/hashing'
import { endWarmUp } from '@cairn/blocks/hashing'

/** More than a socket read. */
const LARGE_BYTES = 128 * 1024

/** For all nodes and clients of the process together. */
export async function threadWorkDuring(operation: () => Promise<unknown>) {
  endWarmUp()
  const work = { messages: 0, fileCalls: 0, compressed: 0 }
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (job: ZstdJob, ...rest) {
    work.messages++
    if (job.zstd === 'compress') work.compressed += job.lengths.length
    postMessage.call(this, job, ...rest)
  }
  const hook = createHook({ init: (_id, type) => void (type.startsWith('FSREQ') && work.fileCalls++) })
  hook.enable()
  try {
    await operation()
    return work
  } finally {
    hook.disable()
    Worker.prototype.postMessage = postMessage
  }
}

export async function largeBuffersDuring(operation: () => Promise<unknown>): Promise<number> {
  endWarmUp()
  let count = 0
  const counted = <T>(made: T, [first]: unknown[]): T => {
    const isView = (made as Uint8Array).buffer === first
    if (!isView && (made as Uint8Array).byteLength >= LARGE_BYTES) count++
    return made
  }
  const restore = [
    ...['alloc', 'allocUnsafe', 'allocUnsafeSlow', 'concat', 'from'].map((name) => [Buffer, name] as const),
    ...['Uint8Array', 'ArrayBuffer', 'SharedArrayBuffer'].map((name) => [globalThis, name] as const)
  ].map(([owner, name]) => {
    const original = Reflect.get(owner, name)
    const watched = new Proxy(original, {
      apply: (_, self, args) => counted(Reflect.apply(original, self, args), args),
      construct: (_, args) => counted(Reflect.construct(original, args), args)
    })
    Reflect.set(owner, name, watched)
    return () => Reflect.set(owner, name, original)
  })
  try {
    await operation()
    return count
  } finally {
    for (const undo of restore) undo()
  }
}
