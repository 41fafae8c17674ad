/** Runs a program of the user in the background, within a time limit. */
import { CairnError } from '@cairn/core'
import { startProgram } from './program-streams.ts'

/** The end of a program's stderr that its error repeats. */
const STDERR_CHARS = 500

export interface ProgramOptions {
  limitMs: number
  input?: string
  /** The program is a command line for the shell. */
  shell?: boolean
  /** Added to the environment. */
  env?: Record<string, string>
  /** Stops the program, like the limit. */
  signal?: AbortSignal
  /** How long it may still run after the signal, ms. With this, it also starts after the signal. */
  graceMs?: number
}

/** @throws CairnError INTERNAL unless it exits with 0; as `startProgram` does */
export async function runProgram(
  program: string,
  args: readonly string[],
  { limitMs, input = '', shell = false, env, signal, graceMs = 0 }: ProgramOptions
): Promise<void> {
  if (graceMs === 0) signal?.throwIfAborted()
  // In a process group of its own, so that the timeout stops every process of a pipeline.
  const detached = process.platform !== 'win32'
  const options = { shell, detached, windowsHide: true, env: { ...process.env, ...env } }
  const streams = { input, stdout: 'ignore', stderr: 'pipe' } as const
  const { child, stderr, ended } = await startProgram(program, args, { ...options, ...streams })
  let lastOutput = ''
  stderr?.setEncoding('utf8').on('data', (text: string) => {
    lastOutput = (lastOutput + text).slice(-STDERR_CHARS)
  })
  const kill = (why: string): void => {
    // What a finished program has left running, such as a database, is not ours to stop.
    if (child.exitCode !== null || child.signalCode !== null) return
    lastOutput = why
    stderr?.destroy()
    try {
      process.kill(detached ? -(child.pid as number) : (child.pid as number), 'SIGKILL')
    } catch {
      // it has just exited
    }
  }
  const timers = [setTimeout(kill, limitMs, `no result within ${limitMs / 1_000} s`)]
  const onAbort = (): void => void timers.push(setTimeout(kill, graceMs, 'it was interrupted'))
  if (signal?.aborted) onAbort()
  signal?.addEventListener('abort', onAbort)
  const { code, killedBy } = await ended.finally(() => {
    for (const timer of timers) clearTimeout(timer)
    signal?.removeEventListener('abort', onAbort)
  })
  if (code !== 0)
    throw new CairnError('INTERNAL', `${program} failed (${code ?? killedBy}): ${lastOutput.trim()}`)
}
