/**
 * Main function of a hashing worker: hashes ranges of shared memory in request order. The worker runs this
 * function's source text, so all dependencies are parameters; loading a TypeScript file would cost 12 MB
 * more.
 */
export interface Asked {
  name: 'sha256' | 'sha512'
  memory: SharedArrayBuffer
  /** Where the bytes begin. */
  offset: number
  length: number
}

/** Hex. */
export type Hashed = string

/** Hashes so many blocks of one length at once, or more, sooner than one by one. */
export interface Beside {
  least: number
  hash(blocks: readonly Uint8Array[]): Hashed[]
}

/** Each message has some blocks, no more than `beside` takes, and is answered with their digests. */
export function work(
  { parentPort }: typeof import('node:worker_threads'),
  { hash }: typeof import('node:crypto'),
  { getPriority, setPriority }: typeof import('node:os'),
  nicer: number,
  beside?: Beside
): void {
  // on Linux 0 means this thread, elsewhere the process
  if (process.platform === 'linux') setPriority(0, Math.min(19, getPriority(0) + nicer))
  parentPort?.on('message', (asked: Asked[]) => {
    const bytesOf = ({ memory, offset, length }: Asked) => new Uint8Array(memory, offset, length)
    // All but the last block of a file are as long as the longest.
    const longest = Math.max(...asked.map(({ length }) => length))
    const alike = asked.filter(({ name, length }) => name === 'sha256' && length === longest)
    const found = beside !== undefined && alike.length >= beside.least ? beside.hash(alike.map(bytesOf)) : []
    parentPort.postMessage(asked.map((one) => found[alike.indexOf(one)] ?? hash(one.name, bytesOf(one))))
  })
}
