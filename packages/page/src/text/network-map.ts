/** The content of the network map: sites in two columns, the lines between nodes, and their captions. */
import type { PeerInfo } from '@cairn/client'
import { sized } from '@cairn/core'
import { printable } from './printable.ts'
import { recentMoment } from './times.ts'

type Id = PeerInfo['id']

export interface MapNode extends Pick<PeerInfo, 'id' | 'name' | 'state' | 'zone' | 'self' | 'asleep'> {
  /** When it went offline, by the browser's clock. */
  goneAtMs?: number | undefined
}

/** The answer of `GET /v1/nodes/traffic`. */
export interface Traffic {
  paths?: (Pick<PeerInfo, 'via' | 'rttMs' | 'bytesPerSecond'> & { to: Id })[]
  repairs: { id: Id; bytesPerSecond: number; sources: { peer: Id; bytesPerSecond: number }[] }[]
}

export type Path = NonNullable<Traffic['paths']>[number]

/** The nodes of one zone. A node without a zone is a site of its own, which has no name. */
export interface Site {
  key: string
  name: string | undefined
  nodes: MapNode[]
}

export interface Line {
  type: 'direct' | 'relayed' | 'repair'
  from: Id
  to: Id
}

/** More arrows than this hide each other. Every receiving node still shows its rate. */
const REPAIR_LINES_MAX = 8

const byName = new Intl.Collator(undefined, { numeric: true }).compare

export const nameOf = ({ name, id }: Pick<MapNode, 'name' | 'id'>): string => printable(name ?? id.slice(-8))

/** This node first, and then by name. */
export const inOrder = <T extends MapNode>(nodes: readonly T[]): T[] =>
  nodes.toSorted((a, b) => Number(b.self) - Number(a.self) || byName(nameOf(a), nameOf(b)))

/** Two columns of about equal height. States do not affect them, so a node that fails stays where it is. */
export function columnsOf(nodes: readonly MapNode[]): [left: Site[], right: Site[]] {
  // Nodes without a zone come early, because the relays are among them.
  const isLate = ({ self, zone }: MapNode) => Number(!self && zone !== undefined)
  const sorted = inOrder(nodes).sort((a, b) => isLate(a) - isLate(b))
  const sites = Map.groupBy(sorted, ({ id, zone }) => (zone === undefined ? id : `zone ${zone}`))
  const [left, right]: [Site[], Site[]] = [[], []]
  const count = (column: Site[]) => column.reduce((sum, site) => sum + site.nodes.length, 0)
  for (const [key, members] of sites) {
    const column = left.length === 0 || count(left) < count(right) ? left : right
    column.push({ key, name: members[0]?.zone, nodes: members })
  }
  return [left, right]
}

/** A relayed path continues the line to its relay. Nodes that are offline or unknown get no line. */
export function linesOf(nodes: readonly MapNode[], origin: Id, { paths = [], repairs }: Traffic): Line[] {
  const online = new Set(
    nodes.filter(({ state }) => state !== 'dead' && state !== 'left').map(({ id }) => id)
  )
  const connections = paths.map(({ to, via }): Line => {
    if (via === undefined) return { type: 'direct', from: origin, to }
    return { type: 'relayed', from: online.has(via) ? via : origin, to }
  })
  const flows = repairs
    .flatMap(({ id, sources }) => sources.map((source) => ({ ...source, id })))
    .sort((a, b) => b.bytesPerSecond - a.bytesPerSecond)
    .slice(0, REPAIR_LINES_MAX)
    .map(({ peer, id }): Line => ({ type: 'repair', from: peer, to: id }))
  return [...connections, ...flows].filter(({ from, to }) => online.has(from) && online.has(to))
}

export const perSecond = (bytes: number): string => `${sized(bytes)}/s`

/** `via server · 84 ms · 1.2 MB/s`. A figure that was not measured is left out. */
export function pathText({ via, rttMs, bytesPerSecond }: Path, nodes: readonly MapNode[]): string {
  const relay = nodes.find(({ id }) => id === via)
  const parts = [
    via === undefined ? 'direct' : `via ${relay ? nameOf(relay) : 'a relay'}`,
    rttMs !== undefined && (rttMs < 1 ? '<1 ms' : `${Math.round(rttMs)} ms`),
    bytesPerSecond !== undefined && perSecond(bytesPerSecond)
  ]
  return parts.filter(Boolean).join(' · ')
}

const STATES: Record<MapNode['state'], string> = {
  alive: 'online',
  suspect: 'not responding',
  dead: 'offline',
  leaving: 'leaving',
  left: 'gone'
}

/** `offline since 14:03`. */
export function stateText({ state, asleep, goneAtMs }: MapNode, nowMs: number): string {
  const text = asleep ? 'asleep' : STATES[state]
  return goneAtMs === undefined ? text : `${text} since ${recentMoment(goneAtMs, nowMs)}`
}
