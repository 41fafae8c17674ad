/** `cairn open`: open the node's web UI with a single-use sign-in link. */
import { spawn } from 'node:child_process'
import type { Command } from 'commander'
import { localTargets, publicLink } from '../session/home.ts'
import { grantLocalAuthority } from '../session/local-sign-in.ts'
import { readSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addOpen(root: Command, program: Program): void {
  root
    .command('open')
    .summary('open the web UI in a browser')
    .description(
      "Open the node's web UI and print a sign-in link, valid for one browser for one hour. " +
        "Within five minutes, a link to this machine's node also unlocks your encrypted files. " +
        'Without the link, the web UI asks for a token when it needs one.'
    )
    .option('--no-browser', 'only print the link')
    .action(act(program, open))
}

async function open(session: Session, command: Command): Promise<void> {
  const { home, out } = session
  const targets = await session.targets()
  // A node supplies the script of its web UI, so another machine's could read the key.
  const isLocal = (await localTargets(home)).some(({ url }) => url === targets[0]?.url)
  const secret = isLocal ? await readSecret(home) : undefined
  const url = publicLink(await (await session.firstClient()).page({ secret }), targets)
  await grantLocalAuthority(home, url)
  out.result({ url }, () => url)
  if (new URL(url).hash.includes('&unlock='))
    out.info('For five minutes, this link also unlocks your encrypted files. Do not pass it on.')
  if (command.opts<{ browser: boolean }>().browser && !(await startBrowser(url)))
    out.info('Could not start a browser. Open the link above in one.')
}

/** Each platform's command for opening a URL in the default browser. */
const OPENERS: Partial<Record<NodeJS.Platform, readonly string[]>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler']
}

/** Returns false if there is no browser to start. */
function startBrowser(url: string): Promise<boolean> {
  const [command = '', ...args] = OPENERS[process.platform] ?? ['xdg-open']
  const hasScreen = process.platform in OPENERS || process.env.DISPLAY || process.env.WAYLAND_DISPLAY
  if (!hasScreen) return Promise.resolve(false) // a text browser would take over the terminal
  return new Promise((resolve) => {
    const child = spawn(command, [...args, url], { detached: true, stdio: 'ignore' })
    child.once('error', () => resolve(false))
    child.once('spawn', () => {
      child.unref()
      resolve(true)
    })
  })
}
