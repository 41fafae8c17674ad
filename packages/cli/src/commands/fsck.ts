/** `cairn fsck`: compares the blocks that names and pins reach with the claims on all nodes. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { Client, FsckName, FsckProgress, FsckReport } from '@cairn/client'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { count, plural, safe, table } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'

const PHASES: Record<FsckProgress['phase'], string> = {
  walk: 'walking names',
  scan: 'reading claims',
  compare: 'comparing'
}
const EXITS: Record<FsckReport['verdict'], number> = {
  consistent: EXIT.ok,
  inconsistent: EXIT.integrity,
  incomplete: EXIT.underReplicated
}

const PENDING_CAUSES =
  'a write, a collection or the conversion after an upgrade is in progress, or an upload was interrupted ' +
  'in the last day. No action is needed.'

export function addFsck(root: Command, program: Program): void {
  root
    .command('fsck')
    .summary('find missing blocks, and wrong or leaked claims')
    .description(
      'Walks every name and pin of a private network, or your own among friends, and compares their ' +
        'blocks with the claims on all nodes. ' +
        'Writes may continue meanwhile. Exits with 7 if a problem remains, and with 6 if the check ' +
        'was incomplete, as when a node is offline. Its totals include internal names, unlike cairn usage.'
    )
    .option('--repair', 'claim unclaimed blocks, and end leaked claims')
    .action(act(program, fsck))
}

async function fsck(session: Session, command: Command): Promise<number> {
  const { out, signal } = session
  const repair = command.opts<{ repair?: boolean }>().repair === true
  const onProgress = ({ phase, blocks }: FsckProgress): void =>
    out.live.show(() => `${PHASES[phase]}: ${plural(blocks, 'block')}`)
  const client = await session.client()
  const report = await client.admin.fsck({ repair, signal, onProgress })
  const readable = out.json ? report : await withPlainNames(report, client, signal)
  out.report(report, () => fsckText(readable, repair))
  return EXITS[report.verdict]
}

/** The node reports encrypted names and labels as it stores them. */
async function withPlainNames(report: FsckReport, client: Client, signal: AbortSignal): Promise<FsckReport> {
  const { problems, obstacles } = report
  const texts = [...problems.map(({ name = '' }) => name), ...obstacles]
  if (!texts.some((text) => text.includes(HIDDEN_PREFIX))) return report
  const words = new Set(texts.flatMap((text) => text.split(/\s+/)))
  const plainNames = new Map<string, string | undefined>()
  for (const list of [client.refs.list({ signal }), client.pins.list({ signal })])
    for await (const { hiddenAs = '', name } of list) if (words.has(hiddenAs)) plainNames.set(hiddenAs, name)
  const plain = (text: string): string => text.replace(/\S+/g, (word) => plainNames.get(word) ?? word)
  return {
    ...report,
    problems: problems.map((row) => (row.name === undefined ? row : { ...row, name: plain(row.name) })),
    obstacles: obstacles.map(plain)
  }
}

function fsckText(report: FsckReport, repair: boolean): string {
  const { verdict, names, blocks, missing, unclaimed, leaked, repaired, pending, unverified } = report
  const columns = ['NAME', '>MISSING', '>UNCLAIMED', '>LEAKED']
  const unrepaired = unclaimed + leaked - repaired
  const found = `${count(missing)} missing, ${count(unclaimed)} unclaimed, ${count(leaked)} leaked`
  const clean = verdict === 'consistent' ? 'no problems found' : 'INCOMPLETE, no confirmed problems'
  const result = report.problems.length === 0 ? clean : found
  const remedy = repair ? 'try again when all nodes are online' : 'run cairn fsck --repair'
  return [
    report.problems.length > 0 && table(columns, report.problems.map(rowOf)),
    `${plural(names, 'name')} and ${plural(blocks, 'block')} checked: ${result}`,
    repaired > 0 && `${plural(repaired, 'claim')} repaired`,
    unrepaired > 0 && `${plural(unrepaired, 'claim')} not repaired: ${remedy}`,
    missing > 0 && 'No node has the missing blocks. Store the data again, or run cairn recover --yes.',
    pending > 0 && `${plural(pending, 'claim')} skipped: ${PENDING_CAUSES}`,
    ...report.obstacles.map((obstacle) => `incomplete: ${safe(obstacle)}`),
    unverified > 0 && `${plural(unverified, 'difference')} could not be checked or repaired`,
    verdict === 'incomplete' &&
      'Run it again when all nodes are online and healthy. If one is lost for good: cairn forget NODE'
  ]
    .filter((line) => line !== false)
    .join('\n')
}

function rowOf({ name, missing, unclaimed, leaked }: FsckName): string[] {
  return [name === undefined ? '(no name)' : safe(name), ...[missing, unclaimed, leaked].map((n) => count(n))]
}
