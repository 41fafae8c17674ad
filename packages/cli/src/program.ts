/**
 * The `cairn` command as commander knows it: global options, the list of commands, and usage errors in
 * the same shape as all others.
 */

import { CairnError } from '@cairn/core'
import { type Argument, Command, CommanderError, Help, type Option } from 'commander'
import { operand } from './output/format.ts'
import { collect, parseDuration } from './session/parse.ts'
import type { Program } from './session/session.ts'

const FOOT = `
Exit codes:  0 ok              6 stored but under-replicated
             1 failure         7 integrity
             2 usage           8 not allowed
             3 no node there   9 full
             4 not found      10 stored, but for what could not be read
             5 timeout, or nobody has it
           130 Ctrl-C        143 told by the system to end

First steps: cairn cluster start 5      five nodes on this machine
             echo hi | cairn put -      keep something on three of them
             cairn status               how safe it is`

type Add = (root: Command, program: Program) => void

/** Each command by its name, in the order of the help. Its code is loaded when it is asked for. */
const GROUPS: readonly [heading: string, Readonly<Record<string, () => Promise<Add>>>][] = Object.entries({
  'Data:': {
    put: async () => (await import('./commands/put.ts')).addPut,
    backup: async () => (await import('./commands/backup.ts')).addBackup,
    get: async () => (await import('./commands/get.ts')).addGet,
    cat: async () => (await import('./commands/cat.ts')).addCat,
    ls: async () => (await import('./commands/ls.ts')).addLs,
    rm: async () => (await import('./commands/rm.ts')).addRm,
    pin: async () => (await import('./commands/pin.ts')).addPin,
    cid: async () => (await import('./commands/cid.ts')).addCid,
    car: async () => (await import('./commands/car.ts')).addCar,
    share: async () => (await import('./commands/share.ts')).addShare
  },
  'Names:': {
    ref: async () => (await import('./commands/ref.ts')).addRef,
    mirror: async () => (await import('./commands/mirror.ts')).addMirror,
    key: async () => (await import('./commands/key.ts')).addKey,
    s3: async () => (await import('./commands/s3.ts')).addS3
  },
  'Checks:': {
    stat: async () => (await import('./commands/stat.ts')).addStat,
    find: async () => (await import('./commands/find.ts')).addFind,
    sums: async () => (await import('./commands/sums.ts')).addSums,
    verify: async () => (await import('./commands/verify.ts')).addVerify,
    receipts: async () => (await import('./commands/receipts.ts')).addReceipts,
    scrub: async () => (await import('./commands/scrub.ts')).addScrub
  },
  'Network:': {
    start: async () => (await import('./commands/start.ts')).addStart,
    open: async () => (await import('./commands/open.ts')).addOpen,
    join: async () => (await import('./commands/join.ts')).addJoin,
    invite: async () => (await import('./commands/invite.ts')).addInvite,
    network: async () => (await import('./commands/network.ts')).addNetwork,
    peers: async () => (await import('./commands/peers.ts')).addPeers,
    doctor: async () => (await import('./commands/doctor.ts')).addDoctor,
    status: async () => (await import('./commands/status.ts')).addStatus,
    whatif: async () => (await import('./commands/whatif.ts')).addWhatif,
    leave: async () => (await import('./commands/leave.ts')).addLeave,
    forget: async () => (await import('./commands/forget.ts')).addForget,
    stop: async () => (await import('./commands/stop.ts')).addStop,
    cluster: async () => (await import('./commands/cluster.ts')).addCluster,
    testnet: async () => (await import('./commands/testnet.ts')).addTestnet
  },
  'This machine:': {
    lent: async () => (await import('./commands/lent.ts')).addLent,
    refuse: async () => (await import('./commands/refuse.ts')).addRefuse,
    config: async () => (await import('./commands/config.ts')).addConfig,
    service: async () => (await import('./commands/autostart.ts')).addAutostart
  },
  'Programs:': {
    token: async () => (await import('./commands/token.ts')).addToken,
    origin: async () => (await import('./commands/origin.ts')).addOrigin
  },
  'Other:': {
    usage: async () => (await import('./commands/usage.ts')).addUsage,
    gc: async () => (await import('./commands/gc.ts')).addGc,
    store: async () => (await import('./commands/store.ts')).addStore,
    version: async () => (await import('./commands/version.ts')).addVersion
  }
})

/** Ask for what all commands have in common, wherever they stand. */
const VERSION = ['--version', '-V']
const ABOUT_ALL = ['--help', '-h', ...VERSION]

/** What the arguments need: the one command that they name, or all, to be told or to say what was meant. */
export async function buildProgram(program: Program, args: readonly string[]): Promise<Command> {
  const root = globalProgram()
  const name = nameIn(args, root)
  const named = GROUPS.filter(([, commands]) => name !== undefined && Object.hasOwn(commands, name))
  for (const [heading, commands] of named.length > 0 ? named : GROUPS) {
    root.commandsGroup(heading)
    const wanted = Object.keys(commands).filter((each) => named.length === 0 || each === name)
    const added = await Promise.all(wanted.map((each) => commands[each]?.()))
    for (const add of added) add?.(root, program)
  }
  return root
}

