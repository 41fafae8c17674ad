/** `cairn origin`: pages of other servers that may use the HTTP interface of this node. */
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addOrigin(root: Command, program: Program): void {
  const origin = root
    .command('origin')
    .summary('pages of other servers that may call this node: add, ls, rm')
    .description(
      'A browser lets a page call this node only if the origin of the page is let in: by this command, by ' +
        '`cairn start --origin`, or by `origin` in cairn.toml. It may then read without a token what every ' +
        'program on this machine may; for more it needs a token.'
    )
    .helpCommand(false)
  origin
    .command('add')
    .argument('<ORIGIN>', 'as https://app.example or http://localhost:5173')
    .summary('let the pages of an origin in, from now on')
    .action(act(program, addOne))
  origin.command('ls').summary('those that this command let in').action(act(program, list))
  origin.command('rm').argument('<ORIGIN>').summary('let them in no more').action(act(program, remove))
}

async function addOne(session: Session, text: string): Promise<void> {
  const { out, signal } = session
  const client = await session.firstClient()
  const origin = await client.origins.add(text, { signal })
  out.result({ origin }, () => origin)
  const { name } = await client.node()
  out.note(`Its pages may call ${safe(name)}, and no other node.`)
}

async function list(session: Session): Promise<void> {
  const { out, signal } = session
  const origins = await (await session.firstClient()).origins.list({ signal })
  for (const origin of origins) out.result({ origin }, () => origin)
  if (origins.length === 0) out.note('none: cairn origin add https://app.example')
}

async function remove(session: Session, origin: string): Promise<void> {
  const { out, signal } = session
  await (await session.firstClient()).origins.rm(origin, { signal })
  out.result({ origin, removed: true }, () => origin)
}
