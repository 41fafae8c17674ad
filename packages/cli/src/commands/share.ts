/** `cairn share`: an expiring link to one file or folder. For encrypted content it carries the key. */
import { reachOf, reachText } from '@cairn/core'
import type { Command } from 'commander'
import { momentText, safeProse } from '../output/format.ts'
import { publicLink } from '../session/home.ts'
import { parseExpires } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addShare(root: Command, program: Program): void {
  root
    .command('share')
    .argument('<NAME[/PATH]>')
    .summary('create a link to a file or folder')
    .description(
      'Print a link for a browser or cairn get, at a node that serves links (cairn start --links). ' +
        'Anyone with the link can read that file or folder as it is now, and nothing else. ' +
        'A link to encrypted content carries a key that no node receives. ' +
        'The printed cairn rm command revokes the link.'
    )
    .option('--expires <TIME>', 'lifetime of the link (default: 7d)', parseExpires)
    .option('--at <URL>', 'server to name in the link (default: one that the network announces)', withScheme)
    .action(act(program, share))
}

/** Unlike the URL of a node, it keeps its path, so that the library refuses it. */
const withScheme = (text: string): string => (/^https?:\/\//.test(text) ? text : `http://${text}`)

async function share(session: Session, what: string, command: Command): Promise<void> {
  const { out, signal } = session
  const { at: server, expires: lifetimeMs } = command.opts<{ at?: string; expires?: number }>()
  const client = await session.client()
  const { url, untilMs: endsMs, cid, warning } = await client.link(what, { server, lifetimeMs, signal })
  const link = publicLink(url, await session.targets())
  const name = cid && `link to ${what.split('/').filter(Boolean).join('/')}`
  out.result({ link, cid, endsMs, name }, () => link)
  const revoking = cid
    ? `To revoke it: cairn rm ${cid}`
    : 'It cannot be revoked, because no pin could be stored.'
  out.info(`Expires on ${momentText(endsMs)}. ${revoking}`)
  if (cid) out.info('Revoking does not affect copies that were already downloaded.')
  // The library knew only the local URL of this machine's HTTP API.
  if (link !== url && reachOf(link) === 'internet') return
  const warnings = [reachText(link), warning].filter(Boolean)
  if (warnings.length > 0) out.warn(safeProse(warnings.join('\n  ')))
}