/** The one command that is needed; undefined when it takes all to answer. */
function nameIn(args: readonly string[], root: Command): string | undefined {
  const [first = ''] = args
  if (args.length === 1 && VERSION.includes(first)) return 'version'
  return args.some((arg) => ABOUT_ALL.includes(arg)) ? undefined : firstWord(args, root)
}

/** The first that is no option and no option's value. */
function firstWord(args: readonly string[], { options }: Command): string | undefined {
  const valued = options.flatMap(({ required, long }) => (required && long !== undefined ? [long] : []))
  return args.find((arg, i) => !arg.startsWith('-') && !valued.includes(args[i - 1] ?? ''))
}

/** `cairn put` or `cairn ref set`, as hints name what was asked for. */
export function commandOf(args: readonly string[], root: Command): string {
  const word = firstWord(args, root)
  if (word === undefined) return 'cairn'
  const next = args[args.indexOf(word) + 1]
  const below = root.commands.find((one) => one.name() === word)?.commands
  return ['cairn', word, ...(below?.some((one) => one.name() === next) ? [next] : [])].join(' ')
}

/**
 * Has `cairn help gett` say what `cairn gett` does: commander tells nothing of a command there that it does
 * not know.
 */
export function askedOf(args: readonly string[], root: Command): readonly string[] {
  const at = args.indexOf('help')
  const word = args[at + 1]
  if (firstWord(args, root) !== 'help' || word === undefined || word.startsWith('-')) return args
  return root.commands.some((one) => one.name() === word) ? args : args.toSpliced(at, 1)
}

function globalProgram(): Command {
  return new Command('cairn')
    .description('A block store without a centre: every block on N machines, repaired by itself')
    .option('--home <DIR>', 'where the node keeps its data (CAIRN_HOME; default ~/.cairn)')
    .option('--node <URL>', 'a node to talk to; again for others to fall back on (CAIRN_NODE)', collect)
    .option('--key <NAME>', "sign names with this key instead of the node's (CAIRN_KEY; see cairn key)")
    .option('--json', 'one JSON object a line on stdout, errors included')
    .option('-q, --quiet', 'no prose, no progress')
    .option('--timeout <TIME>', 'give up after, e.g. 30s', (text) => parseDuration(text))
    .option('--no-direct', 'ask the node for every block, not also its holders (CAIRN_DIRECT=0)')
    .option('--no-color', 'no colours (NO_COLOR)')
    .helpOption('-h, --help', 'help for a command')
    .helpCommand('help [COMMAND]', 'help for a command')
    .configureHelp({ showGlobalOptions: true, subcommandTerm, commandDescription, optionDescription })
    .addHelpText('after', FOOT)
    .exitOverride()
    .configureOutput({ writeErr: () => {} }) // shown by main, in the shape of every other error
}

/**
 * The help of all commands has their names alone, and that of one command what each of its own takes: with
 * more there is no room for what they do in a terminal of 80 columns.
 */
function subcommandTerm(command: Command): string {
  const args = command.parent?.parent ? command.registeredArguments.map(argumentTerm) : []
  return [command.name(), ...args].join(' ')
}

function argumentTerm(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`
  return argument.required ? `<${name}>` : `[${name}]`
}

/** What its line among the others says, if there is no more to say. */
function commandDescription(command: Command): string {
  const [first = '', ...rest] = command.summary()
  return command.description() || (first === '' ? '' : `${first.toUpperCase()}${rest.join('')}.`)
}

/** Commander would tell what stands for a value that is left out, which is no value that a person types. */
function optionDescription(option: Option): string {
  return new Help().optionDescription(Object.create(option, { presetArg: { value: undefined } }))
}

/** Commander's own complaint, as an error with a next step; `undefined` when it was only asked for help. */
export function usageError(error: CommanderError, command: string): CairnError | undefined {
  if (error.exitCode === 0) return undefined
  if (error.code === 'commander.help') {
    return new CairnError('BAD_REQUEST', 'a command is missing', { hint: `${command} --help` })
  }
  const [, message = error.message, meant] =
    /^error: ([\s\S]*?)(?:\n\(Did you mean (?:one of )?(.*)\?\))?$/.exec(error.message) ?? []
  const dashed = /^unknown option '(-[^-].+)'$/.exec(message.trim())?.[1]
  if (dashed !== undefined && meant === undefined) {
    return new CairnError('BAD_REQUEST', message.trim(), {
      hint: `${command} --help; a name that begins with a dash stands last: ${command} ${operand(dashed)}`
    })
  }
  if (error.code === 'commander.excessArguments' && /^cairn (?:put|backup)$/.test(command)) {
    // `*.jpg` may be thousands of names
    return new CairnError('BAD_REQUEST', message.trim().replace(/(but got \d+): [\s\S]*$/, '$1'), {
      hint: `put the folder that they are in, or one at a time: ${command} --help`
    })
  }
  const known = error.code === 'commander.unknownCommand' ? command.replace(wordIn(message), '') : command
  return new CairnError('BAD_REQUEST', message.trim(), {
    hint: meant === undefined ? `${known} --help` : `did you mean ${meant}?`
  })
}

/** ` word` of `unknown command 'word'`, which has no help to ask for. */
function wordIn(message: string): string {
  return ` ${/'(.*)'/.exec(message)?.[1]}`
}

export { CommanderError }
