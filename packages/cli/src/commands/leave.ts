/** `cairn leave`: the node of this home leaves for good, handing over what it holds first. */
import type { LeaveProgress, Safety } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { belowText, EXITS } from './status.ts'

export function addLeave(root: Command, program: Program): void {
  root
    .command('leave')
    .option('--dry-run', 'only tell what would have too few copies without it')
    .option('--force', 'leave at once, with nothing handed over, and tell what has too few copies then')
    .summary('leave the network for good, handing over what is held')
    .description(
      'The node hands over what it holds, says that it leaves, and stops. To come back later, use stop ' +
        'instead. Where the other members can hold fewer copies than are wanted, it stays and says what ' +
        'would be short: the command exits with 6, or with 7 where no copy would be left. Forced, it ' +
        'leaves all the same, and exits with the same codes; a dry run, too.'
    )
    .action(act(program, leave))
}

async function leave(session: Session, command: Command): Promise<number> {
  const { out, signal } = session
  const client = await session.client()
  const { name, id } = await client.node()
  const without = await client.safetyWithout([`node:${id}`], { signal })
  if (command.opts<{ dryRun?: boolean }>().dryRun === true) {
    out.result({ name, ...without }, () => forcedText(name, without))
    return EXITS[without.verdict]
  }
  if (command.opts<{ force?: boolean }>().force === true) {
    out.warn(forcedText(name, without))
    await client.leave({ signal, force: true })
    out.result({ left: name, forced: true, ...without }, () => goneText(name, without))
    return EXITS[without.verdict]
  }
  const { progress, eta } = drain()
  await client
    .leave({
      signal,
      onProgress: (left) => {
        progress(left, performance.now())
        out.live.show(() => `handing over: ${plural(left.blocks, 'block')} left, ${size(left.bytes)}${eta()}`)
      }
    })
    .catch((error: unknown) => {
      // What --force would do; where no copy would be left the error says it.
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) out.warn(forcedText(name, without))
      throw error
    })
  out.result({ left: name }, () => `${name} has left`)
  return EXIT.ok
}

/** What became of the blocks of a member that left by force. */
function goneText(name: string, without: Safety): string {
  const below = belowText(without)
  const wanted = plural(without.wanted, 'copy', 'copies')
  return below === ''
    ? `${name} has left`
    : `${name} has left, and of ${plural(without.blocks, 'block')}: ${below} of the ${wanted} wanted`
}

/** What stopping it for good, with nothing handed over, would do. */
export function forcedText(name: string, without: Safety): string {
  const { verdict, wanted, blocks, reason } = without
  if (verdict === 'healthy') return `without ${name} every block would have ${wanted} copies still`
  const below = belowText(without)
  const counts = below === '' ? '' : `\n  of ${plural(blocks, 'block')}: ${below}`
  return `with nothing handed over, ${safe(reason)}${counts}`
}

/** How long the rest takes, by the rate since the first look. */
export function drain() {
  let first: { bytes: number; atMs: number } | undefined
  let last = { bytes: 0, atMs: 0 }
  return {
    progress({ bytes }: LeaveProgress, atMs: number): void {
      last = { bytes, atMs }
      if (first === undefined || bytes > first.bytes) first = last
    },
    eta(): string {
      const gone = (first?.bytes ?? 0) - last.bytes
      if (gone <= 0 || last.bytes === 0) return ''
      return `, ETA ${duration(((last.atMs - (first?.atMs ?? 0)) * last.bytes) / gone)}`
    }
  }
}
