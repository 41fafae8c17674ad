/** The commander program: global options, the command table, and usage errors in the common error format. */

import { CairnError } from '@cairn/core'
import { type Argument, Command, CommanderError, Help, type Option } from 'commander'
import { commandNameIn, firstPositional } from './local/command-name.ts'
import { COMMAND_HINTS } from './output/command-hints.ts'
import { EXIT_MEANINGS } from './output/failure.ts'
import { operand } from './output/format.ts'
import { FIRST_STEPS, shortHelp } from './output/short-help.ts'
import { collect, parseDuration } from './session/parse.ts'
import type { Program } from './session/session.ts'
import { checkTypedValues } from './session/typed-values.ts'

const HELP_FOOTER = `
Exit codes:
${Object.entries(EXIT_MEANINGS)
  .map(([code, meaning]) => `${code.padStart(5)}  ${meaning}`)
  .join('\n')}

${FIRST_STEPS}`

type Add = (root: Command, program: Program) => void

/** Commands by task, in the order of the help. Each is loaded on demand. */
const GROUPS: readonly [heading: string, Readonly<Record<string, () => Promise<Add>>>][] = Object.entries({
  'Store and read data:': {
    put: async () => (await import('./commands/put.ts')).addPut,
    get: async () => (await import('./commands/get.ts')).addGet,
    cat: async () => (await import('./commands/cat.ts')).addCat,
    ls: async () => (await import('./commands/ls.ts')).addLs,
    rm: async () => (await import('./commands/rm.ts')).addRm,
    trash: async () => (await import('./commands/trash.ts')).addTrash,
    share: async () => (await import('./commands/share.ts')).addShare
  },
  'Back up and restore:': {
    backup: async () => (await import('./commands/backup.ts')).addBackup,
    restore: async () => (await import('./commands/restore.ts')).addRestore,
    key: async () => (await import('./commands/key.ts')).addKey
  },
  'Run a network:': {
    start: async () => (await import('./commands/start.ts')).addStart,
    stop: async () => (await import('./commands/stop.ts')).addStop,
    open: async () => (await import('./commands/open.ts')).addOpen,
    invite: async () => (await import('./commands/invite.ts')).addInvite,
    join: async () => (await import('./commands/join.ts')).addJoin,
    peers: async () => (await import('./commands/peers.ts')).addPeers,
    network: async () => (await import('./commands/network.ts')).addNetwork,
    leave: async () => (await import('./commands/leave.ts')).addLeave,
    disk: async () => (await import('./commands/disk.ts')).addDisk,
    config: async () => (await import('./commands/config.ts')).addConfig,
    service: async () => (await import('./commands/autostart.ts')).addAutostart
  },
  'Try one on this machine:': {
    cluster: async () => (await import('./commands/cluster.ts')).addCluster,
    testnet: async () => (await import('./commands/testnet.ts')).addTestnet
  },
  'Check health and data:': {
    status: async () => (await import('./commands/status.ts')).addStatus,
    doctor: async () => (await import('./commands/doctor.ts')).addDoctor,
    usage: async () => (await import('./commands/usage.ts')).addUsage,
    whatif: async () => (await import('./commands/whatif.ts')).addWhatif,
    sums: async () => (await import('./commands/sums.ts')).addSums,
    verify: async () => (await import('./commands/verify.ts')).addVerify
  },
  'Manage names and read replicas:': {
    ref: async () => (await import('./commands/ref.ts')).addRef,
    mirror: async () => (await import('./commands/mirror.ts')).addMirror
  },
  'Connect programs:': {
    s3: async () => (await import('./commands/s3.ts')).addS3,
    import: async () => (await import('./commands/import.ts')).addImport,
    token: async () => (await import('./commands/token.ts')).addToken,
    origin: async () => (await import('./commands/origin.ts')).addOrigin
  },
  'Recover from failures:': {
    forget: async () => (await import('./commands/forget.ts')).addForget,
    expel: async () => (await import('./commands/expel.ts')).addExpel,
    recover: async () => (await import('./commands/recover.ts')).addRecover,
    fsck: async () => (await import('./commands/fsck.ts')).addFsck
  },
  'Rare and expert commands:': {
    pin: async () => (await import('./commands/pin.ts')).addPin,
    cid: async () => (await import('./commands/cid.ts')).addCid,
    car: async () => (await import('./commands/car.ts')).addCar,
    stat: async () => (await import('./commands/stat.ts')).addStat,
    find: async () => (await import('./commands/find.ts')).addFind,
    receipts: async () => (await import('./commands/receipts.ts')).addReceipts,
    scrub: async () => (await import('./commands/scrub.ts')).addScrub,
    gc: async () => (await import('./commands/gc.ts')).addGc,
    store: async () => (await import('./commands/store.ts')).addStore,
    lent: async () => (await import('./commands/lent.ts')).addLent,
    refuse: async () => (await import('./commands/refuse.ts')).addRefuse,
    version: async () => (await import('./commands/version.ts')).addVersion
  }
})

