/**
 * Checks of the values of all commands, as they were typed. An empty one usually comes from an unset shell
 * variable, and would otherwise mean the current folder, a default, or no condition at all.
 */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { mayMeanMonths } from './parse.ts'
import { outputOf, type Program } from './session.ts'

/** The options and arguments for which an empty text harmlessly means "none". `start` checks --join. */
const MAY_BE_EMPTY = ['--exclude', '--join', '--label', '--title', '--zone', 'TEXT', 'VALUE']

/** Adds the checks to a command and to all below it. */
export function checkTypedValues(command: Command, program: Program): void {
  let lifetime = ''
  for (const option of command.options.filter(({ required, optional }) => required || optional)) {
    const { long = option.flags, parseArg } = option
    option.argParser((text, previous) => {
      refuseEmpty(long, text)
      if (long === '--lifetime') lifetime = text
      return parseArg === undefined ? text : parseArg(text, previous)
    })
  }
  command.hook('preAction', (_, running) => {
    if (running !== command) return
    const { args, registeredArguments: declared } = command
    for (const [i, text] of args.entries())
      refuseEmpty((declared[i] ?? declared.at(-1))?.name() ?? 'an argument', text)
    if (!mayMeanMonths(lifetime)) return
    const out = outputOf(program, command.optsWithGlobals())
    out.warn(`the m in --lifetime ${lifetime} means minutes; write months as days, such as 180d`)
  })
  for (const below of command.commands) checkTypedValues(below, program)
}

function refuseEmpty(name: string, text: string): void {
  if (text !== '' || MAY_BE_EMPTY.includes(name)) return
  throw new CairnError('BAD_REQUEST', `${name} is empty`, {
    hint: 'give it a value; if it comes from a shell variable, check that the variable is set'
  })
}
