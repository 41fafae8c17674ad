/** `cairn token`: restricted API tokens for programs and web pages. */
import type { Token } from '@cairn/client'
import { LIFETIME_MAX_MS } from '@cairn/core'
import type { Command } from 'commander'
import { Option } from 'commander'
import { momentText, safe } from '../output/format.ts'
import { parseDuration } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addToken(root: Command, program: Program): void {
  const token = root
    .command('token')
    .summary('manage restricted API tokens: add, ls, rm')
    .description(
      'Restricted tokens for programs and web pages that use the HTTP API. They are valid on this node ' +
        'only. Reading the invite, creating tokens and stopping the node need the admin token in HOME/token.'
    )
    .helpCommand(false)
  token
    .command('add')
    .summary('create a token and print it')
    .addOption(
      new Option('--may <RIGHT>', 'read, put, or name:NAME to update that name (repeatable)')
        .argParser((text, all) => [...((all as string[] | undefined) ?? []), ...parseScopes(text)])
        .makeOptionMandatory()
    )
    .option('--expires <TIME>', 'lifetime, e.g. 7d (default: until removed)', (text) =>
      parseDuration(text, 'a lifetime', LIFETIME_MAX_MS)
    )
    .action(act(program, addOne))
  token.command('ls').summary('list tokens and their permissions').action(act(program, list))
  token.command('rm').argument('<ID>').summary('revoke a token').action(act(program, remove))
}

/** Splits `read,name:a,b,put` into three rights: a name may contain a comma. */
function parseScopes(text: string): string[] {
  return text.split(/,(?=\s*(?:read|put|name:))/)
}

async function addOne(session: Session, command: Command): Promise<void> {
  const { may, expires } = command.opts<{ may: string[]; expires?: number }>()
  const { out, signal } = session
  const client = await session.firstClient()
  const created = await client.tokens.add({ may, ...(expires && { lifetimeMs: expires }), signal })
  out.result(created, () => created.token)
  const { name } = await client.node()
  out.info(
    `Allows ${scopesText(created)} ${untilOf(created)}, on ${safe(name)} only. It will not be shown again.`
  )
}

async function list(session: Session): Promise<void> {
  const { out, signal } = session
  const tokens = await (await session.firstClient()).tokens.list({ signal })
  await out.list(tokens, ['ID', 'MAY', 'GOOD'], (token) => [token.id, scopesText(token), untilOf(token)])
  if (tokens.length === 0) out.info('No tokens yet. Create one: cairn token add --may read')
}

function scopesText({ may }: Token): string {
  return may.map(safe).join(', ')
}

function untilOf({ expiresMs }: Token): string {
  if (expiresMs === undefined) return 'until removed'
  const time = momentText(expiresMs)
  return expiresMs > Date.now() ? `until ${time}` : `expired ${time}`
}

async function remove(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  await (await session.firstClient()).tokens.rm(id, { signal })
  out.result({ id, removed: true }, () => id)
}
