/** The reference of all commands, from the definitions that `cairn help` prints. */
import { buildProgram } from '@cairn/cli'
import { code, page, table } from './markdown.ts'

const root = await buildProgram({ streams: process, exit: 0 }, [])
type Command = typeof root
const help = root.createHelp()

/** Text that is code already, or else a character that Markdown would interpret. */
const MARKUP = /`[^`]*`|[*<~\\[]/g

export function commandsPage(): string {
  const groups = [...Map.groupBy(subcommandsOf(root), (command) => command.helpGroup().replace(/:$/, ''))]
  const link = (command: Command): string => `[${command.name()}](#cairn-${command.name()})`
  return page('Commands', [
    '`cairn help COMMAND` prints the same text. [The CLI](cli.md) explains the output and the input ' +
      'formats; see also [settings](settings.md) and [exit codes](errors.md).',
    table(
      ['group', 'commands'],
      groups.map(([group, commands]) => [group, commands.map(link).join(', ')])
    ),
    '## Global options',
    ...parametersOf(root),
    ...groups.flatMap(([group, commands]) => [`## ${group}`, ...commands.flatMap(sectionsOf)])
  ])
}

function subcommandsOf(command: Command): Command[] {
  return help.visibleCommands(command).filter((one) => one.name() !== 'help')
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`
}

/** The section of a command, followed by those of its subcommands. */
function sectionsOf(command: Command): string[] {
  const usages = help.commandUsage(command).split('\n')
  return [
    `${command.parent === root ? '###' : '####'} ${pathOf(command)}`,
    usages.map((usage) => code(usage.trim())).join(' or '),
    prose(help.commandDescription(command)),
    ...parametersOf(command),
    ...subcommandsOf(command).flatMap(sectionsOf)
  ]
}

/** A table of the arguments and options, unless there are none. */
function parametersOf(command: Command): string[] {
  const described = command.registeredArguments.filter(({ description }) => description !== '')
  const options = help.visibleOptions(command).filter(({ long }) => command === root || long !== '--help')
  const rows = [
    ...described.map((argument) => [code(argument.name()), prose(help.argumentDescription(argument))]),
    ...options.map((option) => [code(option.flags), prose(help.optionDescription(option))])
  ]
  return rows.length === 0 ? [] : [table(['parameter', 'meaning'], rows)]
}

function prose(text: string): string {
  return text.replace(MARKUP, (match) => (match.startsWith('`') ? match : `\\${match}`))
}
