/** `cairn leave`: decommissions the local node after handing its data to the other nodes. */
import type { LeaveProgress, Safety } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { belowText, EXITS } from './status.ts'

const STAYS = 'the node stays in the network, unless it had just finished leaving; see cairn status'

export function addLeave(root: Command, program: Program): void {
  root
    .command('leave')
    .option('--dry-run', 'only show what would be left with too few copies')
    .option('--force', 'leave immediately without handing over data, and show what has too few copies')
    .summary('hand over this node’s data and leave the network for good')
    .description(
      'The node hands over its data, leaves the network and stops. To come back later, use stop instead. ' +
        'If the others cannot hold enough copies or keep a quorum, it stays and exits with 11, or with 7 ' +
        'if data would be lost. It also stays if this command is interrupted. With --force it leaves ' +
        'anyway. --force and --dry-run exit with 6 if copies would be missing, and with 7 if data would ' +
        'be lost.'
    )
    .action(act(program, leave, { again: STAYS }))
}

async function leave(session: Session, command: Command): Promise<number> {
  const { out, signal } = session
  const client = await session.client()
  const { name, id } = await client.node()
  const without = await client.admin.safetyWithout([`node:${id}`], { signal })
  if (command.opts<{ dryRun?: boolean }>().dryRun === true) {
    out.result({ name, ...without }, () => forcedText(name, without))
    return EXITS[without.verdict]
  }
  if (command.opts<{ force?: boolean }>().force === true) {
    out.warn(forcedText(name, without))
    await client.admin.leave({ signal, force: true })
    out.result({ left: name, forced: true, ...without }, () => goneText(name, without))
    return EXITS[without.verdict]
  }
  const { progress, eta } = drain()
  await client.admin
    .leave({
      signal,
      onProgress: (left) => {
        progress(left, performance.now())
        out.live.show(() => `handing over: ${plural(left.blocks, 'block')} left, ${size(left.bytes)}${eta()}`)
      }
    })
    .catch((error: unknown) => {
      // Shows the effect of --force. A LAST_COPY error already includes it.
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) out.warn(forcedText(name, without))
      throw error
    })
  out.result({ left: name }, () => `${name} has left`)
  return EXIT.ok
}

/** Replica counts after a forced leave. */
function goneText(name: string, without: Safety): string {
  const below = belowText(without)
  const wanted = plural(without.wanted, 'copy', 'copies')
  return below === ''
    ? `${name} has left`
    : `${name} has left, and of ${plural(without.blocks, 'block')}: ${below} of the ${wanted} wanted`
}

/** The effect of leaving without a handover. */
export function forcedText(name: string, without: Safety): string {
  const { verdict, wanted, blocks, reason } = without
  if (verdict === 'healthy') return `without ${name} every block would still have ${wanted} copies`
  const below = belowText(without)
  const counts = below === '' ? '' : `\n  of ${plural(blocks, 'block')}: ${below}`
  return `if no blocks are handed over, then ${safe(reason)}${counts}`
}

/** Handover ETA, from the average rate so far. */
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
