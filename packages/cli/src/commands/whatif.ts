/** `cairn whatif`: predicts the copies and quorums that losing nodes or zones would cost. */
import type { Affected, PeerInfo, Safety, WhatIf } from '@cairn/client'
import { leastCopies } from '@cairn/client/internal'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { count, plural, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { belowText } from './status.ts'

/** Limit on the pins and names shown. `--json` lists all. */
const SHOWN_MAX = 20

const VERDICTS = {
  healthy: 'healthy',
  'under-replicated': 'fewer copies',
  'at-risk': 'one copy left',
  lost: 'unreadable'
} as const

/** Nodes and zones checked without `--lose`. Each takes one network-wide survey. */
const CASES_MAX = 64

export function addWhatif(root: Command, program: Program): void {
  root
    .command('whatif')
    .option('--lose <WHAT>', 'comma-separated nodes or zones to lose at the same time')
    .summary('show the effect of losing nodes or zones')
    .description(
      'Changes nothing. Shows which data would be lost or under-replicated, and which names would have no ' +
        'quorum. Without --lose, checks each node and each zone separately. Exits with 7 if data would be ' +
        'lost, and with 6 if it would have too few copies or no quorum.'
    )
    .action(act(program, whatif))
}

async function whatif(session: Session, command: Command): Promise<number> {
  const { out, signal } = session
  const { lose: requested } = command.opts<{ lose?: string }>()
  const client = await session.client()
  const peers = await client.peers()
  if (requested === undefined) return checkSingleLosses(session, peers)
  const lose = losses(requested, peers)
  const onProgress = ({ done, total }: { done: number; total: number }): void =>
    out.live.show(() => `looking at ${plural(total, 'pin or name', 'pins and names')}: ${count(done)}`)
  const result = await client.admin.whatIf(lose, { signal, onProgress })
  out.report(plain(result), () => whatIfText(result))
  return exitOf(result)
}

/**
 * Parses `--lose`. The prefix `node:` or `zone:` is optional if the name is unambiguous. @throws BAD_REQUEST
 */
export function losses(text: string, peers: readonly Named[]): string[] {
  const lose = text
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '')
  if (lose.length === 0) throw notFound(text, 'neither a node nor a zone')
  return lose.map((one) => {
    if (/^(node|zone):./.test(one)) return one
    const isNode = peers.some(({ id, name }) => id === one || name === one)
    const isZone = peers.some(({ zone }) => zone === one)
    if (isNode !== isZone) return `${isNode ? 'node' : 'zone'}:${one}`
    throw notFound(one, isNode ? 'both a node and a zone' : 'neither a node nor a zone')
  })
}

type Named = Pick<PeerInfo, 'id' | 'name' | 'zone'>

function notFound(what: string, why: string): CairnError {
  return new CairnError('BAD_REQUEST', `--lose ${safe(what)}: ${why}`, {
    hint: 'for example --lose node:amber-fox,zone:attic; cairn peers lists them'
  })
}

/** Checks the loss of each online node, and of each zone with several nodes. */
async function checkSingleLosses(
  { out, signal, ...session }: Session,
  peers: readonly PeerInfo[]
): Promise<number> {
  const singles = singleLosses(peers)
  if (singles.length > CASES_MAX) {
    throw new CairnError(
      'BAD_REQUEST',
      `too many nodes and zones to check one by one: ${count(singles.length)}`,
      {
        hint: 'choose some: cairn whatif --lose amber-fox'
      }
    )
  }
  const client = await session.client()
  const results: (Safety & { lose: string })[] = []
  let worst: number = EXIT.ok
  async function* simulateLosses(): AsyncGenerator<Safety & { lose: string }, void> {
    for (const [done, { lose, what }] of singles.entries()) {
      out.live.show(() => `${count(done)} of ${plural(singles.length, 'loss', 'losses')} looked at`)
      const safety = await client.admin.safetyWithout([what], { signal })
      const exit = exitOf({ network: safety, affected: [] })
      if (worst !== EXIT.integrity && exit !== EXIT.ok) worst = exit
      results.push({ ...safety, lose })
      yield { ...safety, lose }
    }
  }
  const columns = ['WITHOUT', '>NO COPY LEFT', '>ONE COPY LEFT', 'RESULT']
  await out.list(simulateLosses(), columns, ({ lose, ...safety }) => {
    return [safe(lose), leftText(safety, 0), leftText(safety, 1), resultText(safety)]
  })
  for (const line of conclusions(results, peers)) out.info(line)
  out.info('To test several losses and list the affected files: cairn whatif --lose NAME,NAME')
  return worst
}

interface SingleLoss {
  /** Label in the table. */
  lose: string
  /** Selector sent to the node. */
  what: string
}

