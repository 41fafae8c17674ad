/**
 * Mirror state machine: asynchronous replication of a ref's whole tree, with reported lag. The last complete
 * root is kept until the next is complete and recorded on disk; only then are unneeded blocks freed. If the
 * ref changes faster than the mirror can follow, the mirror finishes its current root and skips to the
 * newest.
 */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import type { RefEntry } from '../refs/rules/entry.ts'
import { compareRefs, type RefRecord } from '../refs/rules/record.ts'
import { keptRoots } from '../refs/rules/retention.ts'

/** Mirrors on one member. Each asks for its ref several times within its lag. An estimate. */
export const MIRRORS_MAX = 64
/** How far behind a mirror may be unless another lag is asked for, ms. */
export const MIRROR_LAG_MS = 5_000
/** How often a mirror asks for its ref within its lag, so that most of that is left for fetching. */
const POLLS_PER_LAG = 4
const POLL_MS_MIN = 250
const POLL_MS_MAX = 15_000
/** A question about the ref that has no answer after this is asked again, ms. Above a read of a ref. */
const POLL_TIMEOUT_MS = 10_000
/** A root that could not be fetched is tried again after this, then after twice this, up to the other, ms. */
const RETRY_MS = 1_000
const RETRY_MS_MAX = 60_000
/** How long a mirror on demand stays after its ref was last read often, ms. An estimate. */
export const MIRROR_LEASE_MS = 600_000
/** For how many updates it is remembered when they were first seen. The lag is counted from that. */
const SEEN_MAX = 64

/** A root of which every block is here. */
export interface MirrorRoot {
  record: RefRecord
  blocks: number
  bytes: number
}

/** What is written to disk about a mirror. */
export interface KeptMirror {
  ref: { owner: PeerId; name: string }
  lagMs: number
  /** It mirrors only while the ref is read often, and for this long after, ms. Undefined for always. */
  leaseMs: number | undefined
  /** Rises with each root that is fetched. It is the sequence of the mirror's claims. */
  generation: number
  whole: MirrorRoot | undefined
}

export type MirrorEvent =
  /** This member is asked to mirror a ref, or knows from its disk that it does. */
  | { type: 'mirror'; id: string; kept: KeptMirror }
  /** While a mirror is being promoted, its whole root stays as it is: nothing is fetched or freed. */
  | { type: 'mirror-hold'; id: string; held: boolean }
  | { type: 'unmirror'; id: string }
  /** What came of a `mirror-fetch`. `lost`: no member gave a block. */
  | {
      type: 'mirror-fetched'
      id: string
      generation: number
      outcome: { type: 'whole'; blocks: number; bytes: number } | { type: 'lost' | 'failed'; reason: string }
    }
  /** The state of a `mirror-keep` is on disk, or could not be written. */
  | { type: 'mirror-kept'; id: string; generation: number; failed?: string }
  | { type: 'mirror-freed'; id: string; generation: number }

export type MirrorAction =
  /** Hold all blocks below the root under the mirror's claim of this generation; answer `mirror-fetched`. */
  | { type: 'mirror-fetch'; id: string; generation: number; record: RefRecord }
  /** Write and sync this. Answer with `mirror-kept`. */
  | { type: 'mirror-keep'; id: string; kept: KeptMirror }
  /** End the mirror's claims on blocks that its last fetch did not meet, or on all; answer `mirror-freed`. */
  | { type: 'mirror-free'; id: string; generation: number; all?: true }
  /** End all claims of the mirror, and forget it. */
  | { type: 'mirror-drop'; id: string; kept: KeptMirror }
  /** Ask a majority of the ref's voters what they know of it. */
  | { type: 'mirror-look'; id: string }

/**
 * What a mirror does now. `resting`: it could not fetch a root, and will try again. `waiting`: it has nothing
 * until its ref is read often.
 */
export type MirrorPhase = 'following' | 'fetching' | 'keeping' | 'freeing' | 'resting' | 'waiting'

