/** `cairn mirror`: read replicas of names on one node. */
import { resolve } from 'node:path'
import type { Mirror, Promoted } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { splitOff } from '../local/mirror-split.ts'
import { count, duration, operand, plural, quoted, safe, size } from '../output/format.ts'
import { refLine } from '../output/refs.ts'
import { parseDuration, parseSize } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addMirror(root: Command, program: Program): void {
  const mirror = root
    .command('mirror')
    .summary('manage read replicas of names: add, ls, rm, promote')
    .helpCommand(false)
  mirror
    .command('add')
    .argument('<NAME|OWNER/NAME>')
    .summary('keep a full, up-to-date copy of a name on this node')
    .description(
      'Copy every block of a name to this node, in addition to its normal replicas, and follow updates. ' +
        'The mirror serves reads, and keeps each state until the next is complete. ' +
        'With --auto, nodes mirror the name only while it is read heavily, as many as the load needs, ' +
        'and drop their copies afterwards.'
    )
    .option('--lag <TIME>', 'target for the maximum lag (default: 5s)', (text) => parseDuration(text))
    .option('--auto', 'mirror only while the name is read heavily')
    .option('--lease <TIME>', 'with --auto: how long to keep the copy afterwards (default: 10m)', (text) =>
      parseDuration(text)
    )
    .option('--wait', 'wait until the copy is complete')
    .action(act(program, add))
  mirror.command('ls').summary("list this node's mirrors and their lag").action(act(program, list))
  mirror
    .command('rm')
    .argument('<NAME|OWNER/NAME>')
    .summary('stop mirroring a name and free its space')
    .action(act(program, remove))
  mirror
    .command('promote')
    .argument('<NAME|OWNER/NAME>')
    .summary('fail a name over to its mirror, or make a copy of the mirror')
    .description(
      "Continue the name from the mirror's last complete state, with new voters. This works while every " +
        'other node is offline. All readers follow, also on nodes that return later. Updates that the ' +
        'mirror has missed are kept as a fork, which cairn status reports. ' +
        'With --name, the mirror ends and becomes a separate name instead. ' +
        'With --network new, the data is copied to a new data directory with its own network id, secret ' +
        'and key; the old network and the mirror are unchanged.'
    )
    .option('--name <NEW>', 'make a copy with this name, and leave the mirrored name unchanged')
    .addOption(new Option('--network <new>', 'create a separate network').choices(['new']))
    .option('--to <HOME>', 'with --network new: an empty or new data directory for its first node')
    .option('--capacity <SIZE>', 'with --network new: the capacity of that node', (text) => parseSize(text))
    .action(act(program, promote))
}

interface PromoteFlags {
  name?: string
  network?: 'new'
  to?: string
  capacity?: number
}

async function promote(fullSession: Session, ref: string, command: Command): Promise<void> {
  const { out, signal, ...session } = fullSession
  const { name, network, to, capacity } = command.opts<PromoteFlags>()
  if ((network === undefined) !== (to === undefined)) {
    throw new CairnError('BAD_REQUEST', '--network new and --to HOME must be used together', {
      hint: 'a new network needs an empty data directory: --network new --to HOME'
    })
  }
  if (to !== undefined) return promoteToNewNetwork(fullSession, { ref, name, home: resolve(to), capacity })
  const { mirrors } = await session.client()
  const promotion = await mirrors.promote(ref, { signal, ...omitUndefined({ name }) })
  const { ref: promoted, from, isFailover } = promotion
  out.result(promotion, () => refLine(promoted))
  const state = `sequence ${from.sequence} of ${safe(from.name)}`
  out.info(
    isFailover ? `promoted: all readers now follow ${state}` : `made a copy of ${state}, and ended the mirror`
  )
  out.info(`voters: ${promoted.electorate.map((voter) => safe(voter.name)).join(', ')}`)
  for (const line of lagText(from.behind)) out.info(line)
  if (isFailover)
    out.info(`updates that the mirror has missed are kept as a fork: cairn ref get ${operand(promoted.name)}`)
  else if (name === undefined)
    out.warn(
      `the readers of ${from.owner}/${safe(from.name)} do not follow, because only its key can fail it over`
    )
}

async function promoteToNewNetwork(
  { out, signal, ...session }: Session,
  {
    ref,
    name,
    home,
    capacity
  }: { ref: string; name: string | undefined; home: string; capacity: number | undefined }
): Promise<void> {
  const from = await session.client()
  const mirror = await from.mirrors.get(ref, { signal })
  const onProgress = (bytes: number): void => out.live.show(() => `copying: ${size(bytes)}`)
  const options = { home, name: name ?? mirror.name, ...omitUndefined({ capacity }) }
  const split = await splitOff({ from, mirror, ...options, signal, onProgress })
  const { lag, owner, name: old, whole } = mirror
  const cairn = `cairn --home ${quoted(home)}`
  const lineage = { owner, name: old, sequence: whole?.sequence, behind: lag }
  out.result({ network: split.network, home, ref: split.ref, from: lineage }, () => refLine(split.ref))
  const amount = `${plural(split.blocks, 'block')} (${size(split.bytes)})`
  out.info(`network ${split.network.slice(0, 8)}…: ${amount} in ${home}`)
  out.info(`from ${safe(old)} of ${owner}, at ${whole?.sequence}`)
  for (const line of lagText({ ...lag, updates: lag.updates ?? 0, beyond: [], begun: 0 })) out.info(line)
  out.info(`start it: ${cairn} start --listen ADDRESS`)
  out.info(`others join it with: cairn --home THEIRS join "$(${cairn} invite)"`)
}

