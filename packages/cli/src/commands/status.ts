/** `cairn status`: health verdict, reason and figures for the network or for one CID. */

import { createContent, type LostFiles, lostPaths } from '@cairn/backup'
import type { DiskStatus, Forecast, NodeStatus, Safety, Usage } from '@cairn/client'
import { problemLines, type Summary, withoutCiphertext } from '@cairn/client/internal'
import { quotaText, seatText } from '@cairn/core'
import type { Command } from 'commander'
import { forecastText } from '../output/event-log.ts'
import { EXIT } from '../output/failure.ts'
import { count, duration, plural, safe, size, table } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { peopleLines } from '../output/people.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { settledStatus } from '../session/settled-status.ts'
import { type BackupProblem, backupProblems, listBackups } from './backup-problems.ts'
import { scrubText } from './scrub.ts'
import { reportReadiness } from './status-ready.ts'
import { summariesOf, summaryText } from './status-summary.ts'

/** The exit codes, by verdict. */
export const EXITS = {
  healthy: EXIT.ok,
  'under-replicated': EXIT.underReplicated,
  'at-risk': EXIT.underReplicated,
  lost: EXIT.integrity
} as const

/** Per damaged name or pin. */
const LOST_FILES_SHOWN = 10

const COLOURS = { healthy: 'green', 'under-replicated': 'yellow', 'at-risk': 'red', lost: 'red' } as const

export function addStatus(root: Command, program: Program): void {
  root
    .command('status')
    .argument('[CID]')
    .summary('show the health of the network, or of one CID')
    .description(
      'Exits with 6 if copies or a quorum are missing or a name has forked, and with 7 if data is lost. ' +
        'Otherwise it exits with 1 if a backup has failed, is overdue or is incomplete.'
    )
    .option('--strict', 'the same as without it')
    .option('--ready', 'only check that the local node can serve requests, as a health check')
    .action(act(program, status))
}

async function status(session: Session, text: string | undefined, command: Command): Promise<number> {
  if (command.opts().ready === true) return reportReadiness(session, command)
  const { out, signal } = session
  const client = await session.client()
  if (text === undefined) {
    // A backup that is saved after the listing is not covered by the status.
    const stored = await listBackups(session)
    const backups = await backupProblems(session, stored)
    const seen = await settledStatus(() => client.status(), signal)
    const summaries = await summariesOf(session, seen, stored)
    const lostFiles = await createContent(session).lostFiles(seen.lostRoots ?? [])
    const [summary] = summaries
    const report = { ...seen, summary, backupProblems: backups, ...(lostFiles.length > 0 && { lostFiles }) }
    out.report(report, () => networkText(out, seen, { lostFiles, backups, summaries }))
    return EXITS[seen.verdict] || (backups.length > 0 ? EXIT.failure : EXIT.ok)
  }
  const { dag, lost } = await createContent(session).status(text)
  if (lost === undefined) out.report(dag, () => dagText(out, dag))
  else out.report({ ...dag, lostFiles: [lost] }, () => [dagText(out, dag), ...lostFileLines(lost)].join('\n'))
  return EXITS[dag.verdict]
}

function lostFileLines(files: LostFiles): string[] {
  const { title, incomplete } = files
  const lines = lostPaths(files)
  if (incomplete !== undefined) lines.push(`the list for ${title} is incomplete: ${incomplete}`)
  return lines.map((line) => `  lost     ${safe(line)}`)
}

/** The first lost files of a tree, for the status of the network. */
function lostFileSummary(files: LostFiles): string[] {
  const lines = lostFileLines(files)
  if (lines.length <= LOST_FILES_SHOWN && files.incomplete === undefined) return lines
  return [...lines.slice(0, LOST_FILES_SHOWN), `           for more, run: cairn status ${files.root}`]
}

