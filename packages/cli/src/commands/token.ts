/** `cairn token`: restricted API tokens for programs and web pages. */
import { createHash } from 'node:crypto'
import type { Token } from '@cairn/client'
import { omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { Option } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import {
  CREDENTIAL_COLUMNS,
  credentialCells,
  credentialFlags,
  credentialRequest,
  validityText
} from './credential-flags.ts'

export function addToken(root: Command, program: Program): void {
  const token = root
    .command('token')
    .summary('manage restricted API tokens: add, ls, rm')
    .description(
      'Restricted tokens for programs and web pages that use the HTTP API. In a private network they are ' +
        'valid on every node. Reading the invite, creating tokens and stopping the node need the admin ' +
        'token in HOME/token.'
    )
    .helpCommand(false)
  const add = token
    .command('add')
    .summary('create a token and print it')
    .addOption(
      new Option(
        '--may <RIGHT>',
        'read, put, read:NAME to read that name, name:NAME to update it, ' +
          'or add:BUCKET to add new keys only (repeatable)'
      )
        .argParser((text, all) => [...((all as string[] | undefined) ?? []), ...parseScopes(text)])
        .makeOptionMandatory()
    )
  credentialFlags(add)
    .option('--local', 'valid on this node only, even without a quorum')
    .action(act(program, addOne))
  token
    .command('ls')
    .summary('list tokens and web UI sign-ins')
    .option('--local', 'only the tokens for this node alone; needs no quorum')
    .action(act(program, list))
  token.command('rm').argument('<ID|TOKEN>').summary('revoke a token or sign-in').action(act(program, remove))
}

/** Splits `read,name:a,b,put` into three rights: a name may contain a comma. */
function parseScopes(text: string): string[] {
  return text.split(/,(?=\s*(?:read|put|name:|add:))/)
}

async function addOne(session: Session, command: Command): Promise<void> {
  const { may, local } = command.opts<{ may: string[]; local?: true }>()
  const { out, signal } = session
  const client = await (local ? session.firstClient() : session.client())
  const request = { may, ...credentialRequest(command), ...omitUndefined({ local }) }
  const created = await client.admin.tokens.add({ ...request, signal })
  out.result(created, () => created.token)
  const where = created.local ? `${safe((await client.node()).name)} only` : 'every node'
  out.info(`Allows ${scopesText(created)} ${validityText(created)}, on ${where}. It will not be shown again.`)
}

async function list(session: Session, command: Command): Promise<void> {
  const { out, signal } = session
  const { local = false } = command.opts<{ local?: true }>()
  const tokens = await (await session.client()).admin.tokens.list({ local, signal })
  await out.list(tokens, ['ID', 'MAY', 'ON', ...CREDENTIAL_COLUMNS], (token) => [
    ...[token.id, scopesText(token), token.local ? 'this node' : 'all nodes'],
    ...credentialCells(token)
  ])
  if (tokens.length === 0) out.info('No tokens yet. Create one: cairn token add --may read')
}

function scopesText({ may }: Token): string {
  return may.map(safe).join(', ')
}

/** The id of a token is the start of its hash, so a leaked token can be revoked without sending it. */
function idOf(input: string): string {
  return input.startsWith('cairn_') ? createHash('sha256').update(input).digest('hex').slice(0, 8) : input
}

async function remove(session: Session, input: string): Promise<void> {
  const { out, signal } = session
  const id = idOf(input.trim())
  await (await session.client()).admin.tokens.rm(id, { signal })
  out.result({ id, removed: true }, () => id)
  out.info('Other nodes may accept the token for up to ten more seconds.')
}
