/**
 * Runner for the manual's examples. It runs a page's commands and programs in order, on a network of their
 * own, and compares their output with the page.
 */
import { spawn, spawnSync } from 'node:child_process'
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import * as assert from 'uvu/assert'
import { COMMAND_LINE, cleanEnv } from '../../packages/cli/test/support/run.ts'
import { ROOT } from '../structure/tree.ts'
import { isAsShown, type Step, stepsOf, toolsOf } from './pages.ts'

/** Read-only commands are polled for this long, because the state that a page shows may take time. */
const LIMIT_MS = 90_000
/** Each attempt starts a process, which takes a third of this. */
const POLL_MS = 1_000
const READ_ONLY = /^(npx )?cairn (\S+ )?(status|peers|ls|log|whatif|usage|find|stat|cat|diff)\b/
/** Commands that run until stopped. The next step starts once the node reports that it is up. */
const FOREGROUND = /^(npx )?cairn (--home \S+ )?(start|join)\b(?!.* -d\b)/
/** The timestamp in the title of a backup state. */
const STATE = /@\d{4}-\d\d-\d\dT\d{6}\b/

/** Each server's label in the output of `cairn start`, and its default port, which may be taken. */
const USUAL_PORTS = [
  ['HTTP API', '7401'],
  ['files', '7490'],
  ['S3', '7480']
] as const

interface Sandbox {
  folder: string
  cwd: string
  /** Values from earlier output, which replace INVITE, `bafy…` and a backup timestamp in commands. */
  invite: string
  cid: string
  state: string
  /** The actual address for each default port. */
  ports: Map<string, string>
  running: { stop(): Promise<void> }[]
  /** True if a node was started in the background. */
  isDetached: boolean
  hasCluster: boolean
}

async function withSandbox(use: (sandbox: Sandbox) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-docs-'))
  const sandbox: Sandbox = {
    folder,
    cwd: folder,
    invite: '',
    cid: '',
    state: '',
    ports: new Map(),
    running: [],
    isDetached: false,
    hasCluster: false
  }
  try {
    await mkdir(join(folder, 'bin'))
    const scripts = { cairn: `exec '${COMMAND_LINE.join("' '")}' "$@"`, npx: 'exec "$@"' }
    for (const [name, text] of Object.entries(scripts)) {
      await writeFile(join(folder, 'bin', name), `#!/bin/sh\n${text}\n`)
      await chmod(join(folder, 'bin', name), 0o755)
    }
    await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
    await use(sandbox)
  } finally {
    for (const one of sandbox.running) await one.stop()
    if (sandbox.isDetached) await run(sandbox, '', 'cairn stop')
    if (sandbox.hasCluster) await run(sandbox, '', 'cairn cluster stop --wipe')
    await rm(folder, { recursive: true, force: true })
  }
}

/** Substitutes the values and ports of this run into a command. */
function typed({ invite, cid, state, ports }: Sandbox, command: string): string {
  return command
    .replace(/\bbaf\w*…/g, cid)
    .replace(/\bINVITE\b/g, `'${invite}'`)
    .replace(new RegExp(STATE, 'g'), state)
    .replace(/0\.0\.0\.0:4001/g, '0.0.0.0:0')
    .replace(/127\.0\.0\.1:(\d+)/g, (usual, port: string) => ports.get(port) ?? usual)
}

function shell({ folder, cwd }: Sandbox, machine: string, script: string) {
  const home = join(folder, `home${machine}`)
  const PATH = [join(folder, 'bin'), dirname(process.execPath), process.env.PATH].join(':')
  const env = cleanEnv({ HOME: home, PATH, AWS_CA_BUNDLE: '' })
  const child = spawn('bash', ['-c', `exec 2>&1; mkdir -p "$HOME"; ${script}`], { cwd, env })
  child.stdin.end()
  let printed = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed += text
  })
  const finished = new Promise<number | null>((resolve) => child.once('close', resolve))
  return { child, exited: finished, printed: () => printed }
}

