/** Headline of the web UI: health verdict, reason and repair ETA. */
import type { NodeStatus, Verdict } from '@cairn/client'
import { counted, sized } from '@cairn/core'
import { duration } from './times.ts'

export interface HealthSummary {
  /** Severity: healthy, repairing, needs attention, or data unavailable. */
  tone: 'calm' | 'busy' | 'warn' | 'bad'
  title: string
  /** One sentence. */
  why: string
  /** Repair ETA. Empty if healthy or unknown. */
  when: string
  /** The lowest replica count, and the replication factor. */
  copies: number
  wanted: number
}

type StatusFields = Pick<
  NodeStatus,
  | 'verdict'
  | 'reason'
  | 'wanted'
  | 'blocks'
  | 'bytes'
  | 'byCopies'
  | 'repairing'
  | 'etaSeconds'
  | 'alive'
  | 'nameProblems'
>

/** @param isEmpty no user has stored anything. A sign-in alone stores a few blocks. */
export function summarize(status: StatusFields, isEmpty = status.blocks === 0): HealthSummary {
  const { wanted } = status
  const copies = leastCopies(status)
  const details = { copies, wanted, when: whenOf(status) }
  const [problem] = (status.nameProblems ?? [])
    .map((one) => one.problem)
    .sort()
    .reverse()
  if (problem !== undefined && status.verdict !== 'lost') {
    const title = problem === 'fork' ? 'Conflicting updates need a decision' : 'Some data is unavailable'
    return { ...details, tone: 'bad', title, why: sentence(status.reason) }
  }
  const lacksNodes = status.alive < wanted && status.verdict !== 'lost'
  if (isEmpty && (status.verdict === 'healthy' || lacksNodes)) return { ...details, ...emptyText(status) }
  return { ...details, tone: toneOf(status), title: titleOf(status), why: whyOf(status) }
}

/** A backup that has stopped comes first, unless stored data is unavailable. */
export function withBackups(summary: HealthSummary, problems: readonly string[]): HealthSummary {
  if (problems.length === 0 || summary.tone === 'bad') return summary
  const why =
    summary.tone === 'calm' ? 'Your latest changes may not be saved.' : `${summary.title}. ${summary.why}`
  return { ...summary, tone: 'bad', title: 'A backup needs attention', why }
}

/** The lowest replica count of any block. Blocks not reported as short count as fully replicated. */
function leastCopies({ byCopies, wanted, verdict }: StatusFields): number {
  const least = byCopies.findIndex((blocks) => blocks > 0)
  if (least >= 0 && least < wanted) return least
  return verdict === 'under-replicated' ? wanted - 1 : wanted
}

const TONES: Record<Verdict, HealthSummary['tone']> = {
  healthy: 'calm',
  'under-replicated': 'busy',
  'at-risk': 'warn',
  lost: 'bad'
}

function toneOf(status: StatusFields): HealthSummary['tone'] {
  // under-replicated, and no node can take the replicas, so the operator must act
  const isStuck = status.verdict === 'under-replicated' && status.repairing.blocks > 0 && !isRepairing(status)
  return isStuck ? 'warn' : TONES[status.verdict]
}

/** Without an ETA no node can accept the blocks yet, and the reason says why. */
function isRepairing({ repairing, etaSeconds }: Pick<StatusFields, 'repairing' | 'etaSeconds'>): boolean {
  return repairing.blocks > 0 && etaSeconds !== undefined
}

function titleOf(status: StatusFields): string {
  switch (status.verdict) {
    case 'healthy':
      return 'Everything is safe'
    case 'under-replicated':
      if (isRepairing(status)) return 'Repairing'
      return status.repairing.blocks === 0 ? 'Waiting for some nodes' : 'Under-replicated'
    case 'at-risk':
      return 'At risk: some data has only one copy'
    case 'lost':
      return 'Some data has no copy online'
  }
}

function whyOf({ verdict, reason, blocks, bytes, byCopies }: StatusFields): string {
  if (verdict === 'healthy')
    return `${sentence(splitReason(reason).safe)} Stored: ${sized(bytes)} in ${counted(blocks, 'block')}.`
  const gone = byCopies[0] ?? 0
  const back = gone > 0 ? ' Offline nodes may still have it: start them again.' : ''
  return sentence(reason) + back
}

/**
 * Separates the reason of a healthy network from the reservations that the node appends to it, as in
 * `every block has 3 copies, in 2 zones only; offline: nas`.
 */
export function splitReason(reason: string): { safe: string; zones?: string | undefined; others: string[] } {
  // New blocks are compared all the time, which is no cause for concern.
  const clauses = reason.split('; ').filter((clause) => !clause.endsWith('being compared'))
  const [, safe, zones] = /^(every block has .+?)(?:, (in .+ only))?$/.exec(clauses[0] ?? '') ?? []
  return safe === undefined
    ? { safe: 'no block lacks a copy', others: clauses }
    : { safe, zones, others: clauses.slice(1) }
}

function emptyText({ wanted, alive }: StatusFields): Pick<HealthSummary, 'tone' | 'title' | 'why'> {
  const why = `Uploads are copied to ${counted(wanted, 'node')}.`
  if (alive >= wanted) return { tone: 'calm', title: 'Ready for your first files', why }
  const missing = counted(wanted - alive, 'more node')
  return {
    tone: 'warn',
    title: `Add ${missing}`,
    why: `${why} There ${alive === 1 ? 'is one' : `are ${alive}`} now.`
  }
}

function whenOf({ etaSeconds = 0, verdict }: StatusFields): string {
  if (verdict === 'healthy' || etaSeconds <= 0) return ''
  return `${verdict === 'lost' ? 'The rest is safe' : 'Safe again'} in about ${duration(1_000 * etaSeconds)}.`
}

/** Formats a message as a sentence: `every block has 3 copies` -> `Every block has 3 copies.` */
export function sentence(text: string): string {
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`
}
