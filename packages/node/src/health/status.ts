/**
 * Health status of the network, from a survey of all online nodes or, while some sleep, from the inventories.
 * The verdict is never `healthy` while a node is silent, a name needs attention, or a block may have lost its
 * last copy (`loss-check.ts`).
 */
import type { DiskStatus } from '@cairn/blocks'
import { catchingUp, isPeerOnline, type PeerId, type Tally } from '@cairn/core'
import type { Forecast, NameProblem, Safety } from '../api/node.ts'
import { listedNodes, offlineNodes } from '../shell/node-list.ts'
import { namesOf } from '../shell/peer-names.ts'
import { survey } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { absentNodes, goneNodes } from './absent-nodes.ts'
import { relayBlockage } from './connectivity.ts'
import { nodesDeferringRepair } from './deferred-repair.ts'
import { duplicateNames } from './duplicate-names.ts'
import { disksWithOnlyCopies, offlineDisks } from './local-faults.ts'
import type { LossCheck } from './loss-check.ts'
import { type NameStatusDeps, nameProblems, summaryOf } from './name-status.ts'
import { createForecasts, repairEtaMs } from './repair-forecasts.ts'
import { createSettledSurvey, type Surveyed } from './settled-survey.ts'
import { limitsText, type ReasonInput, reasonOf, type StatusTextDeps, whatIfReason } from './status-text.ts'
import { countSurplusReplicas } from './surplus-replicas.ts'
import { verdictOf } from './verdict.ts'

export type StatusDeps = NameStatusDeps &
  StatusTextDeps &
  Pick<Shell, 'refs' | 'events' | 'expediteSummaries' | 'store' | 'transport' | 'sleep'>

export interface SafetyReporter {
  /** Treats the nodes in `without` as lost. With `recordsForecast`, a repair is timed against its ETA. */
  assess(without?: readonly PeerId[], recordsForecast?: boolean): Promise<Safety>
  /** The forecast of the last completed repair. */
  forecast(): Forecast | undefined
}

type Counted = Pick<Surveyed, 'tally' | 'silent' | 'lagging'> & Pick<Safety, 'unavailable'>

/** Inventories say nothing of the progress of repair. */
const NO_REPAIR = { unconfirmed: { blocks: 0, bytes: 0 }, wanted: 0, rate: 0, waitMs: 0 }

export function createSafetyReporter(
  shell: StatusDeps,
  checkLosses: LossCheck,
  disks: () => DiskStatus[]
): SafetyReporter {
  const storedBlocks = (): number => shell.store.usage().blocks
  const isSafe = async (): Promise<boolean> => {
    const { tally, silent } = await survey(shell)
    return tally.short.length === 0 && silent.length === 0
  }
  const forecasts = createForecasts(shell, isSafe, storedBlocks)
  const settledSurvey = createSettledSurvey(() => survey(shell), storedBlocks)
  const countCopies = async (without: readonly PeerId[] | undefined): Promise<Counted> => {
    const durable = await shell.sleep.countCopies(without)
    if (durable !== undefined) {
      const { unavailable, ...count } = durable
      return { tally: { ...NO_REPAIR, ...count }, silent: [], unavailable }
    }
    const current = await settledSurvey()
    if (without === undefined) return current
    const assumed = await survey(shell, without)
    return { ...assumed, tally: await countSurplusReplicas(shell, assumed.tally, without) }
  }
  const withUncounted = (surveyed: Safety): Promise<Safety> => {
    const local = { members: listedNodes(shell).length, disks: disks() }
    const counted = withOfflineCopies(shell, surveyed)
    return checkLosses(counted, {
      isCountHealthy:
        counted.verdict === 'healthy' && disksWithOnlyCopies(counted.wanted, local).length === 0,
      isAnyOffline: offlineNodes(shell).length + offlineDisks(local.disks).length > 0
    })
  }
  return {
    async assess(without, recordsForecast = true) {
      const [counted, names, duplicates] = await Promise.all([
        countCopies(without),
        nameProblems(shell, without),
        duplicateNames(shell)
      ])
      const { tally } = counted
      const silent = [...new Set([...counted.silent, ...names.silent])]
      const isRepairDue = without === undefined && tally.short.length > 0
      const deferring = isRepairDue ? await nodesDeferringRepair(shell, silent) : []
      const answer = { ...counted, silent, deferring }
      const surveyed = safetyFromSurvey(shell, answer, without)
      const blocks = without === undefined ? await withUncounted(surveyed) : surveyed
      const report = withNames(withCatchUp(shell, blocks), [
        ...names.problems,
        ...duplicates,
        ...(blocks.nameProblems ?? [])
      ])
      const blockage = report.repairing.blocks > 0 ? await relayBlockage(shell) : undefined
      if (blockage !== undefined) return { ...report, reason: `${report.reason}; ${blockage}` }
      const etaMs = without === undefined && deferring.length === 0 ? repairEtaMs(shell, tally) : undefined
      if (etaMs === undefined) return report
      if (etaMs > 0 && recordsForecast) forecasts.record(etaMs, report.repairing)
      return { ...report, etaSeconds: Math.ceil(etaMs / 1_000) }
    },
    forecast: forecasts.last
  }
}

