/**
 * Starts a user's program with standard streams that it can open as /dev/stdin, /dev/stdout and /dev/stderr.
 * Node's `'pipe'` is a socket, which Linux cannot open by path. So there each output is a named pipe, and the
 * input is a file, because opening a named pipe would block once its writer has finished.
 */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, openSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { CairnError } from '@cairn/core'

/** Writable in a container whose root file system is read-only, and on a machine whose disk is full. */
const SHARED_MEMORY = '/dev/shm'
/** Searched for `mkfifo` after the PATH, which a service may lack. */
const SYSTEM_PATH = '/usr/bin:/bin'
/** The wait for stderr after a program has exited, ms. A daemon that it has started may keep that open. */
const STDERR_MS = 500

export interface ProgramStreams {
  input: string
  stdout: 'pipe' | 'ignore'
  stderr: 'pipe' | 'inherit'
}

export interface StartedProgram {
  child: ChildProcess
  /** Null unless it is a pipe. The caller must read or destroy it at once. */
  stdout: Readable | null
  stderr: Readable | null
  /** Resolves once the program has exited, and its stderr has ended or been given up. */
  ended: Promise<{ code: number | null; killedBy: string | null }>
}

/** The descriptors of one stream. */
interface Ends {
  child: number
  own?: number
}

type Opened = Partial<Record<'stdin' | 'stdout' | 'stderr', Ends>>

/** @throws the system's error if it cannot be started; CairnError BAD_CONFIG if no pipe can be created */
export async function startProgram(
  program: string,
  args: readonly string[],
  { input, stdout, stderr, ...options }: ProgramStreams & Omit<SpawnOptions, 'stdio' | 'signal'>
): Promise<StartedProgram> {
  const { spawn } = await import('node:child_process')
  const opened = process.platform === 'linux' ? await openStreams({ input, stdout, stderr }) : {}
  const stdin = opened.stdin?.child ?? (input === '' ? 'ignore' : 'pipe')
  const [ownStdout, ownStderr] = [readerOf(opened.stdout), readerOf(opened.stderr)]
  try {
    const stdio = [stdin, opened.stdout?.child ?? stdout, opened.stderr?.child ?? stderr] as const
    const child = spawn(program, args, { ...options, stdio: [...stdio] })
    await once(child, 'spawn')
    child.stdin?.on('error', () => {}).end(input) // a program may exit without reading its input
    const streams = { stdout: ownStdout ?? child.stdout, stderr: ownStderr ?? child.stderr }
    return { child, ...streams, ended: endOf(child, streams.stderr) }
  } catch (error) {
    for (const reader of [ownStdout, ownStderr]) reader?.destroy()
    throw error
  } finally {
    for (const { child } of Object.values(opened)) closeSync(child)
  }
}

function readerOf(ends: Ends | undefined): Readable | undefined {
  return ends?.own === undefined ? undefined : new Socket({ fd: ends.own, readable: true, writable: false })
}

async function endOf(child: ChildProcess, stderr: Readable | null): StartedProgram['ended'] {
  const [code, killedBy] = await once(child, 'exit')
  if (stderr !== null && !stderr.closed) {
    const timer = setTimeout(() => stderr.destroy(), STDERR_MS)
    await once(stderr, 'close').finally(() => clearTimeout(timer))
  }
  return { code, killedBy }
}

async function openStreams(streams: ProgramStreams): Promise<Opened> {
  try {
    return await openIn(tmpdir(), streams).catch(() => openIn(SHARED_MEMORY, streams))
  } catch (cause) {
    const folders = `${tmpdir()} or ${SHARED_MEMORY}`
    throw new CairnError('BAD_CONFIG', `could not create a pipe in ${folders}: ${(cause as Error).message}`, {
      cause,
      hint: 'set TMPDIR to a writable folder, and check that mkfifo is installed'
    })
  }
}

/** The names exist only until they are open, in a folder that no other user can enter. */
async function openIn(parent: string, streams: ProgramStreams): Promise<Opened> {
  const { execFile } = await import('node:child_process')
  const folder = await mkdtemp(join(parent, 'cairn-pipes-'))
  const outputs = (['stdout', 'stderr'] as const).filter((name) => streams[name] === 'pipe')
  const descriptors: number[] = []
  const open = (name: string, flags: number): number => {
    const descriptor = openSync(join(folder, name), flags)
    descriptors.push(descriptor)
    return descriptor
  }
  try {
    const opened: Opened = {}
    const env = { PATH: [process.env.PATH ?? [], SYSTEM_PATH].flat().join(':') }
    const paths = outputs.map((name) => join(folder, name))
    if (paths.length > 0) await promisify(execFile)('mkfifo', paths, { env })
    for (const name of outputs) {
      const own = open(name, constants.O_RDONLY | constants.O_NONBLOCK) // first, or the other would block
      opened[name] = { own, child: open(name, constants.O_WRONLY) }
    }
    if (streams.input !== '') {
      await writeFile(join(folder, 'stdin'), streams.input)
      opened.stdin = { child: open('stdin', constants.O_RDONLY) }
    }
    return opened
  } catch (error) {
    for (const descriptor of descriptors) closeSync(descriptor)
    throw error
  } finally {
    await rm(folder, { recursive: true })
  }
}
