/**
 * What the shipped schedule makes of a mark's measured cost. These figures are derived, not observed. The
 * schedule charges a mark's duration, which other load prolongs, so they are also given for its CPU time.
 */
import { DATA_DEFAULTS, MARK_CANDIDATES_MAX, markSchedule } from '@cairn/core'
import type { Usage } from './probe.ts'
import { duration, figure, row } from './report.ts'

/** Enough marks to use up the credit of an idle node. */
const WARM_UP_MARKS = 1_000
const GRACE_MS = DATA_DEFAULTS.collectGraceMs

/**
 * When the last of `count` marks ends, if the node was idle before and garbage is always waiting.
 * @param isOnCredit each mark leaves a backlog
 */
function endOfMarksMs(markMs: number, count: number, isOnCredit = false): number {
  let schedule = { nextMs: Number.NEGATIVE_INFINITY, backlogMs: Number.NEGATIVE_INFINITY }
  let finishedMs = 0
  for (let i = 0; i < count; i++) {
    const startedMs = Math.max(finishedMs, isOnCredit ? schedule.backlogMs : schedule.nextMs)
    finishedMs = startedMs + markMs
    schedule = markSchedule(schedule.nextMs, { startedMs, finishedMs, isOnCredit })
  }
  return finishedMs
}

/** The shortest interval between marks that the schedule sustains. */
export function periodMs(markMs: number): number {
  return endOfMarksMs(markMs, WARM_UP_MARKS + 1) - endOfMarksMs(markMs, WARM_UP_MARKS)
}

type Cost = Pick<Usage, 'ms' | 'cpuSeconds'>

export function reportSchedule(cost: Cost): void {
  const share = (100_000 * cost.cpuSeconds) / periodMs(cost.ms)
  row('derived: share of a core, if garbage is always waiting', `${figure(share)} %`)
  derive('pause then', cost, (ms) => periodMs(ms) - ms)
  derive('a small deletion is freed, at best', cost, (ms) => GRACE_MS + ms)
  // A block becomes garbage just after a mark has noted its candidates.
  derive('and at worst', cost, (ms) => Math.max(GRACE_MS, periodMs(ms)) + ms)
}

/** @param cost that of a mark with the most candidates */
export function reportLargeDeletion(blocks: number, cost: Cost): void {
  const marks = Math.ceil(blocks / MARK_CANDIDATES_MAX)
  derive(
    `${marks} marks for ${figure(blocks)} deleted blocks`,
    cost,
    (ms) => GRACE_MS + endOfMarksMs(ms, marks, true)
  )
  derive('the same when short of space', cost, (ms) => GRACE_MS + marks * ms)
}

function derive(what: string, { ms, cpuSeconds }: Cost, timeOf: (markMs: number) => number): void {
  row(`derived: ${what}`, `${duration(timeOf(ms))}; by CPU time ${duration(timeOf(1_000 * cpuSeconds))}`)
}
