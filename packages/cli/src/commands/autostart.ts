/** `cairn service install|remove|status`: the node of this home starts with the machine. */
import { execFile } from 'node:child_process'
import { copyFile, mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { type AutostartPlan, autostartPlan } from '../local/autostart.ts'
import { cacheFolder } from '../local/caches.ts'
import { ownCommand } from '../local/own-command.ts'
import { stableNode } from '../local/stable-node.ts'
import { EXIT } from '../output/failure.ts'
import { findTargets, readRunning } from '../session/home.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { ifThere } from '../session/text-file.ts'
import { stopNode } from './stop.ts'

/** A system that has not answered by then never will, ms. */
const ANSWER_MS = 60_000
const run = promisify(execFile)

interface Flags {
  as: string
  dryRun?: boolean
}

export function addAutostart(root: Command, program: Program): void {
  const service = root
    .command('service')
    .summary('start the node with the machine: install, remove, status')
    .helpCommand(false)
  const add = (name: string, summary: string) =>
    service
      .command(name)
      .summary(summary)
      .option('--as <NAME>', 'what the system calls it, for several nodes on a machine', 'cairn')
  add('install', 'run the node of this home now, and whenever the machine starts')
    .description(
      'Writes a systemd unit, a launchd plist or a task of Windows that runs `cairn start` in this home, ' +
        'and starts it. As root it is for the machine, else for you. What the node is told stands in its ' +
        'cairn.toml: cairn config init.'
    )
    .option('--dry-run', 'only show what would be written and run')
    .action(act(program, install))
  add('remove', 'stop it, and start it no more; its data stays').action(act(program, remove))
  add('status', 'whether it is installed and runs').action(act(program, status))
}

const nodeFor = (home: string) => stableNode(ownCommand().command, { home, cache: cacheFolder() })

function bootOf({ home }: Session, { as: name }: Flags): AutostartPlan {
  if (!/^[\w-]+$/.test(name)) {
    throw new CairnError('BAD_REQUEST', `--as takes letters, digits and dashes, not "${name}"`)
  }
  const { args } = ownCommand()
  const { username, uid, homedir } = userInfo()
  const words = [nodeFor(home).path, ...args, 'start', '--home', home]
  const user = { name: username, id: uid, home: homedir }
  const found = autostartPlan({ platform: process.platform, name, command: words, user })
  if (found !== undefined) return found
  throw new CairnError('BAD_REQUEST', `cairn does not know how ${process.platform} starts programs`, {
    hint: `let it run this when the machine starts: ${words.join(' ')}`
  })
}

async function install(session: Session, command: Command): Promise<void> {
  const { out, home } = session
  const flags = command.opts<Flags>()
  const boot = bootOf(session, flags)
  const steps = boot.install.map((words) => words.join(' '))
  if (flags.dryRun === true) {
    out.result({ path: boot.path, text: boot.text, run: steps }, () =>
      [`# ${boot.path}`, boot.text, '# then', ...steps].join('\n')
    )
    return
  }
  if (process.argv[1]?.includes('_npx') === true) {
    throw new CairnError('BAD_REQUEST', 'npx keeps this command for a while only', {
      hint: 'npm install --global the same, and then cairn service install'
    })
  }
  if (boot.needs !== undefined && !(await isThere(boot.needs))) {
    throw new CairnError('BAD_REQUEST', 'systemd does not run on this machine', {
      hint: `let what starts its programs run this: ${boot.command.join(' ')}`
    })
  }
  const earlier = await ifThere(readFile(boot.path))
  if (earlier !== undefined && !boot.isSameHome(earlier.toString(boot.encoding))) {
    throw new CairnError('BAD_REQUEST', `${boot.path} starts the node of another home`, {
      hint: 'give this one a name of its own: cairn service install --as NAME'
    })
  }
  if ((await readRunning(home)) !== undefined) {
    const ofHome = await findTargets(home, []) // whatever CAIRN_NODE names for other commands
    out.note(`${await stopNode(session, ofHome)} stops, to go on as the system's`)
  }
  const node = nodeFor(home)
  if (node.copyFrom !== undefined) {
    await mkdir(dirname(node.path), { recursive: true })
    await copyFile(node.copyFrom, `${node.path}.new`) // a running executable cannot be overwritten
    await rename(`${node.path}.new`, node.path)
  }
  await mkdir(dirname(boot.path), { recursive: true })
  await writeFile(boot.path, boot.text, boot.encoding)
  if (boot.before !== undefined) await ask(boot.before).catch(() => {})
  try {
    for (const words of boot.install) await ask(words)
  } catch (error) {
    // half installed, it could be neither installed nor removed; what was installed before stays so
    if (earlier === undefined) await rm(boot.path)
    else await writeFile(boot.path, earlier)
    throw error
  }
  out.result({ installed: boot.path }, () => `installed: ${boot.path}`)
  if (boot.note !== undefined) out.note(boot.note)
}

async function remove(session: Session, command: Command): Promise<void> {
  const boot = bootOf(session, command.opts<Flags>())
  if (!(await isThere(boot.path))) throw notInstalled(boot)
  // A service that the system no longer knows can't be stopped: its file is removed all the same.
  for (const words of boot.remove) await ask(words).catch(({ message }: Error) => session.out.note(message))
  await rm(boot.path)
  session.out.result({ removed: boot.path }, () => `removed: ${boot.path}; the node's data stays`)
}

async function status(session: Session, command: Command): Promise<number> {
  const boot = bootOf(session, command.opts<Flags>())
  if (!(await isThere(boot.path))) throw notInstalled(boot)
  const [program = '', ...args] = boot.status
  const isActive = await run(program, args, { timeout: ANSWER_MS }).then(
    () => true,
    () => false
  )
  // launchctl and schtasks also succeed for a job that is merely registered.
  const runs = isActive && (process.platform === 'linux' || (await readRunning(session.home)) !== undefined)
  const said = runs ? 'runs' : 'does not run'
  session.out.result({ path: boot.path, runs }, () => `installed, and ${said}: ${boot.path}`)
  return runs ? EXIT.ok : EXIT.failure
}

async function ask([program = '', ...args]: readonly string[]): Promise<void> {
  try {
    await run(program, args, { timeout: ANSWER_MS })
  } catch (cause) {
    const { stderr, message } = cause as Error & { stderr?: string }
    throw new CairnError('INTERNAL', `${program} ${args.join(' ')}: ${stderr?.trim() || message}`, {
      cause,
      hint: 'this part is the system’s own: run that command yourself to see more'
    })
  }
}

async function isThere(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

function notInstalled({ path }: AutostartPlan): CairnError {
  return new CairnError('NOT_FOUND', `not installed: there is no ${path}`, { hint: 'cairn service install' })
}
