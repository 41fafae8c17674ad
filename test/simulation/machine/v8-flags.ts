/**
 * Settings of V8 for the process that runs a simulation. They save 40 % of its CPU time, and change nothing
 * that a seed plays. Each simulated process allocates buffers and WebAssembly memories, so by default V8
 * collects its whole heap every few seconds, and then discards the bytecode that the next process needs
 * again.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

const FLAGS = ['--no-flush-bytecode', '--heap-growing-percent=400']
/** Older versions of V8 reject these. */
const FLAGS_OF_NODE_26 = [
  '--external-memory-accounted-in-global-limit',
  '--external-memory-max-growing-factor=8'
]

export function tuneV8(): void {
  const isRecent = Number.parseInt(process.versions.node, 10) >= 26
  for (const flag of [...FLAGS, ...(isRecent ? FLAGS_OF_NODE_26 : [])]) setFlagsFromString(flag)
}

let gc: (() => void) | undefined

/**
 * V8 lets the heap grow to five times what survived its last collection. Between two scenarios little
 * survives, so a collection then is cheap, and keeps a process that plays many of them small.
 */
export function collectGarbage(): void {
  setFlagsFromString('--expose-gc')
  gc ??= runInNewContext('gc') as () => void
  gc()
}