export interface Mirror extends KeptMirror {
  readonly id: string
  /** When its lease ends, if it has one. */
  leasedUntilMs: number
  /** The latest record that is acknowledged, as far as this member knows. */
  best: RefRecord | undefined
  phase: MirrorPhase
  /** The record that is being fetched, or that is whole and being noted on disk. */
  target: RefRecord | undefined
  /** Whether it is being promoted. */
  held: boolean
  /** Whether blocks can be freed once the new root is noted on disk. */
  frees: boolean
  /** Whether its lease has ended, so that all of its blocks go or are gone. */
  lapsed: boolean
  /** Whether every block of the whole root was found since the start, and none was lost after that. */
  checked: boolean
  /** Whether a block was lost while a fetch was under way. */
  doubted: boolean
  /** When each update was first seen here. */
  seen: { record: RefRecord; atMs: number }[]
  /** When a majority of the voters last answered. */
  heardMs: number | undefined
  lookAtMs: number
  tries: number
  retryAtMs: number
  /** Why it is resting. */
  reason: string | undefined
}

export interface Mirrors {
  readonly byId: Map<string, Mirror>
  /** Questions about refs that are under way, by their number. */
  readonly looks: Map<number, string>
  nextLook: number
}

/** Questions of mirrors have numbers from here on. Lower ones are those of callers. */
const POLL_IDS_FROM = 2 ** 40

export function createMirrors(): Mirrors {
  return { byId: new Map(), looks: new Map(), nextLook: POLL_IDS_FROM }
}

/** The ref read with which a mirror polls for updates. */
export function pollRequest(mirrors: Mirrors, id: string) {
  const request = mirrors.nextLook++
  mirrors.looks.set(request, id)
  return { type: 'ref-read', request, id, latest: true } as const
}

export function isPoll(request: number): boolean {
  return request >= POLL_IDS_FROM
}

export function onMirrorEvent(mirrors: Mirrors, event: MirrorEvent, nowMs: number): MirrorAction[] {
  const mirror = mirrors.byId.get(event.id)
  switch (event.type) {
    case 'mirror':
      return addMirror(mirrors, event, nowMs)
    case 'unmirror':
      if (mirror === undefined) return []
      mirrors.byId.delete(event.id)
      return [{ type: 'mirror-drop', id: event.id, kept: keptOf(mirror) }]
    case 'mirror-hold':
      if (mirror !== undefined) mirror.held = event.held
      return []
    case 'mirror-fetched':
      return mirror === undefined ? [] : fetched(mirror, event, nowMs)
    case 'mirror-kept':
      return mirror === undefined ? [] : kept(mirror, event, nowMs)
    case 'mirror-freed':
      if (mirror?.phase !== 'freeing' || mirror.generation !== event.generation) return []
      mirror.phase = mirror.lapsed ? 'waiting' : 'following'
      return []
  }
}

function addMirror(
  { byId }: Mirrors,
  { id, kept: { ref, lagMs, leaseMs, generation, whole } }: MirrorEvent & { type: 'mirror' },
  nowMs: number
): MirrorAction[] {
  const known = byId.get(id)
  // What is here stays for one lease after a start, because it takes a while to hear how often the ref is
  // read.
  const leasedUntilMs = nowMs + (whole === undefined ? 0 : (leaseMs ?? 0))
  if (known !== undefined) {
    Object.assign(known, { lagMs, leaseMs, leasedUntilMs: Math.max(leasedUntilMs, known.leasedUntilMs) })
    known.lookAtMs = nowMs
    return [{ type: 'mirror-keep', id, kept: keptOf(known) }]
  }
  if (byId.size >= MIRRORS_MAX) return []
  const state = { best: whole?.record, target: undefined, phase: 'following', seen: [] } as const
  const looks = { heardMs: undefined, lookAtMs: nowMs }
  const retry = { tries: 0, retryAtMs: nowMs, reason: undefined }
  const doubts = { checked: whole === undefined, doubted: false, frees: false, held: false, lapsed: false }
  const mirror: Mirror = {
    id,
    ref,
    ...{ lagMs, leaseMs, leasedUntilMs, generation, whole },
    ...state,
    ...looks,
    ...retry,
    ...doubts,
    seen: []
  }
  byId.set(id, mirror)
  return [{ type: 'mirror-keep', id, kept: keptOf(mirror) }]
}

function keptOf({ ref, lagMs, leaseMs, generation, whole }: Mirror): KeptMirror {
  return { ref, lagMs, leaseMs, generation, whole }
}

/** What is known of a ref, and whether it is read so often that another mirror is worth it. */
export interface MirrorScene {
  bestOf(id: string): RefRecord | undefined
  isWorth(id: string, isOne: boolean): boolean
}

