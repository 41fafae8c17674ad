/**
 * Mirror discovery and read statistics. Mirrors and readers report to the members that store the ref, which
 * pass the reports on to anyone who reads it. All entries expire. A false report costs at most a wasted
 * request, or disk space that a member offered for mirrors.
 */

import type { PeerId } from '../base/block.ts'
import { type Codec, hex, list, struct, type Tagged, tagged, text, varint } from '../base/codec.ts'
import { SHA256_BYTES } from '../base/crypto.ts'
import { evictOldest } from '../base/lru.ts'
import { MIRRORS_MAX, type Mirrors } from './mirrors.ts'

/** A mirror's advertisement interval and its TTL, ms. The TTL tolerates a lost message. */
export const ADVERTISE_MS = 10_000
const MIRROR_TTL_MS = 35_000
/** A reader's reporting interval and its TTL, ms. */
export const HEAT_MS = 5_000
const READS_TTL_MS = 15_000
/** Blocks read per `HEAT_MS` that justify one mirror: ten files, or 10 MiB, a second. An estimate. */
export const HOT_BLOCKS = 50
/** Maximum on-demand mirrors per ref. */
const ON_DEMAND_MIRRORS_MAX = 16
/** Cap on one reader's reported blocks, so that it cannot summon many mirrors. */
const READER_BLOCKS_MAX = 4 * HOT_BLOCKS
/** Tracked refs, and members per ref, at 100 bytes each. Estimates. */
const REFS_MAX = 4_096
const PEERS_MAX = 64
/** Per-message limits: mirrors of one ref, and refs in a read report. */
const FORWARDED_MIRRORS_MAX = 32
const READS_MAX = 256

const id = hex(SHA256_BYTES)
const peerId = text(64) as Codec<string> as Codec<PeerId>

export const MIRROR_MESSAGES = {
  /** Advertisement: the sender has a complete root of each of these refs. */
  'mirror-here': tagged(130, { refs: list(id, MIRRORS_MAX) }),
  /** Forwarded advertisements for one ref, with their ages. */
  'mirror-there': tagged(131, {
    id,
    peers: list(struct({ peer: peerId, agoMs: varint }), FORWARDED_MIRRORS_MAX)
  })
}
export const HEAT_MESSAGES = {
  /** Read report: the blocks of each ref that the sender requested from peers within the last `HEAT_MS`. */
  'ref-heat': tagged(132, { refs: list(struct({ id, blocks: varint }), READS_MAX) }),
  /** The total of all read reports that the sender received for a ref. */
  'ref-warm': tagged(133, { id, blocks: varint })
}

export type MirrorMessage = Tagged<typeof MIRROR_MESSAGES>
export type HeatMessage = Tagged<typeof HEAT_MESSAGES>
type Sent = { type: 'send'; to: PeerId; message: MirrorMessage | HeatMessage }

/** Per ref: members with a block count and an expiry. The most recently updated ref is last. */
type ExpiringTable = Map<string, Map<PeerId, { blocks: number; untilMs: number }>>

export interface MirrorDirectory {
  /** Members that mirror a ref. */
  readonly mirrors: ExpiringTable
  /** Reports by readers. */
  readonly readers: ExpiringTable
  /** Totals reported by the members that store the ref. */
  readonly learners: ExpiringTable
  /** Blocks read here since the last report, by ref. */
  readonly own: Map<string, number>
  advertiseAtMs: number
  reportReadsAtMs: number
}

export function createMirrorDirectory(): MirrorDirectory {
  const never = { advertiseAtMs: Number.POSITIVE_INFINITY, reportReadsAtMs: Number.POSITIVE_INFINITY }
  return { mirrors: new Map(), readers: new Map(), learners: new Map(), own: new Map(), ...never }
}

