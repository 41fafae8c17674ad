/** `cairn lent`: disk space and upload bandwidth that other nodes use, and their limits. */
import type { Command } from 'commander'
import { size } from '../output/format.ts'
import { parseRate } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addLent(root: Command, program: Program): void {
  root
    .command('lent')
    .summary('show disk and upload usage and their limits')
    .description(
      "Show this node's disk usage and what others fetched from it in this hour and the last 24 hours. " +
        'Set limits with: cairn start --capacity 200GB --lend 5GB/hour --lend 50GB/day'
    )
    .option(
      '--upload-rate <RATE>',
      'limit the upload rate to other nodes from now on: 5Mbit/s, 600kB/s or none (also 0)',
      parseRate
    )
    .action(act(program, showEgress))
}

async function showEgress({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const { uploadRate } = command.opts<{ uploadRate?: number }>()
  const client = await session.firstClient()
  if (uploadRate !== undefined) await client.setUploadRate(uploadRate, { signal })
  const usage = await client.lending({ signal })
  const { diskBytes, capacity, sentInHour, sentInDay, hourBytes, dayBytes, bytesPerSecond } = usage
  const of = (limit: number | undefined) => (limit === undefined ? '' : ` of ${size(limit)}`)
  out.report(usage, () =>
    [
      `disk   ${size(diskBytes)} of ${size(capacity)}`,
      `upload ${size(sentInHour)}${of(hourBytes)} this hour, ${size(sentInDay)}${of(dayBytes)} in 24 hours`,
      ...(bytesPerSecond === undefined ? [] : [`rate   at most ${size(bytesPerSecond)}/s`])
    ].join('\n')
  )
}