/** What is due. */
export function mirrorsTick({ byId }: Mirrors, scene: MirrorScene, nowMs: number): MirrorAction[] {
  const actions: MirrorAction[] = []
  for (const mirror of byId.values()) {
    see(mirror, scene.bestOf(mirror.id), nowMs)
    if (mirror.leaseMs !== undefined && scene.isWorth(mirror.id, mirror.whole !== undefined)) {
      mirror.leasedUntilMs = nowMs + mirror.leaseMs
    }
    if (nowMs >= mirror.lookAtMs) {
      mirror.lookAtMs = nowMs + POLL_TIMEOUT_MS
      actions.push({ type: 'mirror-look', id: mirror.id })
    }
    actions.push(...advance(mirror, nowMs))
  }
  return actions
}

export function mirrorsDeadline({ byId }: Mirrors): number {
  let next = Number.POSITIVE_INFINITY
  for (const { lookAtMs, phase, retryAtMs, leaseMs, leasedUntilMs, held } of byId.values()) {
    next = Math.min(next, lookAtMs, phase === 'resting' ? retryAtMs : Number.POSITIVE_INFINITY)
    if (leaseMs !== undefined && phase === 'following' && !held) next = Math.min(next, leasedUntilMs)
  }
  return next
}

/** A question about a ref was answered. `quorum`: by a majority of its voters. */
export function onMirrorPolled(
  { byId, looks }: Mirrors,
  { request, quorum, entry }: { request: number; quorum: boolean; entry: Pick<RefEntry, 'best'> },
  nowMs: number
): void {
  const mirror = byId.get(looks.get(request) ?? '')
  looks.delete(request)
  if (mirror === undefined) return
  see(mirror, entry.best?.record, nowMs)
  if (quorum) mirror.heardMs = nowMs
  mirror.lookAtMs = nowMs + Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, mirror.lagMs / POLLS_PER_LAG))
}

/** A corrupt replica was quarantined. It may have been a mirror's, so every mirror rechecks its blocks. */
export function recheckMirrors({ byId }: Mirrors): void {
  for (const mirror of byId.values()) {
    if (mirror.phase === 'fetching') mirror.doubted = true
    else mirror.checked = mirror.whole === undefined
  }
}

function see(mirror: Mirror, best: RefRecord | undefined, nowMs: number): void {
  if (best === undefined || (mirror.best !== undefined && compareRefs(best, mirror.best) <= 0)) return
  mirror.best = best
  mirror.seen.push({ record: best, atMs: nowMs })
  // the first stays: it says since when the mirror is behind
  if (mirror.seen.length > SEEN_MAX) mirror.seen.splice(1, 1)
}

function isBeyond(record: RefRecord, { whole }: Pick<Mirror, 'whole'>): boolean {
  return whole === undefined || compareRefs(record, whole.record) > 0
}

/** Begins what comes next, if nothing is under way. */
function advance(mirror: Mirror, nowMs: number): MirrorAction[] {
  const { phase, best, whole } = mirror
  const isRested = phase === 'resting' && nowMs >= mirror.retryAtMs
  const isFree = phase === 'following' || phase === 'waiting' || isRested
  if (!isFree || mirror.held) return []
  if (mirror.leaseMs !== undefined && nowMs >= mirror.leasedUntilMs) return expireLease(mirror)
  if (phase === 'waiting') mirror.seen = best === undefined ? [] : [{ record: best, atMs: nowMs }]
  mirror.lapsed = false
  mirror.phase = 'following'
  if (best?.root !== undefined && isBeyond(best, mirror)) {
    if (whole === undefined || !mirror.checked || !keepsSame(best, whole.record))
      return fetchNext(mirror, best)
    mirror.generation++
    return keep(mirror, { ...whole, record: best }, false) // the same content under a newer record
  }
  if (whole !== undefined && !mirror.checked) return fetchNext(mirror, whole.record)
  return []
}

/** The lease has ended. First the disk notes that no root is whole, then all blocks go. */
function expireLease(mirror: Mirror): MirrorAction[] {
  if (mirror.phase === 'waiting') return []
  mirror.lapsed = true
  mirror.generation++
  mirror.whole = undefined
  mirror.checked = true
  mirror.seen = []
  mirror.phase = 'keeping'
  return [{ type: 'mirror-keep', id: mirror.id, kept: keptOf(mirror) }]
}

