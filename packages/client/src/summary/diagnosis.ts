/** The operator's diagnosis, without the ciphertext of names and without the names that Cairn hides. */
import { HIDDEN_PREFIX, type NameProblem } from '@cairn/blocks'
import type { Safety } from '@cairn/blocks/api'
import { internalRefKind, refNameArgument } from '@cairn/core'
import { nameList } from './wording.ts'

const HIDDEN_NAME = new RegExp(`${HIDDEN_PREFIX}[\\w-]+`, 'g')

export function withoutCiphertext(text: string): string {
  return text.replace(HIDDEN_NAME, 'an encrypted name')
}

/** `cairn recover` covers all of the user's names. Other commands need the name as its owner knows it. */
function commandOf({ name, command }: NameProblem): string {
  const argument = refNameArgument(name)
  const isOpaque = name.startsWith(HIDDEN_PREFIX) || internalRefKind(name) === 'claim-group'
  if (!command.includes(argument) || !isOpaque) return command
  return command.replace(`ref recover ${argument}`, 'recover').replace(argument, 'NAME')
}

export const lostVoters = ({ offline }: NameProblem, asleep: ReadonlySet<string>): string[] =>
  offline.filter((name) => !asleep.has(name))

/** Whether the name would have no quorum even if all sleepers woke. */
export const isStuck = (problem: NameProblem, asleep: ReadonlySet<string>): boolean =>
  2 * lostVoters(problem, asleep).length >= problem.voters

interface ProblemLine {
  text: string
  /** The end of the line. Empty if there is nothing to run. */
  command: string
}

/** Each distinct problem. The names that only wait for sleepers share a line: a recovery would fork them. */
export function problemLines(
  problems: readonly NameProblem[] = [],
  absent: Safety['absent'] = []
): ProblemLine[] {
  const asleep = new Set(absent.flatMap(({ name, state }) => (state === 'asleep' ? [name] : [])))
  const sleepingVoters = ({ offline }: NameProblem) => offline.filter((name) => asleep.has(name))
  const waiting = problems
    .filter(({ problem, command }) => problem === 'no-quorum' && command.includes('recover'))
    .filter((one) => sleepingVoters(one).length > 0 && !isStuck(one, asleep))
  const lines = remedyLines(problems.filter((one) => !waiting.includes(one)))
  if (waiting.length === 0) return lines
  const titles = nameList(
    waiting.map(({ title }) => withoutCiphertext(title)),
    'and'
  )
  const awaited = nameList(waiting.flatMap(sleepingVoters), 'or')
  const text = `${titles}: no quorum until ${awaited} wakes. Wait, or expel one that is lost.`
  return [...lines, { text, command: '' }]
}

function remedyLines(problems: readonly NameProblem[]): ProblemLine[] {
  const lines = problems.map((problem) => {
    const { message, command } = problem
    if (!message.endsWith(command)) return { text: withoutCiphertext(message), command: '' }
    return { text: withoutCiphertext(message.slice(0, -command.length)), command: commandOf(problem) }
  })
  return [...new Map(lines.map((line) => [line.text + line.command, line])).values()]
}