/** `UNDER-REPLICATED  2 of 3 copies (1,204 blocks; 18 have 1)  repairing, ETA 40 s`, and why. */
function safetyText(
  out: Pick<Output, 'style'>,
  safety: Safety,
  { backups = [], summaries = [] }: Partial<Findings> = {}
): string {
  const { verdict, reason, blocks, bytes, wanted, repairing, etaSeconds } = safety
  // The size of a lost block is only known from its parent.
  const amount = bytes === 0 && verdict === 'lost' ? '' : ` (${size(bytes)})`
  const parts = [
    out.style(colourOf(verdict, summaries[0]), verdict.toUpperCase()),
    // Scripts read the first word, which is about the stored data alone.
    ...(backups.length === 0 ? [] : [out.style('red', 'BACKUPS NEED ATTENTION')]),
    `${plural(blocks, 'block')}${amount}, ${plural(wanted, 'copy', 'copies')} of each wanted`
  ]
  const below = belowText(safety)
  if (below !== '') parts.push(below)
  if (repairing.blocks > 0) {
    const what = `${plural(repairing.blocks, 'block')} (${size(repairing.bytes)})`
    // Without an ETA no node can take the copies yet. The reason says why.
    parts.push(
      etaSeconds === undefined
        ? `${what} to repair`
        : `repairing ${what}, ETA ${duration(1_000 * etaSeconds)}`
    )
  }
  const problems = backups.map(({ message }) => `  ! ${message}`)
  return [
    parts.join('  '),
    ...summaries.map((summary) => `  ${summaryText(out, summary)}`),
    ...problems,
    `  ${summaries.length > 0 ? 'details  ' : ''}${safe(withoutCiphertext(reason))}`,
    ...nameProblemLines(safety),
    ...absenceLines(safety)
  ].join('\n')
}

/** Red means that the user must act. */
function colourOf(verdict: Safety['verdict'], summary: Summary | undefined) {
  return verdict === 'at-risk' && summary !== undefined && summary.tone !== 'bad'
    ? 'yellow'
    : COLOURS[verdict]
}

/** What cannot be read now, and who was last seen when. */
function absenceLines({ absent = [], unavailable }: Safety): string[] {
  const lines = absent.map(({ name, state, lastSeenAgoMs, goneInMs }) => {
    const seen = lastSeenAgoMs === undefined ? 'not seen lately' : `last seen ${duration(lastSeenAgoMs)} ago`
    return state === 'asleep'
      ? `  asleep   ${safe(name)}, ${seen}; its copies count for another ${duration(goneInMs)}`
      : `  gone     ${safe(name)}, ${seen}; its copies no longer count`
  })
  if (unavailable === undefined || unavailable.blocks === 0) return lines
  const { blocks, bytes } = unavailable
  return [
    ...lines,
    `  reads    ${plural(blocks, 'block')} (${size(bytes)}) cannot be read until a sleeping node wakes`
  ]
}

/** One indented line for each name or bucket without a quorum, with a fork or with lost data. */
function nameProblemLines({ nameProblems, absent }: Safety): string[] {
  return problemLines(nameProblems, absent).map(({ text, command }) => `  ! ${safe(text + command)}`)
}

/** `18 have 1 (18.9 MB), 1,186 have 2 (1.2 GB)`: those below N, fewest copies first. */
export function belowText({ byCopies, bytesByCopies, wanted }: Safety): string {
  const below = byCopies.slice(0, wanted).flatMap((n, copies) => {
    const bytes = bytesByCopies[copies] ?? 0
    return n > 0
      ? [`${count(n)} ${n === 1 ? 'has' : 'have'} ${copies}${bytes > 0 ? ` (${size(bytes)})` : ''}`]
      : []
  })
  return below.join(', ')
}

interface Findings {
  lostFiles: readonly LostFiles[]
  backups: readonly BackupProblem[]
  summaries: readonly Summary[]
}

