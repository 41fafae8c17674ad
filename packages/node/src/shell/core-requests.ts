/** Promise-based requests to the core, and through it to other nodes, matched to results by request id. */
import type { AuditEvent, BlockKey, CoreEvent, PeerId } from '@cairn/core'
import type { CoreAnswer, Shell } from './shell.ts'

type CoreRequestsDeps = Pick<Shell, 'coreRequests' | 'dispatch' | 'expediteSummaries' | 'usable'>

/** The core's limit on keys per inquiry. */
export const INQUIRY_KEYS = 512
/** Attempts while some nodes are silent, since they rate-limit their responses. */
const TRIES_MAX = 3

let nextRequest = 1

type CoreRequest =
  | { type: 'survey'; verified: true; without?: readonly PeerId[] }
  | { type: 'inquire'; keys: BlockKey[] }
  | Omit<Extract<CoreEvent, { type: 'list-at-risk' }>, 'request'>
  | Omit<Extract<AuditEvent, { type: 'challenge' }>, 'request'>

/** Dispatches a request and resolves with the core's result. */
export function ask(shell: CoreRequestsDeps, event: CoreRequest): Promise<CoreAnswer> {
  const request = nextRequest++
  return new Promise((resolve, reject) => {
    shell.usable()
    shell.coreRequests.set(request, { resolve, reject })
    shell.dispatch({ ...event, request })
  })
}

/** Finds the holders of at most `INQUIRY_KEYS` blocks. Retries if some nodes are silent. */
export async function inquire(
  shell: CoreRequestsDeps,
  keys: BlockKey[]
): Promise<CoreAnswer & { type: 'inquired' }> {
  const answer = await askAgain(shell, { type: 'inquire', keys })
  if (answer.type !== 'inquired') throw new TypeError('unexpected result type for an inquiry')
  return answer
}

/** Sums the nodes' verified counts; with `without`, as if those nodes were lost. Retries silent nodes. */
export async function survey(
  shell: CoreRequestsDeps,
  without?: readonly PeerId[]
): Promise<CoreAnswer & { type: 'surveyed' }> {
  shell.expediteSummaries()
  const answer = await askAgain(shell, {
    type: 'survey',
    verified: true,
    ...(without === undefined ? {} : { without })
  })
  if (answer.type !== 'surveyed') throw new TypeError('unexpected result type for a survey')
  return answer
}

async function askAgain(shell: CoreRequestsDeps, request: CoreRequest): Promise<CoreAnswer> {
  for (let tries = 1; ; tries++) {
    const answer = await ask(shell, request)
    if (!('silent' in answer) || answer.silent.length === 0 || tries === TRIES_MAX) return answer
  }
}
