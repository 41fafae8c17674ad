/** `cairn share`: an expiring link to one file or folder. For encrypted content it carries the key. */
import { networkInterfaces } from 'node:os'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { momentText } from '../output/format.ts'
import { publicLink, readRunning } from '../session/home.ts'
import { parseExpires } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

interface ShareFlags {
  at?: string | undefined
  expires?: number | undefined
}

const LOOPBACK = /^https?:\/\/(127\.|localhost|\[::1\])/
const FILES_URL = 'http://127.0.0.1:7490'

export function addShare(root: Command, program: Program): void {
  root
    .command('share')
    .argument('<NAME[/PATH]>')
    .summary('create a link to a file or folder')
    .description(
      'Print a link for a browser. A link to encrypted content carries a key that no node receives. ' +
        'Anyone with the link can read that file or folder as it is now, and nothing else. ' +
        'Encrypted links also work with cairn get, and can be revoked with the printed cairn rm command.'
    )
    .option('--expires <TIME>', 'lifetime of the link (default: 7d)', parseExpires)
    .option('--at <URL>', "file server to name in the link (default: this node's)")
    .action(act(program, share))
}

async function share(session: Session, what: string, command: Command): Promise<void> {
  const { home, out, signal } = session
  const { at, expires } = command.opts<ShareFlags>()
  const client = await session.client()
  const { root } = await client.meant(what, { signal })
  if (!(await client.isEncrypted(root, { signal }))) return sharePlain(session, what, { at, expires })
  const path = what.split('/').filter((name) => name !== '')
  const label = `link to ${path.join('/')}`
  const options = { name: label, signal, ...(expires === undefined ? {} : { lifetimeMs: expires }) }
  const { cid, secret, endsMs } = await client.share(what, options)
  const files = at ?? (await readRunning(home))?.files
  const server = reachable(new URL(files ?? FILES_URL).origin)
  const { linkText } = await import('@cairn/client')
  const link = linkText({ server, cid: `${cid}`, secret, path: path.slice(-1) })
  out.result({ link, cid, endsMs, name: label }, () => link)
  out.info(`Expires on ${momentText(endsMs)}. To revoke it: cairn rm ${cid}`)
  out.info('Revoking does not affect copies that were already downloaded.')
  if (files === undefined)
    out.warn(`this node does not serve files, so browsers cannot open the link: ${restart('--files')}`)
  else if (LOOPBACK.test(server))
    out.info(
      'Only this machine can open it. For others, set files = "0.0.0.0:7490" in cairn.toml and restart.\n' +
        'That also lets anyone who reaches the port read all unencrypted data.'
    )
}

/** Unencrypted content gets a signed link to the node's HTTP API, as in the web UI. */
async function sharePlain(session: Session, what: string, flags: ShareFlags): Promise<void> {
  const { out, signal } = session
  if (flags.at !== undefined || flags.expires !== undefined) {
    throw new CairnError('BAD_REQUEST', `--at and --expires need encrypted content, and ${what} is not`, {
      hint: 'leave them out, or store it with cairn put PATH --encrypt'
    })
  }
  const { url, untilMs: endsMs } = await (await session.client()).link(what, { signal })
  const link = publicLink(url, await session.targets())
  out.result({ link, endsMs }, () => link)
  out.info(`Expires on ${momentText(endsMs)}.`)
  if (LOOPBACK.test(link)) out.info(`Only this machine can open it. For others: ${restart('--host 0.0.0.0')}`)
}

function restart(flags: string): string {
  return `cairn stop; cairn start -d ${flags}`
}

/** Replaces a wildcard host with an external address of this machine. */
function reachable(server: string): string {
  const all = /^http:\/\/(0\.0\.0\.0|\[::\])/
  if (!all.test(server)) return server
  const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  const { address = '127.0.0.1' } = own.find(({ internal, family }) => !internal && family === 'IPv4') ?? {}
  return server.replace(all, `http://${address}`)
}
