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
      "Show this node's disk usage and what others fetched from it in this hour, 24 hours and 31 days. " +
        'Set limits with: cairn start --capacity 200GB --lend 50GB/day --lend 1TB/month'
    )
    .option(
      '--upload-rate <RATE>',
      'limit the upload rate to nodes outside the LAN from now on: 5Mbit/s, 600kB/s or none (also 0)',
      parseRate
    )
    .action(act(program, showEgress))
}

async function showEgress({ out, signal, ...session }: Session, command: Command): Promise<void> {
  const { uploadRate } = command.opts<{ uploadRate?: number }>()
  const client = await session.firstClient()
  if (uploadRate !== undefined) await client.admin.setUploadRate(uploadRate, { signal })
  if (uploadRate !== undefined && (session.settings.uploadRate ?? uploadRate) !== uploadRate)
    out.warn('upload-rate in cairn.toml replaces this limit at the next start')
  const usage = await client.admin.lending({ signal })
  const { diskBytes, capacity, bytesPerSecond } = usage
  const sent = (bytes: number, limit: number | undefined, period: string) =>
    `${size(bytes)}${limit === undefined ? '' : ` of ${size(limit)}`} ${period}`
  const periods = [
    sent(usage.sentInHour, usage.hourBytes, 'this hour'),
    sent(usage.sentInDay, usage.dayBytes, 'in 24 hours'),
    sent(usage.sentInMonth, usage.monthBytes, 'in 31 days')
  ]
  out.report(usage, () =>
    [
      `disk   ${size(diskBytes)} of ${size(capacity)}`,
      `upload ${periods.join(', ')}`,
      ...(bytesPerSecond === undefined ? [] : [`rate   at most ${size(bytesPerSecond)}/s`])
    ].join('\n')
  )
}
