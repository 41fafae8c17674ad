/** `cairn scrub`: scrub status of a node, or an immediate full scrub of a node or the network. */
import type { DamageStatus, NetworkScrub, ScrubProgress, ScrubResult, ScrubStatus } from '@cairn/client'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { count, duration, plural, safe, size, table } from '../output/format.ts'
import { bar } from '../output/progress.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addScrub(root: Command, program: Program): void {
  root
    .command('scrub')
    .summary('check stored blocks for corruption')
    .description(
      'Each node verifies its whole disk every seven days, quarantines damaged copies and replaces them ' +
        'from other nodes. This command shows the progress. With --now it scrubs at once, and exits with 7 ' +
        'if a damaged copy could not be replaced.'
    )
    .option('--now', 'scrub this node now, at full speed')
    .option('--network', 'scrub every node now; exit with 6 if one does not finish')
    .action(act(program, scrub))
}

async function scrub(session: Session, command: Command): Promise<number> {
  const { out, signal } = session
  const client = await session.client()
  const { now, network } = command.opts<{ now?: boolean; network?: boolean }>()
  const onProgress = (progress: ScrubProgress): void => out.live.show(() => line(progress))
  if (network === true) {
    const result = await client.admin.scrubNetwork({ signal, onProgress })
    out.report(result, () => networkText(result))
    if (!isHealed(result)) return EXIT.integrity
    return result.members.every(({ state }) => state === 'done') ? EXIT.ok : EXIT.underReplicated
  }
  if (now !== true) {
    const { name, scrub, damage } = await client.status()
    out.report({ name, ...scrub, damage }, () =>
      [scrubText(scrub, Date.now()), ...damageText(damage, Date.now())].join('\n')
    )
    return EXIT.ok
  }
  const result = await client.admin.scrub({ signal, onProgress })
  out.report(result, () => resultText(result))
  return isHealed(result) ? EXIT.ok : EXIT.integrity
}

function line({ bytes, total, damaged, refetched }: ScrubProgress): string {
  const read = `reading ${bar(bytes, total)} ${size(bytes)}/${size(total)}`
  return damaged === 0
    ? read
    : `${read} · ${plural(damaged, 'damaged copy', 'damaged copies')}, ${refetched} replaced`
}

/** A damaged surplus replica needs no replacement: N other nodes hold the block. */
function isHealed({ damaged, refetched, besides }: ScrubResult): boolean {
  return refetched + besides >= damaged
}

export function resultText({ blocks, bytes, damaged, refetched, besides }: ScrubResult): string {
  const read = `${plural(blocks, 'block')} (${size(bytes)}) read`
  if (damaged === 0) return `${read}, no damage found`
  const found = `${plural(damaged, 'damaged copy', 'damaged copies')} quarantined`
  const missing = damaged - refetched - besides
  if (missing === 0 && besides === 0) return `${read}, ${found} and replaced from other nodes`
  const surplus = besides === 0 ? '' : `, ${count(besides)} not needed: other nodes hold enough`
  const pendingText = missing === 0 ? '' : `; ${count(missing)} not yet replaced: see cairn status`
  return `${read}, ${found}, ${count(refetched)} replaced${surplus}${pendingText}`
}

/** A table of each node's results, then the total. */
function networkText({ members, ...sum }: NetworkScrub): string {
  const columns = ['NODE', 'STATE', '>BLOCKS', '>READ', '>DAMAGED', '>REPLACED']
  const rows = members.map(({ name, state, blocks, bytes, damaged, refetched }) => {
    return [safe(name), state, count(blocks), size(bytes), count(damaged), count(refetched)]
  })
  return `${table(columns, rows)}\n${resultText(sum)}`
}

/** The all-time damage count of this disk, and the outcome of the latest cases. */
export function damageText({ found, healed, latest }: DamageStatus, nowMs: number): string[] {
  if (found === 0) return ['no damaged copy found so far']
  const ago = (ms: number): string => `${duration(Math.max(0, nowMs - ms))} ago`
  const lines = latest.map(({ cid, foundMs, healedMs, besides }) => {
    const repairedText = besides === true ? 'not needed here, other nodes hold enough' : 'replaced'
    const end =
      healedMs === undefined ? 'not yet replaced' : `${repairedText} after ${duration(healedMs - foundMs)}`
    return `  ${cid}  damaged, found ${ago(foundMs)}, ${end}`
  })
  return [
    `${plural(found, 'damaged copy', 'damaged copies')} found in total, ${count(healed)} repaired`,
    ...lines
  ]
}

/** Scrub progress in one line. */
export function scrubText({ oldestMs, verified, total, lost }: ScrubStatus, nowMs: number): string {
  if (total === 0) return 'nothing to scrub yet'
  const share = `${Math.floor((100 * verified) / total)} % verified in the last 7 days`
  const oldest = oldestMs === 0 ? '' : `, oldest check ${duration(Math.max(0, nowMs - oldestMs))} ago`
  const found = lost === 0 ? '' : `; ${plural(lost, 'damaged copy', 'damaged copies')} found since the start`
  return `${share}${oldest}${found}`
}
