/** Runs the CLI executable in a separate process with its own data directory. */
import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** What `npx cairn` runs in a clone. It starts the CLI in a second process. */
export const LAUNCHER = fileURLToPath(new URL('../../bin/cairn.mjs', import.meta.url))

/** The test runner builds the bundle. Without one, the launcher builds it or runs the sources. */
export const COMMAND = process.env.TEST_BUNDLE ?? LAUNCHER
export const COMMAND_LINE = [process.execPath, COMMAND]

export interface Exit {
  exit: number | null
  stdout: string
  stderr: string
}

export interface RunOptions {
  env?: Record<string, string>
  stdin?: string | Uint8Array
  cwd?: string
  /** Makes file modes apply even if the tests run as root. */
  unprivileged?: boolean
}

const WITHOUT_ROOT = ['setpriv', '--bounding-set=-dac_override,-dac_read_search', '--inh-caps=-all']

/** The CLI's environment, without the developer's own settings, colours or nodes. */
export function cleanEnv(extra: Record<string, string> = {}): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([key]) => !/^(CAIRN_|NO_COLOR|FORCE_COLOR)/.test(key))
  return { ...Object.fromEntries(kept), ...extra }
}

export function cairn(
  args: readonly string[],
  { env = {}, stdin, cwd, unprivileged }: RunOptions = {}
): Promise<Exit> {
  const prefix = unprivileged === true && process.getuid?.() === 0 ? WITHOUT_ROOT : []
  const [program = '', ...rest] = [...prefix, ...COMMAND_LINE, ...args]
  const child = spawn(program, rest, { env: cleanEnv(env), cwd })
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk))
  child.stdin.on('error', () => {}) // a command that refuses its arguments never reads it
  child.stdin.end(stdin)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (exit) => {
      resolve({ exit, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() })
    })
  })
}

/** Provides a temporary directory and always removes it. */
export async function inTempFolder<T>(use: (path: string) => Promise<T>): Promise<T> {
  const path = await mkdtemp(join(tmpdir(), 'cairn-cli-'))
  try {
    return await use(path)
  } finally {
    await rm(path, { recursive: true, force: true })
  }
}

/** Parses newline-delimited JSON. */
export function jsonLines(text: string): Record<string, unknown>[] {
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))
}
