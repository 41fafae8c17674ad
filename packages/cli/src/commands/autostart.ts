/** `cairn service install|remove|status`: start the node at boot with systemd, launchd or Task Scheduler. */
import { execFile } from 'node:child_process'
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { ifExists } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { type AutostartPlan, type AutostartRequest, autostartPlan } from '../local/autostart.ts'
import { nodeLogPath } from '../local/background.ts'
import { createHomeFor, refuseOtherUser, sudoOwner } from '../local/home-owner.ts'
import { copyRuntime, lastingCommand, refuseTemporaryCopy } from '../local/lasting-command.ts'
import { EXIT } from '../output/failure.ts'
import { findTargets, readRunning } from '../session/home.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { stopNode } from './stop.ts'

/** Timeout for each call to the init system, ms. */
const ANSWER_MS = 60_000
const ROOT = { name: 'root', id: 0, home: '/' }
const DEFAULT_NAME = 'cairn'
const run = promisify(execFile)

interface Flags {
  as: string
  dryRun?: boolean
}

export function addAutostart(root: Command, program: Program): void {
  const service = root
    .command('service')
    .summary('start the node at boot: install, remove, status')
    .helpCommand(false)
  const add = (name: string, summary: string) =>
    service
      .command(name)
      .summary(summary)
      .option('--as <NAME>', 'service name, to run several nodes on one machine', DEFAULT_NAME)
  add('install', 'start the node now and at every boot')
    .description(
      'Install and start a systemd unit, launchd plist or Windows task that runs `cairn start` for this ' +
        'data directory: system-wide as root, otherwise for your user. With sudo, a node in a folder of ' +
        'yours still runs as you. The node reads its settings from cairn.toml (see cairn config init).'
    )
    .option('--dry-run', 'print the file and the commands without installing')
    .action(act(program, install))
  add('remove', 'stop and uninstall the service; keep its data').action(act(program, remove))
  add('status', 'show whether the service is installed and running').action(act(program, status))
}

function bootOf(
  { home }: Session,
  { as: name }: Flags,
  account: Partial<Pick<AutostartRequest, 'user' | 'runAs'>> = {}
): AutostartPlan {
  if (!/^[\w-]+$/.test(name)) {
    throw new CairnError('BAD_REQUEST', `--as takes letters, digits and dashes, not "${name}"`)
  }
  const { username, uid, homedir } = userInfo()
  const argv = lastingCommand(home, ['start'])
  const user = { name: username, id: uid, home: homedir }
  const log = nodeLogPath(home)
  const found = autostartPlan({ platform: process.platform, name, command: argv, log, user, ...account })
  if (found !== undefined) return found
  throw new CairnError('BAD_REQUEST', `cairn service does not support ${process.platform}`, {
    hint: `configure your system to run this at boot: ${argv.join(' ')}`
  })
}

/** The service that root has installed for this data directory, if the caller is another user. */
async function installedByRoot(session: Session, flags: Flags): Promise<AutostartPlan | undefined> {
  if (process.platform === 'win32' || userInfo().uid === ROOT.id) return undefined
  const boot = bootOf(session, flags, { user: ROOT })
  const text = await readFile(boot.path, boot.encoding).catch(() => '') // missing, or private to root
  return boot.isSameHome(text) ? boot : undefined
}

function needsSudo({ path }: AutostartPlan): CairnError {
  return new CairnError('BAD_REQUEST', `root has installed this node's service: ${path}`, {
    hint: 'run the command with sudo, and give the data directory with --home'
  })
}

async function install(session: Session, command: Command): Promise<void> {
  const { out, home } = session
  const flags = command.opts<Flags>()
  if (flags.dryRun === true) {
    const boot = bootOf(session, flags, { runAs: (await sudoOwner(home, process.env))?.name })
    const steps = boot.install.map((argv) => argv.join(' '))
    out.result({ path: boot.path, text: boot.text, run: steps }, () =>
      [`# ${boot.path}`, boot.text, '# then', ...steps].join('\n')
    )
    return
  }
  const boot = await installAutostart(session, flags)
  out.result({ installed: boot.path, log: boot.log }, () => `installed: ${boot.path}`)
  out.info(`Log: ${boot.log}`)
  if (boot.manualStep !== undefined) out.info(boot.manualStep)
}

