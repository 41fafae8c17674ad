/** `cairn gc`: report a node's unreferenced blocks, or run garbage collection now. */
import type { GcResult } from '@cairn/client'
import type { Command } from 'commander'
import { count, plural, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

const OTHER_NODES = 'Any other nodes collect theirs automatically, or at once with cairn --home DIR gc --now.'

export function addGc(root: Command, program: Program): void {
  root
    .command('gc')
    .summary('show or collect unreferenced blocks')
    .description(
      'Every node garbage-collects removed data automatically after a few minutes, or among friends ' +
        'within days. This command shows how much garbage one node still holds. With --now the node ' +
        'collects it at once, if the other holders agree, drops its surplus replicas, and compacts the ' +
        'files that contained them.'
    )
    .option('--dry-run', 'only report the amount (default)')
    .option('--now', 'collect now, skipping the grace period')
    .action(act(program, gc))
}

async function gc(session: Session, command: Command): Promise<void> {
  const { out, signal } = session
  const { now } = command.opts<{ now?: boolean; dryRun?: boolean }>()
  const client = await session.client()
  const result = await client.admin.gc({ signal, now: now === true })
  const { collectionPause } = result
  if (collectionPause !== undefined)
    return out.report(result, () => `Nothing is collected at present, because ${safe(collectionPause)}.`)
  const caveats = now ? remainder(result) : ['Recent deletes may not be counted yet.']
  const { withheldBecause } = result
  const withheld =
    withheldBecause === undefined
      ? []
      : [`The last check of the names kept some blocks: ${safe(withheldBecause)}.`]
  out.report(result, () => [text(result, now === true), ...withheld, ...caveats].join('\n'))
}

function remainder({ failedNodes, inProgress, uncompactedBytes }: GcResult): string[] {
  if (failedNodes !== undefined) {
    return [
      `Not finished: deleted data may remain, because ${safe(failedNodes.join(', '))} failed or did not ` +
        'answer. Check cairn status and the logs, then run cairn gc --now again.'
    ]
  }
  if (inProgress) return ['Not finished: the work continues in the background. Run cairn gc --now again.']
  if (uncompactedBytes === undefined) return []
  return [
    `${size(uncompactedBytes)} of deleted data is still on disk, in files that also hold live data. ` +
      'Run cairn gc --now again to rewrite more of them, if the disk has space for that.'
  ]
}

function text(result: GcResult, now: boolean): string {
  const { blocks, bytes, collected, inProgress, failedNodes, withheldBecause } = result
  if (blocks === 0 && (inProgress || failedNodes)) return 'nothing to collect yet'
  if (blocks === 0) return 'nothing to collect: every block on this node is in use'
  const found = `${plural(blocks, 'unreferenced block')} (${size(bytes)}) on this node`
  if (!now) return `${found}: will be collected automatically, or at once by cairn gc --now`
  const left = blocks - collected
  if (left === 0) return `${found}: collected. ${OTHER_NODES}`
  if (withheldBecause !== undefined)
    return `${found}: ${count(collected)} collected; ${count(left)} must wait`
  const rest =
    `${count(left)} must wait for an unfinished upload or download, for offline holders, ` +
    'or for a node that checks its claims'
  return `${found}: ${count(collected)} collected; ${rest}`
}