/** With one copy of each block, those of an offline node are in no tally. */
function withOfflineCopies(shell: StatusDeps, safety: Safety): Safety {
  const uncounted = safety.unavailable === undefined ? offlineNodes(shell) : goneNodes(shell)
  const offline = safety.wanted === 1 && !shell.network.open ? uncounted : []
  if (offline.length === 0) return safety
  const reason =
    `offline: ${namesOf(shell, offline)}. The blocks stored there have no other copy: ` +
    'start the node, or if it is lost for good, run cairn forget NAME'
  return { ...safety, verdict: 'at-risk', reason }
}

/** A voter that is catching up counts in no quorum, so one more loss may block names. */
function withCatchUp(shell: StatusDeps, safety: Safety): Safety {
  const { refs, holders } = shell.core
  const lagging = catchingUp(refs).filter((id) => isPeerOnline(holders, id))
  if (lagging.length === 0) return safety
  const verdict = safety.verdict === 'healthy' ? 'under-replicated' : safety.verdict
  const names = namesOf(shell, lagging)
  const text = `catching up on names after a restore or damage, and not yet voting: ${names}`
  return { ...safety, verdict, reason: `${safety.reason}; ${text}` }
}

/** Unavailable names count as `at-risk`, because programs that read the verdict know only its four values. */
function withNames(blocks: Safety, problems: NameProblem[]): Safety {
  if (problems.length === 0) return { ...blocks, nameProblems: [] }
  const hasLosses = problems.some(({ problem }) => problem === 'lost')
  const verdict = hasLosses || blocks.verdict === 'lost' ? 'lost' : 'at-risk'
  const reason = `${summaryOf(problems)}; ${hasLosses ? 'otherwise, ' : ''}${blocks.reason}`
  const areBlocksHealthy = blocks.verdict === 'healthy' && !hasLosses
  return { ...blocks, verdict, reason, nameProblems: problems, ...(areBlocksHealthy && { areBlocksHealthy }) }
}

function safetyFromSurvey(
  shell: StatusDeps,
  answer: Counted & Pick<ReasonInput, 'deferring'>,
  without?: readonly PeerId[]
): Safety {
  const { tally, silent, lagging, deferring, unavailable } = answer
  const wanted = shell.network.replicas
  const { byCopies, bytesByCopies, fewer } = byCopiesOf(tally, wanted)
  const short = tally.short.reduce((sum, { blocks }) => sum + blocks, 0)
  const bytes = tally.short.reduce((sum, one) => sum + one.bytes, 0)
  const lacking = shortBy(tally)
  const counted = verdictOf(lacking, wanted)
  // Some slots may only be reported by a node that does not answer.
  const verdict = counted === 'healthy' && silent.length > 0 ? 'under-replicated' : counted
  // Every holder reports its own unconfirmed blocks, so their sum is not shown.
  const comparing = tally.unconfirmed.blocks === 0 ? '' : '; some changed a moment ago and are being compared'
  const reason =
    without === undefined
      ? reasonOf(shell, {
          verdict,
          wanted,
          fewer,
          short,
          copiesMax: lacking.length - 1,
          silent,
          lagging,
          deferring,
          unavailable
        }) +
        comparing +
        limitsText(shell)
      : whatIfReason(shell, without, { short: lacking, wanted, fewer, silent })
  const repairing = { blocks: short, bytes }
  const { blocks } = tally
  const single = tally.enough.find(({ copies }) => copies === 1)
  const total = {
    blocks,
    bytes: tally.bytes,
    byCopies,
    bytesByCopies,
    ...(single && { singleCopyBlocks: single.blocks })
  }
  const absent = absentNodes(shell)
  const sleep = { ...(unavailable && { unavailable }), ...(absent.length > 0 && { absent }) }
  return { verdict, reason, wanted, ...total, repairing, etaSeconds: undefined, ...sleep }
}

/** @returns also the number of fully replicated blocks whose own replication factor is below `wanted` */
function byCopiesOf(
  tally: Tally,
  wanted: number
): Pick<Safety, 'byCopies' | 'bytesByCopies'> & { fewer: number } {
  const byCopies = new Array<number>(wanted + 1).fill(0)
  const bytesByCopies = [...byCopies]
  const totals = { blocks: tally.blocks, bytes: tally.bytes }
  for (const { copies, blocks, bytes } of tally.short) {
    // These are only below their own higher replication factor.
    if (copies >= wanted) continue
    byCopies[copies] = (byCopies[copies] ?? 0) + blocks
    bytesByCopies[copies] = (bytesByCopies[copies] ?? 0) + bytes
    totals.blocks -= blocks
    totals.bytes -= bytes
  }
  // They count as fully replicated, because programs treat every index below `wanted` as a shortage.
  const fewer = tally.enough.filter(({ copies }) => copies < wanted)
  byCopies[wanted] = Math.max(0, totals.blocks)
  bytesByCopies[wanted] = Math.max(0, totals.bytes)
  return { byCopies, bytesByCopies, fewer: fewer.reduce((sum, { blocks }) => sum + blocks, 0) }
}

/** Under-replicated blocks, indexed by replica count. */
function shortBy({ short }: Tally): number[] {
  const by: number[] = []
  for (const { copies, blocks } of short) by[copies] = blocks
  return Array.from(by, (blocks = 0) => blocks)
}
