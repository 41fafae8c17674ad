/** The first help that a user sees: only the commands to get started. `cairn help --all` has the rest. */
import type { Command } from 'commander'

const COMMON: Readonly<Record<string, readonly string[]>> = {
  'Run a network:': ['start', 'stop', 'invite', 'join', 'status', 'open'],
  'Try one on this machine:': ['cluster', 'testnet'],
  'Store and read data:': ['put', 'get', 'cat', 'ls', 'rm', 'share', 'sums', 'mirror'],
  'Back up, and serve S3:': ['backup', 'restore', 'key', 's3']
}
/** Width of the column of names, characters. */
const NAME_WIDTH = 9

export const FIRST_STEPS = `First steps:
  cairn cluster start 5      start five nodes on this machine
  echo hi | cairn put -      store data on three of them
  cairn status               check the health of the network

Back up with friends:
  cairn open                 join or found a network of friends, in a browser`

const MORE_HELP = `More help:
  cairn help COMMAND         the options of a command
  cairn help --all           all commands, global options and exit codes`

export function shortHelp(root: Command): string {
  const rowsOf = (name: string): string[] =>
    root.commands
      .filter((command) => command.name() === name)
      .map((command) => `  ${name.padEnd(NAME_WIDTH)}${command.summary()}`)
  const groups = Object.entries(COMMON).map(([heading, names]) =>
    [heading, ...names.flatMap(rowsOf)].join('\n')
  )
  const usage = `Usage: ${root.name()} ${root.usage()}`
  return `${[usage, root.description(), ...groups, FIRST_STEPS, MORE_HELP].join('\n\n')}\n`
}