function networkText(out: Output, seen: NodeStatus, findings: Findings): string {
  const { usage } = seen
  const used =
    usage.capacity === 0 && !usage.readOnly
      ? 'offers no space'
      : `${size(usage.diskBytes)} of ${size(usage.capacity)}${stateText(usage)}`
  return [
    safetyText(out, seen, findings),
    ...findings.lostFiles.flatMap(lostFileSummary),
    `  nodes    ${seen.alive} alive${seen.members > seen.alive ? ` of ${seen.members}` : ''}`,
    `  here     ${safe(seen.name)}, ${plural(usage.blocks, 'block')}, ${used}`,
    ...connectionLines(seen),
    ...clockLines(seen),
    ...diskLines(seen.disks),
    `  scrub    ${scrubText(seen.scrub, Date.now())}`,
    `  walk     ${walkText(seen, Date.now())}`,
    ...(seen.collectionPause === undefined ? [] : [`  gc       paused: ${safe(seen.collectionPause)}`]),
    ...(seen.seat === undefined ? [] : [`  seat     ${seatText(seen.seat, duration)}`]),
    ...(seen.quota === undefined ? [] : [`  quota    ${quotaText(seen.quota)}`]),
    ...peopleLines(seen.people).map((line) => `  person   ${line}`),
    ...(seen.leaseMs === undefined ? [] : [`  lease    ${leaseText(seen.leaseMs)}`]),
    ...(seen.forecast === undefined ? [] : [`  forecast ${lastForecastText(seen.forecast, Date.now())}`])
  ].join('\n')
}

function walkText({ walkedMs }: NodeStatus, nowMs: number): string {
  if (walkedMs === undefined) return 'the first background check of all names has not ended yet'
  return `the last background check of all names ended ${duration(Math.max(0, nowMs - walkedMs))} ago`
}

function clockLines({ clockProblem }: NodeStatus): string[] {
  if (clockProblem === undefined) return []
  return [
    `  ! ${safe(clockProblem.message)}`,
    '    Backups wait, and invites, tokens, keys and links that expire are refused.',
    `    To end that, ${safe(clockProblem.hint)}`
  ]
}

/** Nothing is shown while the node is alone or not yet checked. */
function connectionLines({ connection }: NodeStatus): string[] {
  if (connection.type === 'unknown') return []
  const { message, warning } = connection
  return [`  link     ${safe(message)}`, ...(warning === undefined ? [] : [`  ! ${safe(warning)}`])]
}

/** The disks by state if there are several, and one line for each problem. */
function diskLines(disks: readonly DiskStatus[]): string[] {
  const states = disks.map(({ state }) => state).filter((state) => state !== 'drained')
  const counts = [...new Set(states)].map(
    (state) => `${states.filter((one) => one === state).length} ${state}`
  )
  return [
    ...(states.length > 1 ? [`  disks    ${counts.join(', ')}`] : []),
    ...disks.flatMap(({ problem }) => (problem === undefined ? [] : [`  ! ${safe(problem)}`]))
  ]
}

function leaseText(ms: number): string {
  return `your data expires after this node has been offline for ${duration(ms)}`
}

function stateText({ full, readOnly, capacity }: Usage): string {
  if (readOnly && capacity === 0) return ' (no usable disk)'
  if (readOnly) return ' (read-only: the disk rejects writes)'
  return full ? ' (full)' : ''
}

/** Predicted and actual duration of the last repair. */
function lastForecastText(forecast: Forecast, nowMs: number): string {
  const { blocks, bytes, atMs } = forecast
  const what = `${plural(blocks, 'block')} (${size(bytes)})`
  return `the last ${forecastText(forecast)} for ${what}, ${duration(Math.max(0, nowMs - atMs))} ago`
}

type DagStatus = Safety & {
  holders: readonly { name: string; state: string; blocks: number }[]
}

/** If no node has any block of a DAG, it may have been lost or never stored. */
export function dagText(out: Pick<Output, 'style'>, dag: DagStatus): string {
  if (dag.holders.length === 0 && dag.byCopies[0] === dag.blocks) {
    return `${out.style('red', 'NOT HERE')}  ${safe(dag.reason)}`
  }
  const isAsleep = (name: string) => dag.absent?.some((one) => one.name === name && one.state === 'asleep')
  const rows = dag.holders.map(({ name, state, blocks }) => [
    safe(name),
    dag.blocks === 0 ? '-' : `${Math.floor((100 * blocks) / dag.blocks)} %`,
    count(blocks),
    state === 'dead' && isAsleep(name) ? 'asleep' : state
  ])
  const columns = ['HOLDER', '>SHARE', '>BLOCKS', 'STATE']
  return `${safetyText(out, dag)}\n${table(columns, rows)}`
}
