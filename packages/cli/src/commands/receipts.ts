/** `cairn receipts check`: what holders signed when it was put, checked without a node. */
import { keyOf, parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { type Holder, readReceipts } from '../local/receipts.ts'
import { EXIT } from '../output/failure.ts'
import { count, plural, safe, table } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** How many bad lines are named. */
const BAD_NAMED_MAX = 5

export function addReceipts(root: Command, program: Program): void {
  const receipts = root.command('receipts').summary('what holders signed: check').helpCommand(false)
  receipts
    .command('check')
    .argument('<FILE>', 'as cairn put --receipts wrote it')
    .argument('[CID]', 'only those for this block')
    .summary('who signed to hold what, and when (offline)')
    .description(
      'Checks signatures and says who signed to hold how many blocks, and when. It asks nobody: a receipt ' +
        'says that the block was held then. What is held now: cairn status CID.'
    )
    .action(act(program, check))
}

async function check({ out }: Session, file: string, cid: string | undefined): Promise<number> {
  const key = cid === undefined ? undefined : keyOf(parseCid(cid))
  const { holders, bad } = await readReceipts(file, key)
  if (holders.length === 0 && bad.length === 0) {
    throw new CairnError(
      'NOT_FOUND',
      cid === undefined ? 'no receipt in it' : `no receipt for ${cid} in it`,
      {
        hint: 'receipts are for the blocks that a put sent; of a directory its own block, not all below it'
      }
    )
  }
  const dated = holders.map(({ firstMs, lastMs, ...rest }) => {
    return { ...rest, first: dateOf(firstMs), last: dateOf(lastMs) }
  })
  out.result({ holders: dated, bad }, () => (holders.length === 0 ? 'no receipt is valid' : tableOf(holders)))
  for (const { line, reason } of bad.slice(0, BAD_NAMED_MAX))
    out.warn(`line ${line} proves nothing: ${safe(reason)}`)
  if (bad.length > BAD_NAMED_MAX) out.warn(`and ${plural(bad.length - BAD_NAMED_MAX, 'line')} more`)
  if (holders.length > 0) out.note('Held then, by their own clocks and signatures.')
  return bad.length > 0 ? EXIT.integrity : EXIT.ok
}

function tableOf(holders: readonly Holder[]): string {
  const columns = ['HOLDER', '>BLOCKS', 'FIRST', 'LAST', 'NETWORK', 'PEER']
  return table(
    columns,
    holders.map(({ peer, name, network, blocks, firstMs, lastMs }) => {
      return [name, count(blocks), dateOf(firstMs), dateOf(lastMs), network.slice(0, 8), peer]
    })
  )
}

function dateOf(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '')
}
