/** Options shared by several commands, and their conversion to a `NodePlan`. */

import { resolve } from 'node:path'
import { LIFETIME_MAX_MS, omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { hasDesktop } from '../local/desktop-notification.ts'
import type { NodePlan } from '../local/run-node.ts'
import { type DiskSpec, parseDisk, withHome } from '../session/disk-spec.ts'
import {
  addEgressLimit,
  collect,
  type EgressLimits,
  parseAddressRange,
  parseAdvertise,
  parseChunker,
  parseCount,
  parseDuration,
  parseFilesAddress,
  parseHost,
  parseHostname,
  parseListen,
  parseMaxOffline,
  parsePort,
  parseRate,
  parseReplicas,
  parseSeed,
  parseSize
} from '../session/parse.ts'
import { readS3Variables } from '../session/s3-variables.ts'
import { type RuleFlags, rulesOf } from '../session/seat-rules.ts'
import {
  mergeServing,
  readServing,
  type ServingSettings,
  servingIn,
  servingPlan
} from '../session/serving.ts'
import { type Session, setting } from '../session/session.ts'
import { variableOf } from '../session/settings-table.ts'

/** Linux's largest process id. */
const PID_MAX = 2 ** 22

export interface StartOptions extends RuleFlags {
  open?: boolean
  friends?: boolean
  local?: boolean
  detach?: boolean
  join?: string
  inviteFile?: string
  founder?: string
  whilePid?: number
  logFile?: string
  new?: boolean
  disk?: DiskSpec[]
  indexDir?: string | false
}

/** File selection options of every command that builds a tree. */
export function treeFlags(command: Command): Command {
  return command
    .option('--hidden', 'include hidden files')
    .option(
      '--exclude <PATTERN>',
      'exclude paths that match a .gitignore pattern (repeatable; see also .cairnignore files)',
      collect
    )
    .option('--preserve', 'store modes and modification times (changes the CID)')
}

/** An option that can also be set by its `CAIRN_…` environment variable. */
export function settable(
  flags: string,
  description: string,
  parse: (text: string) => unknown = String
): Option {
  const name = /^--([\w-]+)/.exec(flags)?.[1] ?? ''
  return new Option(flags, description).env(variableOf(name)).argParser((text) => parse(text))
}

export function chunkerOption(): Option {
  const description =
    'fixed (default; the CIDs of IPFS), or cdc: cut by content, so that insertions store little'
  return new Option('--chunker <NAME>', description).argParser(parseChunker)
}

export function replicasOption(): Option {
  return settable('--replicas <N>', 'number of copies of every block', parseReplicas)
}

/** The options that `start` and `join` have in common. */
export function nodeFlags(command: Command): Command {
  command
    .option('-d, --detach', 'run in the background until cairn stop')
    .option(
      '--listen <ADDRESS>',
      'address for other nodes, e.g. 4001, IP:4001 or NAME:4001 (repeatable; default: loopback)',
      (text, all) => [...((all as unknown as string[] | undefined) ?? []), ...parseListen(text)]
    )
    .option(
      '--advertise <HOST[:PORT]>',
      'name or address that other nodes dial (repeatable; default: that of --listen)',
      (text, all: string[] | false | undefined) => collect(parseAdvertise(text), all || [])
    )
    .option(
      '--seed <HOST:PORT>',
      "also look for this network's nodes there, whatever their ids (repeatable)",
      (text, all: string[] | false | undefined) => collect(parseSeed(text), all || [])
    )
    .addOption(new Option('--port-mapping').hideHelp())
    .option('--no-port-mapping', 'never ask the router to forward a port (remembered until --port-mapping)')
    .addOption(new Option('--no-advertise').hideHelp())
    .addOption(new Option('--no-seed').hideHelp())
    .addOption(settable('--bulk-port <PORT>', 'port for block transfers (default: any free port)', parsePort))
  return servingFlags(command)
    .addOption(
      settable(
        '--capacity <SIZE>',
        'disk space limit, e.g. 200GB, or 0 to store nothing (default: half of the free space)',
        parseSize
      )
    )
    .option(
      '--disk <PATH[:SIZE]>',
      'store blocks in this folder, e.g. /mnt/a:4TB (repeatable, remembered; see cairn disk)',
      (text, all) => [...((all as unknown as DiskSpec[] | undefined) ?? []), parseDisk(text)]
    )
    .option('--index-dir <DIR>', 'keep the indexes in this folder, e.g. on an SSD (remembered)', withHome)
    .addOption(new Option('--no-index-dir').hideHelp())
    .option(
      '--lend <SIZE/TIME>',
      'limit uploads to other nodes, e.g. 1TB/month or 5GB/hour (repeatable, remembered; default: none)',
      (text, before: EgressLimits | undefined) => addEgressLimit(before ?? {}, text)
    )
    .addOption(settable('--zone <ZONE>', 'failure domain, e.g. a building or rack'))
    .addOption(settable('--name <NAME>', 'node name (default: two generated words)'))
    .option('--new', "create a new node even if the previous node's disk is not mounted")
    .option('--mdns', 'discover nodes on the local network')
    .option('--local', 'allow private addresses in a public network')
    .addOption(
      settable(
        '--max-offline <TIME>',
        'how long this node may be off before its copies are replaced ' +
          '(remembered; default: 3d among friends, otherwise 0)',
        parseMaxOffline
      )
    )
    .addOption(
      settable(
        '--repair-delay <TIME>',
        'delay before repairing a block that lacks one copy (default: 15s)',
        parseDuration
      )
    )
    .addOption(
      settable(
        '--repair-rate <RATE>',
        'limit repair downloads, e.g. 20MB/s or 50Mbit/s (default: none)',
        parseRate
      )
    )
    .addOption(
      new Option('--while-pid <PID>', 'stop when this process exits')
        .argParser((text) => parseCount(text, 'a process id', { least: 1, most: PID_MAX }))
        .hideHelp()
    )
    .addOption(settable('--log-file <FILE>', 'append all output to this file, and rotate it').hideHelp())
}

/** Options of the node's servers. Those in `SERVING` are remembered until their `--no-` form is given. */
function servingFlags(command: Command): Command {
  command
    .addOption(settable('--port <PORT>', 'HTTP port (default: 7401, or any free port)', parsePort))
    .addOption(
      settable(
        '--host <ADDRESS>',
        'address of the HTTP API, web UI and S3; 0.0.0.0 for all (default: 127.0.0.1)',
        parseHost
      )
    )
  tlsFlags(command)
    .option('--free-reads', 'allow reads by CID without a token, also from other machines')
    .option(
      '--origin <ORIGIN>',
      'allow requests from this web origin, e.g. https://app.example (repeatable)',
      collect
    )
    .option('--s3', 'also serve the S3 API')
    .addOption(settable('--s3-port <PORT>', 'S3 port (default: 7480, or any free port)', parsePort))
    .option('--s3-stale-reads', 'without a quorum, serve S3 reads from the last known state')
    .option(
      '--trusted-proxy <ADDRESS>',
      'IP address or range of a reverse proxy in front of S3 (repeatable)',
      (text: string, all: string[] | false | undefined) => collect(parseAddressRange(text), all || [])
    )
    .option('--access-log <FILE>', 'append a JSON line for each S3 request')
    .addOption(
      settable(
        '--files [ADDRESS]',
        'serve unencrypted files by URL; names need a token (default: 127.0.0.1:7490)',
        parseFilesAddress
      ).preset('true')
    )
    .addOption(
      settable(
        '--links [ADDRESS]',
        'serve share links, and nothing else (default: 0.0.0.0:7491)',
        parseFilesAddress
      ).preset('true')
    )
  for (const name of ['s3', 'trusted-proxy', 'access-log', 'files', 'links'])
    command.addOption(new Option(`--no-${name}`).hideHelp())
  return command.addHelpText(
    'after',
    '\nAddresses, host names, TLS, S3, --files and --links are remembered. Turn one off\n' +
      'with its --no- form, such as --no-s3 or --no-tls.'
  )
}

/** Host names and TLS, which `cluster start` has too. */
export function tlsFlags(command: Command): Command {
  const names = (text: string, all: string[] | false | undefined) => collect(parseHostname(text), all || [])
  command
    .option('--hostname <NAME>', 'name by which clients reach the node (repeatable)', names)
    .option('--s3-domain <HOST>', 'S3 host name; BUCKET.HOST addresses a bucket (repeatable)', names)
    .option('--tls', 'serve HTTPS with a self-signed certificate')
    .addOption(
      settable('--tls-cert <FILE>', 'serve HTTPS with this PEM certificate; reloaded when it changes')
    )
    .addOption(settable('--tls-key <FILE>', 'PEM private key of --tls-cert'))
  for (const name of ['hostname', 's3-domain', 'tls'])
    command.addOption(new Option(`--no-${name}`).hideHelp())
  return command
}

/** The options that were given as flags, and not through the environment. */
function typedFlags(command: Command): [string, unknown][] {
  return Object.entries(command.opts()).filter(([key]) => command.getOptionValueSource(key) === 'cli')
}

export function servingFlagsOf(command: Command): ServingSettings {
  return servingIn(Object.fromEntries(typedFlags(command)), '.')
}

/** The settings that a node forgets when it stops. */
const UNREMEMBERED = ['bulkPort', 'freeReads', 'mdns', 'origin', 'repairDelay', 'repairRate', 's3StaleReads']

const PLANNED = [
  ...(['listen', 'freeReads', 'origin', 'bulkPort', 'portMapping'] as const),
  ...(['capacity', 'lend', 'uploadRate', 'zone', 'name', 'mdns', 's3StaleReads', 'encrypt'] as const)
]

/** The options that apply to every start, not only the first. */
export async function nodePlan(session: Session, command: Command): Promise<NodePlan> {
  const { whilePid, new: anew, local } = command.opts<StartOptions>()
  const plan: Record<string, unknown> = { home: session.home, whilePid, anew, local }
  for (const key of PLANNED) plan[key] = setting(session, command, key)
  // The --no- forms give false. An empty list replaces the remembered one.
  const list = (value: string[] | false | undefined) => (value === false ? [] : value)
  plan.advertise = list(setting(session, command, 'advertise'))
  plan.seeds = list(setting(session, command, 'seed'))
  plan.maxOfflineMs = setting(session, command, 'maxOffline')
  plan.repairDelayMs = setting(session, command, 'repairDelay')
  plan.repairBytesPerSecond = setting(session, command, 'repairRate')
  plan.flags = Object.fromEntries(typedFlags(command).filter(([key]) => UNREMEMBERED.includes(key)))
  const { notifyUrl: url, notifyCommand, notifyMail: mail, notifyDesktop = true } = session.settings
  const desktop = (notifyDesktop && hasDesktop()) || undefined
  const notify = omitUndefined({ url, command: notifyCommand, mail, desktop })
  if (Object.keys(notify).length > 0) plan.notify = notify
  const { home, settings } = session
  const flags = servingIn(command.opts(), '.')
  if (flags.s3 !== false) plan.s3Variables = await readS3Variables(process.env)
  const implied = plan.s3Variables === undefined ? {} : { s3: true }
  const sources = [flags, implied, servingIn(settings, home), await readServing(home)]
  const serving = { ...servingPlan(mergeServing(...sources)), remember: servingFlagsOf(command) }
  return { ...omitUndefined(plan), ...diskPlan(session, command), ...serving } as unknown as NodePlan
}

/** Paths in `cairn.toml` are relative to the data directory. A flag overrides the file's size. */
function diskPlan({ home, settings }: Session, command: Command): Pick<NodePlan, 'disks' | 'indexDir'> {
  const { disk = [], indexDir } = command.opts<StartOptions>()
  const listed = (settings.disk ?? []).map((one) => ({ ...one, path: resolve(home, one.path) }))
  const disks = [...listed, ...disk]
  return omitUndefined({
    disks: disks.length === 0 ? undefined : disks,
    indexDir: indexDir ?? (settings.indexDir && resolve(home, settings.indexDir))
  })
}

export async function creation(session: Session, command: Command): Promise<Pick<NodePlan, 'create'>> {
  const flags = command.opts<StartOptions>()
  const replicas = setting(session, command, 'replicas')
  const rules = rulesOf(flags)
  const open = flags.open === true || rules !== undefined
  return { create: { open, ...omitUndefined({ personal: flags.friends, replicas, rules }) } }
}

export const RETAINED_MAX = 16

const OF_NAMES = 'expire this long after the last update, e.g. 30d; 0 for never'

export function lifetimeOption(description = OF_NAMES): Option {
  return new Option('--lifetime <TIME>', description).argParser((text) =>
    text === '0' ? 0 : parseDuration(text, 'a lifetime', LIFETIME_MAX_MS)
  )
}

export function keepOption(): Option {
  return new Option('--keep <K>', 'number of earlier states to keep (default: 1)').argParser((text) =>
    parseCount(text, 'a number of states', { least: 0, most: RETAINED_MAX })
  )
}