/** Loads only the command that the arguments name, or all of them for help and suggestions. */
export async function buildProgram(program: Program, args: readonly string[]): Promise<Command> {
  const root = globalProgram()
  program.commands = GROUPS.flatMap(([, commands]) => Object.keys(commands))
  if (args.includes('--all')) root.addHelpText('after', HELP_FOOTER)
  else root.helpInformation = () => shortHelp(root)
  const name = commandNameIn(args)
  const named = GROUPS.filter(([, commands]) => name !== undefined && Object.hasOwn(commands, name))
  for (const [heading, commands] of named.length > 0 ? named : GROUPS) {
    root.commandsGroup(heading)
    const wanted = Object.keys(commands).filter((each) => named.length === 0 || each === name)
    const added = await Promise.all(wanted.map((each) => commands[each]?.()))
    for (const add of added) add?.(root, program)
  }
  checkTypedValues(root, program)
  return root
}

/** The command path for hints, such as `cairn put` or `cairn ref set`. */
export function commandOf(args: readonly string[], root: Command): string {
  const positional = firstPositional(args)
  if (positional === undefined) return 'cairn'
  const next = args[args.indexOf(positional) + 1]
  const below = root.commands.find((one) => one.name() === positional)?.commands
  return ['cairn', positional, ...(below?.some((one) => one.name() === next) ? [next] : [])].join(' ')
}

/** Rewrites `cairn help ...`: commander's help ignores subcommands, and does not report unknown commands. */
export function helpArgumentsOf(args: readonly string[], root: Command): readonly string[] {
  const at = args.indexOf('help')
  const positional = args[at + 1]
  if (firstPositional(args) !== 'help' || positional === undefined || positional.startsWith('-')) return args
  const rest = args.toSpliced(at, 1)
  if (!root.commands.some((one) => one.name() === positional)) return rest
  // After an option or `--`, the flag could pass for a value, and the command would run.
  const optionAt = rest.findIndex((arg, i) => i > at && arg.startsWith('-'))
  return rest.toSpliced(optionAt < 0 ? rest.length : optionAt, 0, '--help')
}

/** A command for `--stdin-from-command` needs `run`, or its own `-h` would print the help of `backup`. */
export function backupArgumentsOf(args: readonly string[]): readonly string[] {
  const at = args.findIndex((_, i) => firstPositional(args.slice(0, i + 1)) !== undefined)
  const word = firstPositional(args.slice(at + 1)) ?? ''
  const hasSubcommand =
    ['run', 'schedule'].includes(word) && args[args.indexOf(word, at + 1) - 1] !== '--name'
  const runsCommand = args.includes('--stdin-from-command') && args.includes('--') && !hasSubcommand
  return args[at] === 'backup' && runsCommand ? args.toSpliced(at + 1, 0, 'run') : args
}

