/**
 * Paths and repair rates for the map of the web UI. Each node reports only what it has measured itself. The
 * nodes of a private network answer each other by RPC; in other networks a node knows only its own.
 */
import {
  list,
  MEMBER_LIMITS,
  optional,
  type PeerId,
  peerIdCodec,
  repairSources,
  struct,
  varint
} from '@cairn/core'
import type { NodePath, NodeRepair, Traffic } from '../api/traffic.ts'
import { NO_CONTENT, privatePeers, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import { peersOf } from './peer-list.ts'

type TrafficDeps = QueryDeps & Parameters<typeof peersOf>[0]

/** Sources that a node names, so that the answers of all nodes grow only linearly with their number. */
const SOURCES_MAX = 3

const PATH = struct({
  to: peerIdCodec,
  via: optional(peerIdCodec),
  rttMicros: optional(varint),
  bytesPerSecond: optional(varint)
})

const PATHS = { subject: 'paths', request: NO_CONTENT, response: list(PATH, MEMBER_LIMITS.members) }

const REPAIR = {
  subject: 'repair-sources',
  request: NO_CONTENT,
  response: struct({
    bytesPerSecond: varint,
    sources: list(struct({ peer: peerIdCodec, bytesPerSecond: varint }), SOURCES_MAX)
  })
}

export function serveTraffic(shell: TrafficDeps): void {
  if (!shell.claimer.shared) return
  serveQuery(shell, REPAIR, () => ownRepair(shell))
  serveQuery(shell, PATHS, () =>
    ownPaths(shell).map(({ to, via, rttMs, bytesPerSecond }) => ({
      to,
      via,
      rttMicros: rttMs && Math.round(1_000 * rttMs),
      bytesPerSecond: bytesPerSecond && Math.round(bytesPerSecond)
    }))
  )
}

export async function trafficOf(shell: TrafficDeps, from: PeerId = shell.id): Promise<Traffic> {
  const [paths, { answers }] = await Promise.all([pathsFrom(shell, from), queryNodes(shell, REPAIR, {})])
  const repairs = [[shell.id, ownRepair(shell)] as const, ...answers]
    .map(([id, repair]) => ({ id, ...repair }))
    .filter(({ bytesPerSecond }) => bytesPerSecond > 0)
  return { paths, repairs }
}

async function pathsFrom(shell: TrafficDeps, from: PeerId): Promise<NodePath[] | undefined> {
  if (from === shell.id) return ownPaths(shell)
  if (!privatePeers(shell).includes(from)) return undefined
  const { answers } = await queryNodes(shell, PATHS, {}, [from])
  return answers
    .get(from)
    ?.map(({ rttMicros, ...path }) => ({ ...path, rttMs: rttMicros && rttMicros / 1_000 }))
}

function ownPaths(shell: TrafficDeps): NodePath[] {
  return peersOf(shell)
    .filter(({ connected, self }) => connected && !self)
    .map(({ id, via, rttMs, bytesPerSecond }) => ({ to: id, via, rttMs, bytesPerSecond }))
}

function ownRepair({ core }: TrafficDeps): Omit<NodeRepair, 'id'> {
  const sources = repairSources(core.fetches, performance.now())
  const bytesPerSecond = sources.reduce((sum, source) => sum + source.bytesPerSecond, 0)
  return { bytesPerSecond, sources: sources.slice(0, SOURCES_MAX) }
}
