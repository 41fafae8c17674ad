/** `cairn lent`: what this node's disk and line give to other members, and how much they may. */
import type { Command } from 'commander'
import { size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addLent(root: Command, program: Program): void {
  root
    .command('lent')
    .summary('what the disk and the line give to others')
    .description(
      'What is on the disk of this node, and what went from it to other members in this hour and in the ' +
        'last 24. Limits: cairn start --capacity 200GB --lend 5GB/hour --lend 50GB/day'
    )
    .action(act(program, lent))
}

async function lent({ out, signal, ...session }: Session): Promise<void> {
  const told = await (await session.firstClient()).lending({ signal })
  const { diskBytes, capacity, sentInHour, sentInDay, hourBytes, dayBytes } = told
  const of = (most: number | undefined) => (most === undefined ? '' : ` of ${size(most)}`)
  out.result(told, () =>
    [
      `disk   ${size(diskBytes)} of ${size(capacity)}`,
      `line   ${size(sentInHour)}${of(hourBytes)} in this hour, ${size(sentInDay)}${of(dayBytes)} in a day`
    ].join('\n')
  )
}
