/** The published package as users get it: installed by npm in a directory outside the clone. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { cleanEnv } from '../../packages/cli/test/support/run.ts'

export interface Exit {
  code: number | null
  stdout: string
  stderr: string
}

/** Runs a program and returns its exit code and output. A non-zero code does not throw. */
export async function finished(
  program: string,
  args: readonly string[],
  options: { cwd: string; env?: NodeJS.ProcessEnv }
): Promise<Exit> {
  const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
    })
  }
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, ...output }
}

/** An environment with the home and cache directories inside `folder`, and optionally another PATH. */
export function envOf(folder: string, path = process.env.PATH): NodeJS.ProcessEnv {
  const home = { HOME: folder, CAIRN_HOME: join(folder, 'home'), CAIRN_CACHE: join(folder, 'cache') }
  return cleanEnv({ ...home, PATH: path ?? '' })
}

/** Runs `npm install` on tarballs and flags, with its cache in the folder. Returns the path of the CLI. */
export async function installWithNpm(folder: string, ...args: string[]): Promise<string> {
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }\n')
  const flags = ['--no-audit', '--no-fund', '--no-update-notifier', '--cache', join(folder, 'npm')]
  const { code, stderr } = await finished('npm', ['install', ...args, ...flags], {
    cwd: folder,
    env: envOf(folder)
  })
  if (code !== 0) throw new Error(`npm install ended with ${code}: ${stderr}`)
  return join(folder, 'node_modules', '.bin', 'cairn')
}

/** Runs a node with the given CLI and passes its URL to `use`, then stops it. */
export async function whileNodeRuns(
  command: string,
  { cwd, env }: { cwd: string; env: NodeJS.ProcessEnv },
  use: (url: string) => Promise<void>
): Promise<void> {
  const args = ['start', '--json', '--port', '0', '--replicas', '1', '--capacity', '100MB']
  const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  const over = once(child, 'exit')
  try {
    await use(await readyUrl(child))
  } finally {
    child.kill('SIGTERM')
    await over
  }
}

async function readyUrl(child: ChildProcess): Promise<string> {
  if (child.stdout === null) throw new Error('its output is not read')
  for await (const line of createInterface({ input: child.stdout })) {
    const { event, url } = JSON.parse(line) as { event?: string; url?: string }
    if (event === 'ready' && url !== undefined) {
      child.stdout.resume() // drain the remaining output, or the node would block
      return url
    }
  }
  throw new Error('the node ended before it was ready')
}
