/** `cairn refuse`: a node's deny list of blocks that it does not serve to readers. */
import { dagBlocks } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import type { Command } from 'commander'
import { plural } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** CIDs per request. */
const BATCH = 1_000

export function addRefuse(root: Command, program: Program): void {
  root
    .command('refuse')
    .argument('[CID...]', 'content to block (default: list the blocked CIDs)')
    .summary('stop serving a CID from this node')
    .description(
      'Stop serving a block to local and remote readers. The node still stores and replicates it. ' +
        'For a file or folder only the root block is refused, which hides the rest; --all refuses ' +
        'every block, including those that other files share.'
    )
    .option('--all', 'refuse every block of the file or folder')
    .option('--undo', 'serve it again')
    .action(act(program, refuse))
}

async function refuse(session: Session, targets: string[], command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.firstClient()
  const { all, undo } = command.opts<{ all?: boolean; undo?: boolean }>()
  if (targets.length === 0) {
    const refused = await client.admin.refused.list({ signal })
    for (const cid of refused) out.result({ cid: `${cid}` }, () => `${cid}`)
    if (refused.length === 0) out.info('No CIDs are refused. Add one: cairn refuse CID')
    return
  }
  const cids: string[] = []
  for (const one of targets) cids.push(...(await blocksOf(client, one, { all, undo, signal })))
  for (let at = 0; at < cids.length; at += BATCH)
    await client.admin.refused[undo === true ? 'rm' : 'add'](cids.slice(at, at + BATCH), { signal })
  const what = plural(cids.length, 'block')
  out.result({ blocks: cids.length, refused: undo !== true }, () =>
    undo === true ? `${what} served again` : `${what} no longer served`
  )
}

/** The CID of the root block, or with `all` of every block in its DAG, in stored (encrypted) form. */
async function blocksOf(
  client: Client,
  where: string,
  { all, undo, signal }: { all: boolean | undefined; undo: boolean | undefined; signal: AbortSignal }
): Promise<string[]> {
  const cid = await client.content.locate(where, { signal })
  if (!all) return [`${cid}`]
  const read: Parameters<typeof dagBlocks>[1] = async (one) => {
    if (undo) await client.admin.refused.rm([`${one}`], { signal }) // the node does not serve it until then
    return await client.getBlock(one, { signal })
  }
  const cids: string[] = []
  for await (const block of dagBlocks(cid, read, { unread: true })) cids.push(`${block.cid}`)
  return cids
}