/** Stops a running node, which the service then starts. After a failure it may be stopped. */
export async function installAutostart(
  session: Session,
  flags: Flags = { as: DEFAULT_NAME }
): Promise<AutostartPlan> {
  const { out, home } = session
  const owner = await sudoOwner(home, process.env)
  const boot = bootOf(session, flags, { runAs: owner?.name })
  refuseTemporaryCopy('a service', 'install Cairn with npm install --global, then run cairn service install')
  if (boot.needs !== undefined && !(await exists(boot.needs))) {
    throw new CairnError('BAD_REQUEST', 'systemd does not run on this machine', {
      hint: `configure your init system to run: ${boot.command.join(' ')}`
    })
  }
  if (owner === undefined) await refuseOtherUser(home)
  const ofRoot = await installedByRoot(session, flags)
  if (ofRoot !== undefined) throw needsSudo(ofRoot)
  const earlier = await ifExists(readFile(boot.path))
  if (earlier !== undefined && !boot.isSameHome(earlier.toString(boot.encoding))) {
    throw new CairnError('BAD_REQUEST', `${boot.path} belongs to a node with another data directory`, {
      hint: 'choose another service name: cairn service install --as NAME'
    })
  }
  if ((await readRunning(home)) !== undefined) {
    const ofHome = await findTargets(home, []) // ignores CAIRN_NODE
    out.info(`stopped ${await stopNode(session, ofHome)}; the service will restart it`)
  }
  await createHomeFor(home, owner) // launchd opens the log before the node runs
  await copyRuntime(home)
  await mkdir(dirname(boot.path), { recursive: true })
  await writeFile(boot.path, boot.text, boot.encoding)
  if (boot.before !== undefined) await ask(boot.before).catch(() => {})
  try {
    for (const argv of boot.install) await ask(argv)
  } catch (error) {
    // Roll back: a half-installed service could be neither installed nor removed.
    if (earlier === undefined) await rm(boot.path)
    else await writeFile(boot.path, earlier)
    throw error
  }
  return boot
}

async function remove(session: Session, command: Command): Promise<void> {
  const flags = command.opts<Flags>()
  const boot = bootOf(session, flags)
  if (!(await exists(boot.path))) {
    const ofRoot = await installedByRoot(session, flags)
    throw ofRoot === undefined ? notInstalled(boot) : needsSudo(ofRoot)
  }
  // Stopping fails if the system no longer knows the service. Remove its file anyway.
  for (const argv of boot.remove) await ask(argv).catch(({ message }: Error) => session.out.info(message))
  await rm(boot.path)
  session.out.result({ removed: boot.path }, () => `removed: ${boot.path}; the node's data stays`)
}

async function status(session: Session, command: Command): Promise<number> {
  const flags = command.opts<Flags>()
  const boot = (await installedByRoot(session, flags)) ?? bootOf(session, flags)
  if (!(await exists(boot.path))) throw notInstalled(boot)
  const [program = '', ...args] = boot.status
  const isActive = await run(program, args, { timeout: ANSWER_MS }).then(
    () => true,
    () => false
  )
  // launchctl and schtasks also succeed for a job that is merely registered.
  const runs = isActive && (process.platform === 'linux' || (await readRunning(session.home)) !== undefined)
  const verb = runs ? 'runs' : 'does not run'
  session.out.result({ path: boot.path, runs }, () => `installed, and ${verb}: ${boot.path}`)
  return runs ? EXIT.ok : EXIT.failure
}

async function ask([program = '', ...args]: readonly string[]): Promise<void> {
  try {
    await run(program, args, { timeout: ANSWER_MS })
  } catch (cause) {
    const { stderr, message } = cause as Error & { stderr?: string }
    throw new CairnError('INTERNAL', `${program} ${args.join(' ')}: ${stderr?.trim() || message}`, {
      cause,
      hint: 'run that command yourself for details'
    })
  }
}

async function exists(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

function notInstalled({ path }: AutostartPlan): CairnError {
  return new CairnError('NOT_FOUND', `not installed: there is no ${path}`, { hint: 'cairn service install' })
}
