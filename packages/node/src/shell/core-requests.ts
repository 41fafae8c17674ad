/** Puts questions to the core, and through it to the members. Each gets an answer, by its number. */
import type { AuditEvent, BlockKey, CoreEvent, PeerId } from '@cairn/core'
import type { Answered, Shell } from './shell.ts'

/** Keys of one inquiry, which is the core's limit. */
export const INQUIRY_KEYS = 512
/** How often silent members are asked: they answer a limited number of questions a second. */
const TRIES_MAX = 3

let nextRequest = 1

type Question =
  | { type: 'survey'; without?: readonly PeerId[] }
  | { type: 'inquire'; keys: BlockKey[] }
  | Omit<Extract<CoreEvent, { type: 'ask-doomed' }>, 'request'>
  | Omit<Extract<AuditEvent, { type: 'challenge' }>, 'request'>

/** Puts a question to the members. */
export function ask(shell: Shell, event: Question): Promise<Answered> {
  const request = nextRequest++
  return new Promise((resolve, reject) => {
    shell.usable()
    shell.asked.set(request, { resolve, reject })
    shell.dispatch({ ...event, request })
  })
}

/** Which members hold these blocks, at most `INQUIRY_KEYS`. Silent members are asked again. */
export async function inquire(shell: Shell, keys: BlockKey[]): Promise<Answered & { type: 'inquired' }> {
  const answer = await askAgain(shell, { type: 'inquire', keys })
  if (answer.type !== 'inquired') throw new TypeError('unexpected result type for an inquiry')
  return answer
}

/** The reports of all members added up; with `without`, as if these were lost. Asks silent ones again. */
export async function survey(
  shell: Shell,
  without?: readonly PeerId[]
): Promise<Answered & { type: 'surveyed' }> {
  shell.hasten()
  const answer = await askAgain(shell, { type: 'survey', ...(without === undefined ? {} : { without }) })
  if (answer.type !== 'surveyed') throw new TypeError('unexpected result type for a survey')
  return answer
}

async function askAgain(shell: Shell, question: Question): Promise<Answered> {
  for (let tries = 1; ; tries++) {
    const answer = await ask(shell, question)
    if (!('silent' in answer) || answer.silent.length === 0 || tries === TRIES_MAX) return answer
  }
}
