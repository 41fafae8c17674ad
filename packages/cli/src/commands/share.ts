/** `cairn share`: a link by which whoever has it reads one encrypted file or folder. */
import { networkInterfaces } from 'node:os'
import { LIFETIME_MAX_MS } from '@cairn/core'
import type { Command } from 'commander'
import { momentText, quoted } from '../output/format.ts'
import { readRunning } from '../session/home.ts'
import { parseDuration } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

interface ShareFlags {
  at?: string
  expires?: number
}

const FILES_URL = 'http://127.0.0.1:7490'

export function addShare(root: Command, program: Program): void {
  root
    .command('share')
    .argument('<NAME[/PATH]>')
    .summary('a link to an encrypted file or folder, for whoever is given it')
    .description(
      'Prints a link that a browser opens, and cairn get. It has the key in it, which no node is told: ' +
        'whoever has the link can read that file or folder as it is now, and nothing else. ' +
        "cairn rm 'link to NAME' takes it back."
    )
    .option('--expires <TIME>', 'when it ends (7d)', (text) =>
      parseDuration(text, 'the life of a link', LIFETIME_MAX_MS)
    )
    .option('--at <URL>', 'of the node that the link names, where it serves files (the one here)')
    .action(act(program, share))
}

async function share(session: Session, what: string, command: Command): Promise<void> {
  const { home, out, signal } = session
  const { at, expires } = command.opts<ShareFlags>()
  const client = await session.client()
  const path = what.split('/').filter((name) => name !== '')
  const label = `link to ${path.join('/')}`
  const about = { name: label, signal, ...(expires === undefined ? {} : { lifetimeMs: expires }) }
  const { cid, secret, endsMs } = await client.share(what, about)
  const files = at ?? (await readRunning(home))?.files
  const server = reachable(new URL(files ?? FILES_URL).origin)
  const { linkText } = await import('@cairn/client')
  const link = linkText({ server, cid: `${cid}`, secret, path: path.slice(-1) })
  out.result({ link, cid, endsMs, name: label }, () => link)
  out.note(`It ends on ${momentText(endsMs)}. To take it back before: cairn rm ${quoted(label)}`)
  out.note('What somebody has read by then, no one can take back.')
  if (files === undefined)
    out.warn('no node here serves files, so that no browser can open it: cairn start --files')
  else if (/^http:\/\/(127\.|localhost|\[::1\])/.test(server))
    out.note('Only this machine can open it: for others, cairn start --files 0.0.0.0:7490')
}

/** For a server at all addresses, one by which others reach this machine. */
function reachable(server: string): string {
  const all = /^http:\/\/(0\.0\.0\.0|\[::\])/
  if (!all.test(server)) return server
  const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  const { address = '127.0.0.1' } = own.find(({ internal, family }) => !internal && family === 'IPv4') ?? {}
  return server.replace(all, `http://${address}`)
}
