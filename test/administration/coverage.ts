/**
 * Classification of all commands, API routes and S3 operations, taken from their tables. Each must be run by
 * a step, unless it is listed here, or its method is GET or HEAD.
 */
import { ROUTES, S3_OPERATIONS } from '@cairn/gateway'
import { buildProgram } from '../../packages/cli/test/support/internals.ts'

const commands = (names: string): string[] => names.split(/,\s+/).map((name) => `command ${name}`)

/** These change nothing on any node, apart from its cache. */
const READ_ONLY = [
  ...commands(`backup ls, backup versions, backup diff, backup restore, restore, get, cat, ls, trash ls,
    cid, car export, ref get, ref ls, ref watch, ref log, ref diff, mirror ls, key ls, key export, s3 keys ls,
    stat, find, sums, verify, receipts check, network show, network peers, peers, doctor, status, whatif,
    cluster status, disk ls, config show, service status, token ls, origin ls, usage, store export,
    pin ls, version, backup find, backup confirm, backup sample, store restore`),
  ...['route blocks', 'route prove', 'route check-quota', 'route count-copies', 'route cache-tree-blocks']
]

/** These start or end processes, and have tests of their own. The steps start their nodes in this process. */
const PROCESSES = commands(`start, join, s3, cluster start, cluster stop, cluster kill, cluster add, testnet,
  testnet part, service install, service remove`)

/** Only a network of friends has these. `test/simulation/locks.ts` runs them. */
const AMONG_FRIENDS = [...commands('backup unlock, key replace'), 'route lift-locks']

type Command = Awaited<ReturnType<typeof buildProgram>>

/** A command with subcommands counts itself only if it has arguments or options. */
function pathsBelow({ commands: children }: Command, prefix: string): string[] {
  return children.flatMap((command) => {
    const path = `${prefix} ${command.name()}`
    const isGroup =
      command.commands.length > 0 && command.options.length + command.registeredArguments.length === 0
    return [...(isGroup ? [] : [path]), ...pathsBelow(command, path)]
  })
}

/** Each as `command backup ls`. */
export const COMMANDS = pathsBelow(await buildProgram({ streams: process, exit: 0 }, []), 'command')

export function commandIn(line: string): string {
  const found = COMMANDS.findLast((path) => `command ${line} `.startsWith(`${path} `))
  if (found === undefined) throw new RangeError(`no such command: ${line}`)
  return found
}

/** What is neither run nor listed, and what is listed but does not exist. */
export function unclassified(used: ReadonlySet<string>): string[] {
  const isRead = (method: string) => /^(GET|HEAD)\b/.test(method)
  const all = [
    ...COMMANDS,
    ...ROUTES.flatMap(({ name, method }) => (isRead(method) ? [] : `route ${name}`)),
    ...S3_OPERATIONS.flatMap(({ name, route }) => (isRead(route) ? [] : `s3 ${name}`))
  ]
  const listed = [...READ_ONLY, ...PROCESSES, ...AMONG_FRIENDS]
  return [
    ...all.filter((one) => !used.has(one) && !listed.includes(one)),
    ...listed.filter((one) => !all.includes(one))
  ]
}
