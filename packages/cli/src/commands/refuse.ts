/** `cairn refuse`: what this node serves to nobody. */
import { dagBlocks } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import type { Command } from 'commander'
import { plural } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** How many CIDs one request has. */
const BATCH = 1_000

export function addRefuse(root: Command, program: Program): void {
  root
    .command('refuse')
    .argument('[CID...]', 'what to refuse; without any, what is refused is shown')
    .summary('serve a CID to nobody')
    .description(
      'This node gives that block to no reader any more, here or elsewhere. It keeps its copy for the ' +
        'members that must have one, too. Of a file or folder the first block is refused, without which ' +
        'nobody finds the rest; with --all each of its blocks, which other files may share.'
    )
    .option('--all', 'each block of the file or folder')
    .option('--undo', 'serve it again')
    .action(act(program, refuse))
}

async function refuse(session: Session, asked: string[], command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.firstClient()
  const { all, undo } = command.opts<{ all?: boolean; undo?: boolean }>()
  if (asked.length === 0) {
    const refused = await client.refused.list({ signal })
    for (const cid of refused) out.result({ cid: `${cid}` }, () => `${cid}`)
    if (refused.length === 0) out.note('this node refuses nothing: cairn refuse CID')
    return
  }
  const cids: string[] = []
  for (const one of asked) cids.push(...(await blocksOf(client, one, { all: all === true, signal })))
  for (let at = 0; at < cids.length; at += BATCH)
    await client.refused[undo === true ? 'rm' : 'add'](cids.slice(at, at + BATCH), { signal })
  const what = plural(cids.length, 'block')
  out.result({ blocks: cids.length, refused: undo !== true }, () =>
    undo === true ? `${what} served again` : `${what} served to nobody any more`
  )
}

/** The block that was named, and with `all` each that hangs on it, as they lie on members' disks. */
async function blocksOf(
  client: Client,
  where: string,
  { all, signal }: { all: boolean; signal: AbortSignal }
): Promise<string[]> {
  const cid = await client.locate(where, { signal })
  if (!all) return [`${cid}`]
  const cids: string[] = []
  for await (const block of dagBlocks(cid, (one) => client.getBlock(one, { signal })))
    cids.push(`${block.cid}`)
  return cids
}
