/** Runs a program of the user in the background, within a time limit. */
import { once } from 'node:events'
import { CairnError } from '@cairn/core'

/** The end of a program's stderr that its error repeats. */
const STDERR_CHARS = 500
/** The wait for stderr after a program has exited, ms. A daemon that it has started may keep that open. */
const STDERR_MS = 500

export interface ProgramOptions {
  limitMs: number
  input?: string
  /** The program is a command line for the shell. */
  shell?: boolean
  /** Added to the environment. */
  env?: Record<string, string>
  /** Stops the program, like the limit. */
  signal?: AbortSignal
}

/** @throws CairnError INTERNAL unless it exits with 0; the system's error if it cannot be started */
export async function runProgram(
  program: string,
  args: readonly string[],
  { limitMs, input = '', shell = false, env, signal }: ProgramOptions
): Promise<void> {
  const { spawn } = await import('node:child_process')
  signal?.throwIfAborted()
  // In a process group of its own, so that the timeout stops every process of a pipeline.
  const detached = process.platform !== 'win32'
  const options = { shell, detached, windowsHide: true, env: { ...process.env, ...env } }
  const child = spawn(program, args, { ...options, stdio: ['pipe', 'ignore', 'pipe'] })
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-STDERR_CHARS)
  })
  child.stdin.on('error', () => {}) // a child may exit without reading its input
  child.stdin.end(input)
  const kill = (why: string): void => {
    stderr = why
    child.stderr.destroy()
    try {
      process.kill(detached ? -(child.pid as number) : (child.pid as number), 'SIGKILL')
    } catch {
      // it has just exited
    }
  }
  const onAbort = (): void => kill('it was interrupted')
  let timer = setTimeout(() => kill(`no result within ${limitMs / 1_000} s`), limitMs)
  signal?.addEventListener('abort', onAbort)
  child.once('exit', () => {
    clearTimeout(timer)
    timer = setTimeout(() => child.stderr.destroy(), STDERR_MS)
  })
  const [code, killedBy] = await once(child, 'close').finally(() => {
    clearTimeout(timer)
    signal?.removeEventListener('abort', onAbort)
  })
  if (code !== 0)
    throw new CairnError('INTERNAL', `${program} failed (${code ?? killedBy}): ${stderr.trim()}`)
}
