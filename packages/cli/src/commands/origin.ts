/** `cairn origin`: the CORS allow list of a node's HTTP API. */
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addOrigin(root: Command, program: Program): void {
  const origin = root
    .command('origin')
    .summary('manage allowed web origins (CORS): add, ls, rm')
    .description(
      'A web page can call this node only if its origin is allowed: by this command, by ' +
        '`cairn start --origin`, or by `origin` in cairn.toml. It still needs a token for ' +
        'everything but reads by CID.'
    )
    .helpCommand(false)
  origin
    .command('add')
    .argument('<ORIGIN>', 'e.g. https://app.example or http://localhost:5173')
    .summary('allow an origin')
    .action(act(program, addOne))
  origin.command('ls').summary('list the origins added by this command').action(act(program, list))
  origin.command('rm').argument('<ORIGIN>').summary('remove an origin').action(act(program, remove))
}

async function addOne(session: Session, text: string): Promise<void> {
  const { out, signal } = session
  const client = await session.firstClient()
  const origin = await client.admin.origins.add(text, { signal })
  out.result({ origin }, () => origin)
  const { name } = await client.node()
  out.info(`Its pages may now call ${safe(name)}. Other nodes are unchanged.`)
}

async function list(session: Session): Promise<void> {
  const { out, signal } = session
  const origins = await (await session.firstClient()).admin.origins.list({ signal })
  for (const origin of origins) out.result({ origin }, () => origin)
  if (origins.length === 0) out.info('No origins. Add one: cairn origin add https://app.example')
}

async function remove(session: Session, origin: string): Promise<void> {
  const { out, signal } = session
  await (await session.firstClient()).admin.origins.rm(origin, { signal })
  out.result({ origin, removed: true }, () => origin)
}
