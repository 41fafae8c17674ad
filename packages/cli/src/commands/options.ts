/** Options that several commands share, and how they become the plan of a node. */

import { given, LIFETIME_MAX_MS } from '@cairn/core'
import { type Command, Option } from 'commander'
import type { NodePlan } from '../local/run-node.ts'
import {
  collect,
  type LendingLimits,
  parseCount,
  parseDuration,
  parseFilesAddress,
  parseHost,
  parseLending,
  parseListen,
  parsePort,
  parseReplicas,
  parseSize
} from '../session/parse.ts'
import { type RuleFlags, rulesOf } from '../session/seat-rules.ts'
import { type Session, setting } from '../session/session.ts'
import { variableOf } from '../session/settings-table.ts'

/** Linux's largest process id. */
const PID_MAX = 2 ** 22

export interface StartOptions extends RuleFlags {
  open?: boolean
  local?: boolean
  detach?: boolean
  join?: string
  whilePid?: number
  new?: boolean
}

/** Which entries of a directory are taken, and what of them: the same for all that make a tree. */
export function treeFlags(command: Command): Command {
  return command
    .option('--hidden', 'take hidden files too')
    .option(
      '--exclude <PATTERN>',
      'leave out what matches, as a line of .gitignore; again for more (also: .cairnignore files)',
      collect
    )
    .option('--preserve', 'keep modes and times, too: the CID is another than without')
}

/** An option that a variable stands for, too. */
export function settable(flags: string, about: string, parse: (text: string) => unknown = String): Option {
  const name = /^--([\w-]+)/.exec(flags)?.[1] ?? ''
  return new Option(flags, about).env(variableOf(name)).argParser((text) => parse(text))
}

export function replicasOption(): Option {
  return settable('--replicas <N>', 'copies of every block', parseReplicas)
}

/** The options that `start` and `join` have in common. */
export function nodeFlags(command: Command): Command {
  return command
    .option('-d, --detach', 'return once it is up; it outlives the terminal, and cairn stop ends it')
    .option(
      '--listen <ADDRESS>',
      'where members reach it, e.g. 0.0.0.0:4001; again for more (loopback)',
      (text, all) => collect(parseListen(text), all as unknown as string[] | undefined)
    )
    .addOption(
      settable('--bulk-port <PORT>', 'where members send each other blocks (any free one)', parsePort)
    )
    .addOption(settable('--port <PORT>', 'of the HTTP interface (7401, or any free one)', parsePort))
    .addOption(
      settable('--host <ADDRESS>', 'of the HTTP interface; others reach it there (127.0.0.1)', parseHost)
    )
    .option('--free-reads', 'whoever reaches the HTTP interface may read without the token')
    .option(
      '--origin <ORIGIN>',
      'pages there may call this node, e.g. https://app.example; again for more (also: cairn origin add)',
      collect
    )
    .option('--s3', 'serve the names as S3 buckets, too')
    .addOption(settable('--s3-port <PORT>', 'of S3 (7480, or any free one)', parsePort))
    .addOption(
      settable(
        '--files [ADDRESS]',
        'serve files by URL, here or at e.g. 0.0.0.0:7490 (127.0.0.1:7490)',
        parseFilesAddress
      ).preset('true')
    )
    .addOption(
      settable(
        '--capacity <SIZE>',
        'at most so much of the disk, e.g. 200GB (half of what is free)',
        parseSize
      )
    )
    .option(
      '--lend <SIZE/TIME>',
      'at most so much of the line to others, e.g. 50GB/day, 5GB/hour; again for both (what they ask for)',
      (text, before) => ({ ...(before as unknown as LendingLimits | undefined), ...parseLending([text]) })
    )
    .addOption(settable('--zone <ZONE>', 'what fails together: a house, a rack'))
    .addOption(settable('--name <NAME>', 'what people call it (two words of its own)'))
    .option('--new', 'make a new node here even where the disk of the one before is not mounted')
    .option('--mdns', 'find members on the local network, and be found')
    .option('--local', 'a public network on this machine or in this house: use private addresses')
    .addOption(
      settable(
        '--repair-delay <TIME>',
        'before this node repairs a block that lacks one copy (15s)',
        parseDuration
      )
    )
    .addOption(
      new Option('--while-pid <PID>', 'stop when that process ends')
        .argParser((text) => parseCount(text, 'a process id', { least: 1, most: PID_MAX }))
        .hideHelp()
    )
}

export const PLANNED = [
  ...(['listen', 'port', 'host', 'freeReads', 'files', 'origin', 'bulkPort'] as const),
  ...(['capacity', 'lend', 'zone', 'name', 'mdns', 's3', 's3Port', 'encrypt'] as const)
]

/** The parts of the plan that a later start needs too. */
export async function nodePlan(session: Session, command: Command): Promise<NodePlan> {
  const { whilePid, new: anew, local } = command.opts<StartOptions>()
  const plan: Record<string, unknown> = { home: session.home, whilePid, anew, local }
  for (const key of PLANNED) plan[key] = setting(session, command, key)
  plan.repairDelayMs = setting(session, command, 'repairDelay')
  const { notifyUrl: url, notifyCommand, notifyMail: mail } = session.settings
  const notify = given({ url, command: notifyCommand, mail })
  if (Object.keys(notify).length > 0) plan.notify = notify
  return given(plan) as unknown as NodePlan
}

export async function creation(session: Session, command: Command): Promise<Pick<NodePlan, 'create'>> {
  const flags = command.opts<StartOptions>()
  const replicas = setting(session, command, 'replicas')
  const rules = rulesOf(flags)
  return { create: { open: flags.open === true || rules !== undefined, ...given({ replicas, rules }) } }
}

export const KEEP_MAX = 16

const OF_NAMES = 'how long the name keeps it, from each update on, e.g. 30d; 0: without end'

export function lifetimeOption(about = OF_NAMES): Option {
  return new Option('--lifetime <TIME>', about).argParser((text) =>
    text === '0' ? 0 : parseDuration(text, 'a lifetime', LIFETIME_MAX_MS)
  )
}

export function keepOption(): Option {
  return new Option('--keep <K>', 'how many earlier states the name keeps (1)').argParser((text) =>
    parseCount(text, 'a number of roots', { least: 0, most: KEEP_MAX })
  )
}