function globalProgram(): Command {
  return new Command('cairn')
    .description('A self-healing peer-to-peer store')
    .option('--home <DIR>', 'data directory (CAIRN_HOME; default: ~/.cairn)')
    .option('--node <URL>', 'node to connect to; repeat for failover (CAIRN_NODE)', collect)
    .option('--trust <CERT>', 'certificate file or fingerprint to trust (CAIRN_TRUST)', collect)
    .option('--key <NAME>', "sign names with this key instead of the node's (CAIRN_KEY; see cairn key)")
    .option('--json', 'print JSON lines, including errors, to stdout')
    .option('-q, --quiet', 'print only results, warnings and errors')
    .option('--timeout <TIME>', 'give up after this time, e.g. 30s', (text) => parseDuration(text))
    .option('--no-direct', 'read blocks through the node, not from their holders (CAIRN_DIRECT=0)')
    .option('--no-color', 'disable colours (NO_COLOR)')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [COMMAND]', 'show help for a command')
    .configureHelp({ showGlobalOptions: true, subcommandTerm, commandDescription, optionDescription })
    .exitOverride()
    .configureOutput({ writeErr: () => {} }) // main prints these in the common format
}

/**
 * The top-level help lists names only, so that summaries fit in 80 columns. Subcommands show their arguments
 * too.
 */
function subcommandTerm(command: Command): string {
  const args = command.parent?.parent ? command.registeredArguments.map(argumentTerm) : []
  return [command.name(), ...args].join(' ')
}

function argumentTerm(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`
  return argument.required ? `<${name}>` : `[${name}]`
}

/** Falls back to the summary if a command has no description. */
function commandDescription(command: Command): string {
  const [first = '', ...rest] = command.summary()
  return command.description() || (first === '' ? '' : `${first.toUpperCase()}${rest.join('')}.`)
}

/** Hides an option's preset, an internal value that users never type. */
function optionDescription(option: Option): string {
  return new Help().optionDescription(Object.create(option, { presetArg: { value: undefined } }))
}

/** Converts commander's error to one with a hint. Undefined if help was requested. */
export function usageError(error: CommanderError, command: string): CairnError | undefined {
  if (error.exitCode === 0) return undefined
  if (error.code === 'commander.help') {
    return new CairnError('BAD_REQUEST', 'a command is missing', { hint: `${command} --help` })
  }
  const [, message = error.message, suggestion] =
    /^error: ([\s\S]*?)(?:\n\(Did you mean (?:one of )?(.*)\?\))?$/.exec(error.message) ?? []
  const dashed = /^unknown option '(-[^-].+)'$/.exec(message.trim())?.[1]
  if (dashed !== undefined && suggestion === undefined) {
    return new CairnError('BAD_REQUEST', message.trim(), {
      hint: `${command} --help; put a name that starts with a dash last: ${command} ${operand(dashed)}`
    })
  }
  if (error.code === 'commander.excessArguments' && command === 'cairn put') {
    // `*.jpg` may be thousands of names
    return new CairnError('BAD_REQUEST', message.trim().replace(/(but got \d+): [\s\S]*$/, '$1'), {
      hint: `give their folder, or one path at a time: ${command} --help`
    })
  }
  const known = error.code === 'commander.unknownCommand' ? command.replace(quotedIn(message), '') : command
  const equivalent = known === 'cairn' ? COMMAND_HINTS.get(quotedIn(message).trim()) : undefined
  return new CairnError('BAD_REQUEST', message.trim(), {
    hint: equivalent ?? (suggestion === undefined ? `${known} --help` : `did you mean ${suggestion}?`)
  })
}

/** Extracts ` word` from `unknown command 'word'`, to remove it from the hint. */
function quotedIn(message: string): string {
  return ` ${/'(.*)'/.exec(message)?.[1]}`
}

export { CommanderError }