function write(
  table: ExpiringTable,
  ref: string,
  peer: PeerId,
  report: { blocks: number; untilMs: number }
): void {
  const reports = table.get(ref) ?? new Map()
  table.delete(ref)
  table.set(ref, reports)
  evictOldest(table, REFS_MAX)
  if (reports.size < PEERS_MAX || reports.has(peer)) reports.set(peer, report)
}

/** The unexpired entries of a ref. */
function read(table: ExpiringTable, ref: string, nowMs: number) {
  const reports = table.get(ref)
  for (const [peer, { untilMs }] of reports ?? []) if (untilMs <= nowMs) reports?.delete(peer)
  if (reports?.size === 0) table.delete(ref)
  return [...(reports ?? [])].map(([peer, report]) => ({ peer, ...report }))
}

/** Counts blocks of a ref that are requested from other members. */
export function recordRead(directory: MirrorDirectory, ref: string, blocks: number, nowMs: number): void {
  const { own } = directory
  if (own.size >= REFS_MAX && !own.has(ref)) return
  own.set(ref, (own.get(ref) ?? 0) + blocks)
  if (directory.reportReadsAtMs === Number.POSITIVE_INFINITY) directory.reportReadsAtMs = nowMs + HEAT_MS
}

export interface DirectoryContext {
  self: PeerId
  mirrors: Mirrors
  learnersOf(id: string): readonly PeerId[]
  nowMs: number
}

/** Sends due advertisements and read reports to the members that store each ref. */
export function directoryTick(directory: MirrorDirectory, context: DirectoryContext): Sent[] {
  return [...advertiseMirrors(directory, context), ...reportReads(directory, context)]
}

function advertiseMirrors(
  directory: MirrorDirectory,
  { mirrors, learnersOf, nowMs }: DirectoryContext
): Sent[] {
  const complete = [...mirrors.byId.values()].filter((mirror) => mirror.complete !== undefined)
  if (complete.length === 0) directory.advertiseAtMs = Number.POSITIVE_INFINITY
  else if (directory.advertiseAtMs === Number.POSITIVE_INFINITY) directory.advertiseAtMs = nowMs
  if (nowMs < directory.advertiseAtMs) return []
  directory.advertiseAtMs = nowMs + ADVERTISE_MS
  const refs = complete.map((mirror) => mirror.id)
  return byLearner(refs, learnersOf, (one) => one).map(([to, all]) => {
    return { type: 'send', to, message: { type: 'mirror-here', refs: all } }
  })
}

/** Reports read counts, omitting refs that are rarely read. */
function reportReads(directory: MirrorDirectory, { self, learnersOf, nowMs }: DirectoryContext): Sent[] {
  if (nowMs < directory.reportReadsAtMs) return []
  directory.reportReadsAtMs = Number.POSITIVE_INFINITY
  const refs = [...directory.own].filter(([, blocks]) => blocks >= HOT_BLOCKS / PEERS_MAX)
  directory.own.clear()
  for (const [ref, blocks] of refs) writeReads(directory, ref, self, blocks, nowMs)
  const reads = refs.map(([ref, blocks]) => ({ id: ref, blocks }))
  return byLearner(reads, learnersOf, (one) => one.id).map(([to, all]) => {
    return { type: 'send', to, message: { type: 'ref-heat', refs: all.slice(0, READS_MAX) } }
  })
}

function byLearner<T>(
  all: readonly T[],
  learnersOf: DirectoryContext['learnersOf'],
  refOf: (one: T) => string
) {
  const byPeer = new Map<PeerId, T[]>()
  for (const one of all) {
    for (const peer of learnersOf(refOf(one))) {
      const directory = byPeer.get(peer)
      if (directory === undefined) byPeer.set(peer, [one])
      else directory.push(one)
    }
  }
  return [...byPeer]
}

function writeReads(
  { readers }: MirrorDirectory,
  ref: string,
  peer: PeerId,
  reads: number,
  nowMs: number
): void {
  const blocks = Math.min(reads, READER_BLOCKS_MAX)
  write(readers, ref, peer, { blocks, untilMs: nowMs + READS_TTL_MS })
}

