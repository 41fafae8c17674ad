/** The operator's diagnosis, without the ciphertext of names and without the names that Cairn hides. */
import { HIDDEN_PREFIX, type NameProblem } from '@cairn/blocks'
import { isClaimGroupName, refNameArgument } from '@cairn/core'

const HIDDEN_NAME = new RegExp(`${HIDDEN_PREFIX}[\\w-]+`, 'g')

export function withoutCiphertext(text: string): string {
  return text.replace(HIDDEN_NAME, 'an encrypted name')
}

/** `cairn recover` covers all of the user's names. Other commands need the name as its owner knows it. */
function commandOf({ name, command }: NameProblem): string {
  const argument = refNameArgument(name)
  if (!command.includes(argument) || !(name.startsWith(HIDDEN_PREFIX) || isClaimGroupName(name)))
    return command
  return command.replace(`ref recover ${argument}`, 'recover').replace(argument, 'NAME')
}

/** Each distinct problem, as a text and the command with which it ends. */
export function problemLines(problems: readonly NameProblem[] = []): { text: string; command: string }[] {
  const lines = problems.map((problem) => {
    const { message, command } = problem
    if (!message.endsWith(command)) return { text: withoutCiphertext(message), command: '' }
    return { text: withoutCiphertext(message.slice(0, -command.length)), command: commandOf(problem) }
  })
  return [...new Map(lines.map((line) => [line.text + line.command, line])).values()]
}