export function singleLosses(peers: readonly PeerInfo[]): SingleLoss[] {
  const online = peers.filter(({ state }) => state === 'alive')
  const nodes = online.map(({ id, name }) => ({ lose: name ?? id, what: `node:${id}` }))
  const zones = [...Map.groupBy(online, ({ zone }) => zone)]
    .filter(([zone, members]) => zone !== undefined && members.length > 1)
    .map(([zone]) => ({ lose: `zone:${zone}`, what: `zone:${zone}` }))
  return [...nodes, ...zones]
}

function leftText({ byCopies, bytesByCopies }: Safety, copies: number): string {
  const blocks = byCopies[copies] ?? 0
  return blocks === 0 ? '-' : `${plural(blocks, 'block')} (${size(bytesByCopies[copies] ?? 0)})`
}

const losesQuorum = ({ nameProblems = [] }: Safety) =>
  nameProblems.some(({ problem }) => problem === 'no-quorum')

/** The outcome of one loss: `readable, with 2 of 3 copies`. */
export function resultText(safety: Safety): string {
  const { verdict, wanted, reason, nameProblems = [] } = safety
  const fewest = leastCopies(safety)
  if (fewest === 0) return 'data is lost'
  if (losesQuorum(safety)) return 'some names have no quorum'
  if (fewest < wanted) return `readable, with ${fewest} of ${wanted} copies`
  return verdict === 'healthy' || nameProblems.length > 0 ? 'all copies remain' : safe(reason)
}

/** What the losses mean together, and why the exit code is not 0. */
export function conclusions(
  results: readonly (Safety & { lose: string })[],
  peers: readonly PeerInfo[]
): string[] {
  const labelsOf = (some: typeof results) => some.map(({ lose }) => safe(lose)).join(' or ')
  const lost = results.filter(({ verdict }) => verdict === 'lost')
  const blocked = results.filter(losesQuorum)
  const lines = [
    lost.length === 0
      ? 'No data would be lost with any one of these.'
      : `Data would be lost without ${labelsOf(lost)} (exit code ${EXIT.integrity}).`
  ]
  if (blocked.length > 0)
    lines.push(`Some names or buckets would have no quorum without ${labelsOf(blocked)}.`)
  const short = results.find(({ repairing }) => repairing.blocks > 0)
  if (lost.length > 0 || short === undefined) return lines
  const left = peers.filter(({ state }) => state === 'alive').length - 1
  const until =
    left < short.wanted
      ? `until a node joins or comes back, because ${plural(left, 'node')} cannot hold ${short.wanted} copies`
      : 'until repair has replaced them'
  return [...lines, `Some copies would be missing (exit code ${EXIT.underReplicated}) ${until}.`]
}

function exitOf({ network, affected }: Pick<WhatIf, 'network' | 'affected'>): number {
  const verdicts = [network, ...affected].map(({ verdict }) => verdict)
  if (verdicts.includes('lost')) return EXIT.integrity
  return verdicts.every((verdict) => verdict === 'healthy') ? EXIT.ok : EXIT.underReplicated
}

function plain({ network, affected, omitted, roots }: WhatIf): object {
  const shown = affected.map(
    ({ names, root, verdict, wanted, blocks, bytes, byCopies, bytesByCopies, lost }) => {
      const counts = { wanted, blocks, bytes, byCopies, bytesByCopies }
      return { names, root, verdict, ...counts, lost }
    }
  )
  return { network, affected: shown, omitted, roots }
}

export function whatIfText({ network, affected, omitted = 0, roots }: WhatIf): string {
  const below = belowText(network)
  const lines = [
    safe(network.reason),
    `  of ${plural(network.blocks, 'block')} (${size(network.bytes)})${below === '' ? '' : `: ${below}`}`
  ]
  for (const { title, problem, voters, offline } of network.nameProblems ?? []) {
    if (problem === 'no-quorum')
      lines.push(
        `  no quorum: ${safe(title)} (${voters - offline.length} of ${plural(voters, 'voter')} left)`
      )
  }
  if (affected.length === 0)
    lines.push(`  none of ${plural(roots, 'pin or name', 'pins and names')} would have too few copies`)
  for (const one of affected.slice(0, SHOWN_MAX)) lines.push(...affectedText(one))
  if (affected.length > SHOWN_MAX) {
    const listed = omitted === 0 ? 'them all' : `the worst ${count(affected.length)}`
    lines.push(`  and ${count(affected.length + omitted - SHOWN_MAX)} more: --json lists ${listed}`)
  }
  return lines.join('\n')
}

function affectedText(one: Affected): string[] {
  const { names, root, verdict, byCopies, lost } = one
  const head = `  ${VERDICTS[verdict]}: ${safe(names.join(', '))}  ${root}`
  const lines = [head, `    of ${plural(one.blocks, 'block')} (${size(one.bytes)}): ${belowText(one)}`]
  if (lost.length === 0) return lines
  const more = (byCopies[0] ?? 0) - 1
  return [...lines, `    no copy of ${lost[0]}${more > 0 ? ` and ${count(more)} more` : ''}`]
}