export function onDirectoryMessage(
  directory: MirrorDirectory,
  from: PeerId,
  message: MirrorMessage | HeatMessage,
  nowMs: number
): void {
  const { mirrors, learners } = directory
  const recordMirror = (ref: string, peer: PeerId, agoMs: number): void => {
    const known = mirrors.get(ref)?.get(peer)?.untilMs ?? 0
    const untilMs = Math.max(known, nowMs + MIRROR_TTL_MS - agoMs)
    if (untilMs > nowMs) write(mirrors, ref, peer, { blocks: 0, untilMs })
  }
  switch (message.type) {
    case 'mirror-here':
      for (const ref of message.refs) recordMirror(ref, from, 0)
      return
    case 'mirror-there':
      for (const { peer, agoMs } of message.peers) recordMirror(message.id, peer, agoMs)
      return
    case 'ref-heat':
      for (const { id: ref, blocks } of message.refs) writeReads(directory, ref, from, blocks, nowMs)
      return
    case 'ref-warm': {
      const blocks = Math.min(message.blocks, ON_DEMAND_MIRRORS_MAX * HOT_BLOCKS)
      write(learners, message.id, from, { blocks, untilMs: nowMs + READS_TTL_MS })
    }
  }
}

/** Members with an unexpired advertisement for a ref. */
export function mirrorsOf({ mirrors }: MirrorDirectory, ref: string, nowMs: number): PeerId[] {
  return read(mirrors, ref, nowMs).map(({ peer }) => peer)
}

/** The total of the readers' reported block counts for a ref. */
function readsOf({ readers }: MirrorDirectory, ref: string, nowMs: number): number {
  return read(readers, ref, nowMs).reduce((sum, { blocks }) => sum + blocks, 0)
}

/** Sends a ref's mirrors, including this member, and its read rate to a member that asked for the ref. */
export function shareDirectory(
  directory: MirrorDirectory,
  { byId }: Mirrors,
  { ref, self, to }: { ref: string; self: PeerId; to: PeerId },
  nowMs: number
): Sent[] {
  const others = read(directory.mirrors, ref, nowMs).filter(({ peer }) => peer !== to && peer !== self)
  const own = byId.get(ref)?.complete === undefined ? [] : [{ peer: self, agoMs: 0 }]
  const peers = others.map(({ peer, untilMs }) => {
    return { peer, agoMs: Math.max(0, Math.round(nowMs + MIRROR_TTL_MS - untilMs)) }
  })
  const all = [...own, ...peers].slice(0, FORWARDED_MIRRORS_MAX)
  const blocks = readsOf(directory, ref, nowMs)
  const sent: Sent[] = []
  if (all.length > 0) sent.push({ type: 'send', to, message: { type: 'mirror-there', id: ref, peers: all } })
  if (blocks > 0) sent.push({ type: 'send', to, message: { type: 'ref-warm', id: ref, blocks } })
  return sent
}

/**
 * Whether a willing member should mirror a ref. The number of mirrors grows with the read rate. Mirrors are
 * ordered by id, so that all agree on which are surplus; a new one comes last.
 */
export function isWorthMirroring(
  directory: MirrorDirectory,
  { ref, self, isMirror }: { ref: string; self: PeerId; isMirror: boolean },
  nowMs: number
): boolean {
  // A recently started member knows of fewer readers, so take the highest total.
  const reported = read(directory.learners, ref, nowMs).map(({ blocks }) => blocks)
  const reads = Math.max(readsOf(directory, ref, nowMs), ...reported)
  const justified = Math.min(ON_DEMAND_MIRRORS_MAX, Math.floor(reads / HOT_BLOCKS))
  const before = mirrorsOf(directory, ref, nowMs).filter(
    (peer) => peer !== self && (!isMirror || peer < self)
  )
  return before.length < justified
}
