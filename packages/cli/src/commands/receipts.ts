/** `cairn receipts check`: offline verification of the holders' signed receipts. */
import { keyOf, parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { type Holder, readReceipts } from '../local/receipts.ts'
import { EXIT } from '../output/failure.ts'
import { count, plural, safe, table } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** The most invalid lines reported individually. */
const BAD_NAMED_MAX = 5

export function addReceipts(root: Command, program: Program): void {
  const receipts = root
    .command('receipts')
    .summary('verify signed storage receipts: check')
    .helpCommand(false)
  receipts
    .command('check')
    .argument('<FILE>', 'a file written by cairn put --receipts')
    .argument('[CID]', 'check only the receipts for this block')
    .summary('show who signed for which blocks, and when (offline)')
    .description(
      'Verify the signatures and show how many blocks each node signed for, and when. A receipt proves ' +
        'only that the block was stored at that time. For the current state, use cairn status CID.'
    )
    .action(act(program, check))
}

async function check({ out }: Session, file: string, cid: string | undefined): Promise<number> {
  const key = cid === undefined ? undefined : keyOf(parseCid(cid))
  const { holders, bad } = await readReceipts(file, key)
  if (holders.length === 0 && bad.length === 0) {
    throw new CairnError(
      'NOT_FOUND',
      cid === undefined ? 'the file contains no receipt' : `the file contains no receipt for ${cid}`,
      {
        hint: "receipts cover the blocks that a put sent; a directory's CID matches only its own block"
      }
    )
  }
  const dated = holders.map(({ firstMs, lastMs, ...rest }) => {
    return { ...rest, first: dateOf(firstMs), last: dateOf(lastMs) }
  })
  out.result({ holders: dated, bad }, () => (holders.length === 0 ? 'no receipt is valid' : tableOf(holders)))
  for (const { line, reason } of bad.slice(0, BAD_NAMED_MAX))
    out.warn(`line ${line} is invalid: ${safe(reason)}`)
  if (bad.length > BAD_NAMED_MAX) out.warn(`and ${plural(bad.length - BAD_NAMED_MAX, 'line')} more`)
  if (holders.length > 0) out.info("Times are from each holder's own clock.")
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
