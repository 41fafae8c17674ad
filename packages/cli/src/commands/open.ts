/** `cairn open`: open the node's web UI with a single-use sign-in link. */
import { spawn } from 'node:child_process'
import type { Command } from 'commander'
import { publicLink } from '../session/home.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addOpen(root: Command, program: Program): void {
  root
    .command('open')
    .summary('open the web UI in a browser')
    .description(
      "Open the node's web UI and print a sign-in link, valid for one browser for one hour. " +
        'Without the link, the web UI asks for a token when it needs one.'
    )
    .option('--no-browser', 'only print the link')
    .action(act(program, open))
}

async function open(session: Session, command: Command): Promise<void> {
  const { out } = session
  const url = publicLink(await (await session.firstClient()).page(), await session.targets())
  out.result({ url }, () => url)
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
