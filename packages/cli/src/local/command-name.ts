/** The command that a command line names. Imports nothing, because launchers choose their code by it. */

/** The global options that take a value. */
export const VALUED_OPTIONS = ['--home', '--node', '--trust', '--key', '--timeout']

/** The commands that scripts run in loops. They have a bundle of their own, without the code of a node. */
export const DATA_COMMANDS = [
  'put',
  'backup',
  'restore',
  'get',
  'cat',
  'ls',
  'rm',
  'pin',
  'ref',
  'stat',
  'status'
]

const VERSION_FLAGS = ['--version', '-V']
/** Flags that need every command loaded, wherever they appear. */
const GLOBAL_FLAGS = ['--help', '-h', ...VERSION_FLAGS]

/** The first argument that is neither an option nor a global option's value. */
export function firstPositional(args: readonly string[]): string | undefined {
  return args.find((arg, i) => !arg.startsWith('-') && !VALUED_OPTIONS.includes(args[i - 1] ?? ''))
}

/** The command to load. Undefined if all are needed. */
export function commandNameIn(args: readonly string[]): string | undefined {
  const [first = ''] = args
  if (args.length === 1 && VERSION_FLAGS.includes(first)) return 'version'
  return args.some((arg) => GLOBAL_FLAGS.includes(arg)) ? undefined : firstPositional(args)
}