/** Whether two records keep the same roots and the same digests. */
function keepsSame(a: RefRecord, b: RefRecord): boolean {
  const kept = (record: RefRecord): string => {
    const digests = record.metadata.find(({ key }) => key === 'digests')?.value
    return [record.keep, digests, ...keptRoots(record).map(toHex)].join()
  }
  return kept(a) === kept(b)
}

function fetchNext(mirror: Mirror, record: RefRecord): MirrorAction[] {
  mirror.phase = 'fetching'
  mirror.target = record
  mirror.doubted = false
  mirror.generation++
  return [{ type: 'mirror-fetch', id: mirror.id, generation: mirror.generation, record }]
}

function fetched(
  mirror: Mirror,
  { generation, outcome }: MirrorEvent & { type: 'mirror-fetched' },
  nowMs: number
): MirrorAction[] {
  const { target } = mirror
  if (mirror.phase !== 'fetching' || mirror.generation !== generation || target === undefined) return []
  if (outcome.type === 'whole' && !mirror.doubted && !mirror.held) {
    mirror.checked = true
    return keep(mirror, { record: target, blocks: outcome.blocks, bytes: outcome.bytes }, true)
  }
  const why = mirror.held ? 'it is being promoted' : 'a copy here was damaged meanwhile'
  const reason = outcome.type === 'whole' ? why : outcome.reason
  backOff(mirror, reason, nowMs)
  // A block that nobody has does not come back, but the newer root may be there in full.
  const isNewer = mirror.best !== undefined && compareRefs(mirror.best, target) > 0
  if (outcome.type === 'lost' && isNewer) mirror.retryAtMs = nowMs
  return advance(mirror, nowMs)
}

function backOff(mirror: Mirror, reason: string, nowMs: number): void {
  mirror.phase = 'resting'
  mirror.reason = reason
  mirror.target = undefined
  mirror.retryAtMs = nowMs + Math.min(RETRY_MS * 2 ** mirror.tries++, RETRY_MS_MAX)
}

function keep(mirror: Mirror, whole: MirrorRoot, frees: boolean): MirrorAction[] {
  mirror.phase = 'keeping'
  mirror.frees = frees
  mirror.target = whole.record
  mirror.whole = whole
  mirror.seen = mirror.seen.filter(({ record }) => isBeyond(record, mirror))
  return [{ type: 'mirror-keep', id: mirror.id, kept: keptOf(mirror) }]
}

/** The whole root is noted on disk. Only now may blocks of the one before be freed. */
function kept(
  mirror: Mirror,
  { generation, failed }: MirrorEvent & { type: 'mirror-kept' },
  nowMs: number
): MirrorAction[] {
  if (mirror.phase !== 'keeping' || mirror.generation !== generation) return []
  if (failed !== undefined) {
    backOff(mirror, failed, nowMs)
    mirror.checked = false
    return []
  }
  mirror.target = undefined
  mirror.tries = 0
  mirror.reason = undefined
  mirror.phase = mirror.frees || mirror.lapsed ? 'freeing' : 'following'
  if (mirror.lapsed) return [{ type: 'mirror-free', id: mirror.id, generation, all: true }]
  if (!mirror.frees) return advance(mirror, nowMs)
  return [{ type: 'mirror-free', id: mirror.id, generation }]
}

/** How far behind a mirror is, as far as this member knows. */
export interface MirrorLag {
  /** Acknowledged updates after the whole root. Undefined if there is no whole root. */
  updates: number | undefined
  /** How long ago the first of them was seen here; 0 if there is none. */
  ms: number
  /** How long ago a majority of the voters last answered. Undefined if none has since the start. */
  heardMs: number | undefined
}

export function mirrorLag({ whole, best, seen, heardMs, phase }: Mirror, nowMs: number): MirrorLag {
  const isBehind =
    phase !== 'waiting' && best !== undefined && (whole === undefined || compareRefs(best, whole.record) > 0)
  const first = seen[0]
  return {
    updates: whole && (isBehind ? Math.max(1, best.sequence - whole.record.sequence) : 0),
    ms: isBehind && first !== undefined ? nowMs - first.atMs : 0,
    heardMs: heardMs === undefined ? undefined : nowMs - heardMs
  }
}
