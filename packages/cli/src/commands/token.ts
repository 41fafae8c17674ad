/** `cairn token`: tokens that may a part of what the node's own may, for programs and pages. */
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
    .summary('tokens that may less than the one in the home: add, ls, rm')
    .description(
      'Tokens for programs and pages that use the HTTP interface of this node. They are good on this node ' +
        'alone. None of them reads the invite, makes tokens or stops the node: the token in the home does.'
    )
    .helpCommand(false)
  token
    .command('add')
    .summary('make one, and print it')
    .addOption(
      new Option('--may <RIGHT>', 'read, put, or name:photos to change that name; again for more')
        .argParser((text, all) => [...((all as string[] | undefined) ?? []), ...rightsIn(text)])
        .makeOptionMandatory()
    )
    .option('--expires <TIME>', 'how long it is good, e.g. 7d (until it is removed)', (text) =>
      parseDuration(text, 'a lifetime', LIFETIME_MAX_MS)
    )
    .action(act(program, addOne))
  token.command('ls').summary('what each may; their text is told only once').action(act(program, list))
  token.command('rm').argument('<ID>').summary('end one, at once').action(act(program, remove))
}

/** `read,name:a,b,put` is three rights: a name may have a comma in it. */
function rightsIn(text: string): string[] {
  return text.split(/,(?=\s*(?:read|put|name:))/)
}

async function addOne(session: Session, command: Command): Promise<void> {
  const { may, expires } = command.opts<{ may: string[]; expires?: number }>()
  const { out, signal } = session
  const client = await session.firstClient()
  const made = await client.tokens.add({ may, ...(expires && { lifetimeMs: expires }), signal })
  out.result(made, () => made.token)
  const { name } = await client.node()
  out.note(`It may ${mayOf(made)} ${untilOf(made)}, on ${safe(name)} alone. It is not shown again.`)
}

async function list(session: Session): Promise<void> {
  const { out, signal } = session
  const tokens = await (await session.firstClient()).tokens.list({ signal })
  await out.list(tokens, ['ID', 'MAY', 'GOOD'], (token) => [token.id, mayOf(token), untilOf(token)])
  if (tokens.length === 0) out.note('none yet: cairn token add --may read')
}

function mayOf({ may }: Token): string {
  return may.map(safe).join(', ')
}

function untilOf({ expiresMs }: Token): string {
  if (expiresMs === undefined) return 'until it is removed'
  const time = momentText(expiresMs)
  return expiresMs > Date.now() ? `until ${time}` : `no more, since ${time}`
}

async function remove(session: Session, id: string): Promise<void> {
  const { out, signal } = session
  await (await session.firstClient()).tokens.rm(id, { signal })
  out.result({ id, removed: true }, () => id)
}