/** Runs a command as in a terminal: variables and the working directory carry over to the next. */
async function run(sandbox: Sandbox, machine: string, command: string) {
  const where = join(sandbox.folder, 'cwd')
  const exported = join(sandbox.folder, `exported${machine}`)
  const retain = `export -p | grep -Ev ' (PWD|OLDPWD|SHLVL|HOME|PATH|_)=' > '${exported}'`
  const script = `set -a; [ -f '${exported}' ] && . '${exported}'\n${typed(sandbox, command)}\ncode=$?`
  const one = shell(sandbox, machine, `${script}; ${retain}; pwd > '${where}'; exit $code`)
  const exit = await one.exited
  const printed = one.printed()
  sandbox.cwd = (await readFile(where, 'utf8').catch(() => sandbox.cwd)).trim()
  sandbox.cid = /\bbaf[a-z2-7]{50,}/.exec(printed)?.[0] ?? sandbox.cid
  sandbox.state = STATE.exec(printed)?.[0] ?? sandbox.state
  if (/\bcairn invite\b/.test(command)) sandbox.invite = printed.split('\n')[0] ?? ''
  return { exit, printed }
}

async function stay(sandbox: Sandbox, machine: string, command: string, shown = ''): Promise<void> {
  const one = shell(sandbox, machine, `exec ${typed(sandbox, command).replace(/^npx /, '')}`)
  sandbox.running.push({
    async stop() {
      one.child.kill()
      await one.exited
    }
  })
  const finished = one.exited.then((exit) => assert.unreachable(`it ended with ${exit}: ${one.printed()}`))
  // The S3 address follows the rest of the banner, and the key follows once it is committed.
  const s3Line = shown.includes('S3 key') ? /^ *S3 key/m : /^ *S3 +http/m
  const ready = / --s3(?: |$)/.test(command) ? s3Line : /is up/
  const up = new Promise<void>((resolve) => {
    one.child.stdout.on('data', () => ready.test(one.printed()) && resolve())
  })
  await Promise.race([up, finished])
  finished.catch(() => {})
  for (const [title, usual] of USUAL_PORTS) {
    const at = new RegExp(`^ *${title} +http://([\\d.]+:\\d+)`, 'm').exec(one.printed())?.[1]
    if (at !== undefined) sandbox.ports.set(usual, at)
  }
}

async function take(sandbox: Sandbox, step: Step): Promise<void> {
  if (step.type === 'program') {
    const { name, isNamed, text } = step
    await writeFile(join(sandbox.cwd, name), typed(sandbox, text))
    if (!isNamed) {
      const how = name.endsWith('.py') ? 'python3' : `node '${process.execArgv.join("' '")}'`
      const { exit, printed } = await run(sandbox, '', `${how} ${name}`)
      assert.is(exit, 0, `line ${step.line}: ${printed}`)
    }
    return
  }
  const { machine, command, shown, line } = step
  if (FOREGROUND.test(command)) return stay(sandbox, machine, command, shown)
  sandbox.isDetached ||= /\bcairn start -d\b/.test(command)
  sandbox.hasCluster ||= /\bcluster start\b/.test(command)
  const startedMs = performance.now()
  for (;;) {
    const { exit, printed } = await run(sandbox, machine, command)
    if (shown === undefined ? exit === 0 : isAsShown(shown, printed)) return
    const isLate = performance.now() - startedMs > LIMIT_MS
    if (!READ_ONLY.test(command) || isLate) {
      assert.unreachable(
        `line ${line}: ${command}\nended with ${exit} and printed\n${printed}\nnot\n${shown}`
      )
    }
    await wait(POLL_MS)
  }
}

/** Pages with a test file of their own, so that each file stays within its time limit. */
export const DURABILITY_PAGES = ['operate/running', 'use/deletion', 'use/checksums', 'operate/mirrors'].map(
  (name) => `docs/${name}.md`
)

export async function allPages(): Promise<string[]> {
  const names = await readdir(join(ROOT, 'docs'), { recursive: true })
  const manual = names.filter((name) => name.endsWith('.md')).map((name) => `docs/${name}`)
  return ['README.md', 'packages/cli/README.md', ...manual.sort()]
}

export async function runPage(page: string): Promise<void> {
  await runText(await readFile(join(ROOT, page), 'utf8'))
}

/** Runs all steps of a page. */
export async function runText(text: string): Promise<void> {
  const steps = stepsOf(text)
  if (steps.length === 0) return
  const missing = toolsOf(text).filter((tool) => spawnSync('which', [tool]).status !== 0)
  if (missing.length > 0) return console.log(`SKIPPED: there is no ${missing.join(', ')}`)
  await withSandbox(async (sandbox) => {
    for (const step of steps) await take(sandbox, step)
  })
}
