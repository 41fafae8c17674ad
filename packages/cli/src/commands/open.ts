/**
 * `cairn open`: open the node's web UI with a single-use sign-in link. Without a network it opens the
 * first-start page instead, and runs until that has led to the web UI.
 */
import { inspect } from 'node:util'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { ensureRunning } from '../local/background.ts'
import { hasNetwork } from '../local/bootstrap.ts'
import { startBrowser } from '../local/browser.ts'
import { hasDesktop, notificationCommand } from '../local/desktop-notification.ts'
import { refuseOtherUser } from '../local/home-owner.ts'
import { runProgram } from '../local/run-program.ts'
import { describeFailure } from '../output/failure.ts'
import { safeProse } from '../output/format.ts'
import { during } from '../output/progress.ts'
import { clusterHomes, localTargets, makeHome, publicLink } from '../session/home.ts'
import { grantLocalAuthority } from '../session/local-sign-in.ts'
import { readSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Timeout of a desktop notification, ms. On Windows it takes ten seconds. */
const NOTIFY_MS = 30_000

interface Flags {
  browser: boolean
  start?: boolean
}

export function addOpen(root: Command, program: Program): void {
  root
    .command('open')
    .summary('open the web UI in a browser; the first time, set up a node there')
    .description(
      "Open the node's web UI and print a sign-in link, valid for one browser for one hour. " +
        "Within five minutes, a link to this machine's node also unlocks your encrypted files. " +
        'Without the link, the web UI asks for a token.\n\n' +
        'If the data directory has no network yet, open a page on which you join one, found one with ' +
        'friends, or replace a lost machine. The node then runs in the background.'
    )
    .option('--no-browser', 'only print the link')
    .option('--start', 'start the node if it is stopped, as the desktop entry does')
    .action(
      act(program, (session, command: Command) => {
        const flags = command.opts<Flags>()
        return open(session, flags).catch(async (error: unknown) => {
          if (flags.start && flags.browser) await notifyOfFailure(session, error)
          throw error
        })
      })
    )
}

async function open(session: Session, flags: Flags): Promise<void> {
  const { home, out, signal } = session
  try {
    await session.targets()
  } catch (error) {
    if (!CairnError.is(error, 'UNREACHABLE') || (await clusterHomes(home)).length > 0) throw error
    if (!(await hasNetwork(home))) return await firstStart(session, flags)
    if (!flags.start) throw error
    await during(out.live, 'starting the node', () => ensureRunning(home, signal))
  }
  const url = await signInLink(session.renewed())
  await show(session, url, flags)
  if (new URL(url).hash.includes('&unlock='))
    out.info('For five minutes, this link also unlocks your encrypted files. Do not pass it on.')
}

async function signInLink(session: Session): Promise<string> {
  const { home } = session
  const targets = await session.targets()
  // A node supplies the script of its web UI, so another machine's could read the key.
  const isLocal = (await localTargets(home)).some(({ url }) => url === targets[0]?.url)
  const secret = isLocal ? await readSecret(home) : undefined
  const url = publicLink(await (await session.firstClient()).admin.page({ secret }), targets)
  await grantLocalAuthority(home, url, session.out.warn)
  return url
}

async function firstStart(session: Session, flags: Flags): Promise<void> {
  const { home, out, signal } = session
  await refuseOtherUser(home)
  await makeHome(home)
  const { serveFirstStart } = await import('@cairn/gateway')
  const { firstStartSteps } = await import('./first-start.ts')
  const link = async () =>
    Object.assign(new URL(await signInLink(session.renewed())), { search: 'backups' }).href
  const server = await serveFirstStart(
    { ...(await firstStartSteps(session)), link },
    { signal, onBug: (error) => out.warn(`unexpected error: ${safeProse(inspect(error))}`) }
  )
  try {
    await show(session, server.url, flags)
    out.info(`There is no network in ${home} yet. Continue in the browser, or cancel with Ctrl-C.`)
    const hasStarted = await server.finished
    signal.throwIfAborted()
    if (!hasStarted) {
      throw new CairnError('TIMEOUT', 'the page was not used for an hour, so nothing was set up', {
        hint: 'run cairn open again'
      })
    }
    out.info('The node runs in the background. Stop it with cairn stop.')
  } finally {
    await server.close()
  }
}

async function show({ out, signal }: Session, url: string, { browser }: Flags): Promise<void> {
  out.result({ url }, () => url)
  if (browser && !(await startBrowser(url, signal)))
    out.info('Could not start a browser. Open the link above in one.')
}

/** A desktop entry has no terminal that would show the error. */
async function notifyOfFailure({ out, signal }: Session, error: unknown): Promise<void> {
  if (signal.aborted || out.streams.stderr.isTTY === true || !hasDesktop()) return
  const { program, args, env } = notificationCommand(`Cairn did not open: ${describeFailure(error).message}`)
  await runProgram(program, args, { limitMs: NOTIFY_MS, env }).catch(({ message }: Error) =>
    out.warn(message)
  )
}