/** Describes the primary's known updates that the mirror lacks, and how recent that knowledge is. */
function lagText({ updates, ms, heardMs, beyond: roots, begun }: Promoted['behind']): string[] {
  const lastReply =
    heardMs === undefined
      ? 'no contact with its voters since this node started: there may be more updates'
      : `last contact with its voters was ${duration(heardMs)} ago: later updates are unknown`
  if (updates === 0 && begun === 0) return ['no known update is missing', lastReply]
  const lines = [`missing: ${plural(updates, 'update')}, the first seen ${duration(ms)} ago`]
  for (const { sequence, root } of roots) lines.push(`  ${sequence}  ${root?.toString() ?? '(removed)'}`)
  if (begun > 0) lines.push(`  and ${plural(begun, 'proposal')} not known to have reached a quorum`)
  return [...lines, lastReply]
}

interface AddOptions {
  lag?: number
  auto?: boolean
  lease?: number
  wait?: boolean
}

async function add({ out, signal, ...session }: Session, ref: string, command: Command): Promise<void> {
  const { lag, lease, ...opts } = command.opts<AddOptions>()
  const { auto = false, wait } = opts
  if (lease !== undefined && !auto) throw new CairnError('BAD_REQUEST', '--lease requires --auto')
  const { mirrors } = await session.client()
  let mirror = await mirrors.add(ref, { signal, auto, ...omitUndefined({ lagMs: lag, leaseMs: lease }) })
  if (wait === true) {
    const onProgress = (now: Mirror): void => out.live.show(() => `${safe(now.name)}  ${phaseText(now)}`)
    mirror = await mirrors.waitFor(mirror, { signal, onProgress })
  }
  out.result(mirror, () => `${safe(mirror.name)}  ${contentText(mirror)}`)
  if (wait !== true && mirror.whole === undefined && !auto)
    out.info('check its progress with cairn mirror ls')
}

async function list({ out, signal, ...session }: Session): Promise<void> {
  const mirrors = await (await session.client()).mirrors.list({ signal })
  if (mirrors.length === 0) return out.info('No mirrors on this node. Add one: cairn mirror add NAME')
  const columns = ['NAME', '>SEQ', '>PRIMARY', '>LAG', '>UPDATES', '>BLOCKS', '>SIZE', 'STATE']
  await out.list(mirrors, columns, (one) => [
    safe(one.name),
    String(one.whole?.sequence ?? '-'),
    one.primary === undefined ? '-' : `${one.primary.sequence}${one.primary.root ? '' : ' (removed)'}`,
    duration(one.lag.ms),
    String(one.lag.updates ?? '-'),
    count(one.whole?.blocks ?? 0),
    size(one.whole?.bytes ?? 0),
    phaseText(one)
  ])
}

async function remove({ out, signal, ...session }: Session, ref: string): Promise<void> {
  const removed = await (await session.client()).mirrors.rm(ref, { signal })
  out.result(removed, () => `${safe(removed.name)} is no longer mirrored here`)
}

/** Voter silence after which the lag is flagged as stale, ms: three polls at the longest interval. */
const QUIET_MS = 45_000

/** True for an automatic mirror without demand. Blocks from an earlier run are being dropped, or are gone. */
function isIdle({ lease, whole, phase }: Mirror): boolean {
  return lease?.leftMs === 0 && whole === undefined && phase !== 'fetching'
}

function phaseText(mirror: Mirror): string {
  const { phase, reason, fetching, lag, lease } = mirror
  const lastReply =
    lag.heardMs === undefined
      ? ', no contact with its voters yet'
      : `, no contact with its voters for ${duration(lag.heardMs)}`
  const quiet = lag.heardMs === undefined || lag.heardMs > QUIET_MS ? lastReply : ''
  if (isIdle(mirror)) return 'waiting for read demand'
  if (phase === 'resting') return `waiting to try again: ${safe(reason ?? '')}`
  if (phase === 'fetching' && fetching !== undefined) {
    return `fetching ${fetching.sequence}: ${plural(fetching.blocks, 'block')} (${size(fetching.bytes)})`
  }
  return `${phase}${lease === undefined ? '' : `, for ${duration(lease.leftMs)} more`}${quiet}`
}

function contentText(mirror: Mirror): string {
  const { whole, fetching } = mirror
  if (isIdle(mirror)) return 'will be mirrored when it is read heavily'
  if (whole === undefined) return fetching === undefined ? 'no data yet' : 'fetching'
  return `${whole.sequence} complete: ${plural(whole.blocks, 'block')} (${size(whole.bytes)})`
}
