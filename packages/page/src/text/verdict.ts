/** The reason of the node's verdict, split into clauses and formatted as sentences. */
import type { Summary } from '@cairn/client/internal'
import { withoutCommands } from './advice.ts'

/** The verdict while the page's own node does not answer. */
export const NOT_RUNNING = {
  tone: 'unknown',
  title: 'Cairn is not running, or cannot be reached',
  text: 'Your data cannot be checked, and a stopped Cairn makes no backups.',
  action: { text: 'Start it on its machine, from the applications menu if it is there.', subject: 'details' }
} as const satisfies Summary

/** The verdict while the polls fail. What was true at the last one may no longer be. */
export function verdictWithoutPoll({ code, text }: { code: string | undefined; text: string }): Summary {
  if (code === 'UNREACHABLE' || code === 'TIMEOUT') return NOT_RUNNING
  const verdict = { tone: 'unknown', title: 'Your data cannot be checked', text: sentence(text) } as const
  if (code !== 'TOO_FEW_REPLICAS' && code !== 'CLOCK_UNCONFIRMED') return verdict
  const action = 'Open Cairn again on its machine, for a sign-in that works meanwhile.'
  return { ...verdict, action: { text: action, subject: 'details' } }
}

/**
 * Separates the reason of a healthy network from the reservations that the node appends to it, as in
 * `every block has 3 copies, in 2 zones only; offline: nas`.
 */
export function splitReason(reason: string): { zones?: string | undefined; others: string[] } {
  // New blocks are compared all the time, which is no cause for concern.
  const clauses = withoutCommands(reason)
    .split('; ')
    .filter((clause) => !clause.endsWith('being compared'))
  const [safe, zones] = /^every block has .+?(?:, (in .+ only))?$/.exec(clauses[0] ?? '') ?? []
  return { zones, others: safe === undefined ? clauses : clauses.slice(1) }
}

/**
 * Formats a message as a sentence: `every block has 3 copies` -> `Every block has 3 copies.` Every message of
 * the node is shown through this, and so loses its advice for a terminal.
 */
export function sentence(message: string): string {
  const text = withoutCommands(message)
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`
}

/** What has happened, and what to do. */
export function errorText({ message, hint }: { message: string; hint?: string | undefined }): string {
  return hint === undefined ? message : `${message}; ${hint}`
}
