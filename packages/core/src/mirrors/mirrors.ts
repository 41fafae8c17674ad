/**
 * Mirror state machine: asynchronous replication of a ref's whole tree, with reported lag. The last complete
 * root is kept until the next is complete and recorded on disk; only then are unneeded blocks freed. If the
 * ref changes faster than the mirror can follow, the mirror finishes its current root and skips to the
 * newest.
 */
import type { PeerId } from '../base/block.ts'
import { toHex } from '../base/bytes.ts'
import type { RefEntry } from '../refs/rules/entry.ts'
import { facetsOf } from '../refs/rules/meaning.ts'
import { compareRefs, type RefRecord } from '../refs/rules/record.ts'
import { keptRoots } from '../refs/rules/retention.ts'

/** Maximum mirrors per member. Each polls its ref several times per target lag. An estimate. */
export const MIRRORS_MAX = 64
/** The default target lag, ms. */
export const MIRROR_LAG_MS = 5_000
/** Polls per target lag, so that most of the lag remains for fetching. */
const POLLS_PER_LAG = 4
const POLL_MS_MIN = 250
const POLL_MS_MAX = 15_000
/** An unanswered poll is repeated after this, ms. Above the timeout of a ref read. */
const POLL_TIMEOUT_MS = 10_000
/** Initial and maximum backoff after a failed fetch of a root, ms. It doubles each time. */
const RETRY_MS = 1_000
const RETRY_MS_MAX = 60_000
/** How long an on-demand mirror stays after its ref was last hot, ms. An estimate. */
export const MIRROR_LEASE_MS = 600_000
/** Updates whose arrival time is remembered, to measure the lag. */
const SEEN_MAX = 64

/** A root whose blocks are all stored locally. */
export interface MirrorRoot {
  record: RefRecord
  blocks: number
  bytes: number
}

/** A mirror's persistent state. */
export interface KeptMirror {
  ref: { owner: PeerId; name: string }
  lagMs: number
  /** For an on-demand mirror: how long it stays after its ref was last hot, ms. Undefined if permanent. */
  leaseMs: number | undefined
  /** Incremented for each fetched root. Used as the sequence of the mirror's claims. */
  generation: number
  complete: MirrorRoot | undefined
}

export type MirrorEvent =
  /** Starts a mirror, on request or from persisted state. */
  | { type: 'mirror'; id: string; kept: KeptMirror }
  /** Freezes the complete root during a promotion: nothing is fetched or freed. */
  | { type: 'mirror-hold'; id: string; isFrozen: boolean }
  | { type: 'unmirror'; id: string }
  /** The result of a `mirror-fetch`. `lost`: no member delivered one of the blocks. */
  | {
      type: 'mirror-fetched'
      id: string
      generation: number
      outcome:
        | { type: 'complete'; blocks: number; bytes: number }
        | { type: 'lost' | 'failed'; reason: string }
    }
  /** The result of a `mirror-persist`: the state is durable unless `failed` is set. */
  | { type: 'mirror-persisted'; id: string; generation: number; failed?: string }
  | { type: 'mirror-freed'; id: string; generation: number }

export type MirrorAction =
  /** Fetch and claim all blocks below the root with this generation. Reply with `mirror-fetched`. */
  | { type: 'mirror-fetch'; id: string; generation: number; record: RefRecord }
  /** Persist and sync this state. Reply with `mirror-persisted`. */
  | { type: 'mirror-persist'; id: string; kept: KeptMirror }
  /** End the mirror's claims on blocks outside its last fetch, or on all. Reply with `mirror-freed`. */
  | { type: 'mirror-free'; id: string; generation: number; all?: true }
  /** End all claims of the mirror, and forget it. */
  | { type: 'mirror-drop'; id: string; kept: KeptMirror }
  /** Start a quorum read of the ref. */
  | { type: 'mirror-poll'; id: string }

/**
 * A mirror's current activity. `resting`: in backoff after a failure. `waiting`: an on-demand mirror that
 * holds nothing until its ref is hot.
 */
export type MirrorPhase = 'following' | 'fetching' | 'keeping' | 'freeing' | 'resting' | 'waiting'

export interface Mirror extends KeptMirror {
  readonly id: string
  /** When its lease ends, if it has one. */
  leasedUntilMs: number
  /** The latest acknowledged record known to this member. */
  best: RefRecord | undefined
  phase: MirrorPhase
  /** The record being fetched or persisted. */
  target: RefRecord | undefined
  /** Whether it is being promoted. */
  held: boolean
  /** Whether blocks can be freed once the new root is persisted. */
  frees: boolean
  /** Whether its lease has expired, so that all its blocks are being freed or already are. */
  expired: boolean
  /** Whether all blocks of the complete root were confirmed in this run, with no loss since. */
  checked: boolean
  /** Whether a block was lost during the current fetch. */
  doubted: boolean
  /** When each update was first seen here. */
  seen: { record: RefRecord; atMs: number }[]
  /** When a quorum of the voters last replied. */
  lastReplyMs: number | undefined
  pollAtMs: number
  tries: number
  retryAtMs: number
  reason: string | undefined
}

export interface Mirrors {
  readonly byId: Map<string, Mirror>
  /** The ref id of each pending poll, by request number. */
  readonly polls: Map<number, string>
  nextPoll: number
}

/** The first request number of polls. Callers' requests use lower numbers. */
const POLL_IDS_FROM = 2 ** 40

export function createMirrors(): Mirrors {
  return { byId: new Map(), polls: new Map(), nextPoll: POLL_IDS_FROM }
}

/** The ref read with which a mirror polls for updates. */
export function pollRequest(mirrors: Mirrors, id: string) {
  const request = mirrors.nextPoll++
  mirrors.polls.set(request, id)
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
      return [{ type: 'mirror-drop', id: event.id, kept: storedStateOf(mirror) }]
    case 'mirror-hold':
      if (mirror !== undefined) mirror.held = event.isFrozen
      return []
    case 'mirror-fetched':
      return mirror === undefined ? [] : onFetched(mirror, event, nowMs)
    case 'mirror-persisted':
      return mirror === undefined ? [] : onPersisted(mirror, event, nowMs)
    case 'mirror-freed':
      if (mirror?.phase !== 'freeing' || mirror.generation !== event.generation) return []
      mirror.phase = mirror.expired ? 'waiting' : 'following'
      return []
  }
}

function addMirror(
  { byId }: Mirrors,
  { id, kept: { ref, lagMs, leaseMs, generation, complete } }: MirrorEvent & { type: 'mirror' },
  nowMs: number
): MirrorAction[] {
  const known = byId.get(id)
  // After a start, existing data stays for one lease, because read statistics take a while to arrive.
  const leasedUntilMs = nowMs + (complete === undefined ? 0 : (leaseMs ?? 0))
  if (known !== undefined) {
    Object.assign(known, { lagMs, leaseMs, leasedUntilMs: Math.max(leasedUntilMs, known.leasedUntilMs) })
    known.pollAtMs = nowMs
    return [{ type: 'mirror-persist', id, kept: storedStateOf(known) }]
  }
  if (byId.size >= MIRRORS_MAX) return []
  const state = { best: complete?.record, target: undefined, phase: 'following', seen: [] } as const
  const polling = { lastReplyMs: undefined, pollAtMs: nowMs }
  const retry = { tries: 0, retryAtMs: nowMs, reason: undefined }
  const flags = {
    checked: complete === undefined,
    doubted: false,
    frees: false,
    held: false,
    expired: false
  }
  const mirror: Mirror = {
    id,
    ref,
    lagMs,
    leaseMs,
    leasedUntilMs,
    generation,
    complete,
    ...state,
    ...polling,
    ...retry,
    ...flags,
    seen: []
  }
  byId.set(id, mirror)
  return [{ type: 'mirror-persist', id, kept: storedStateOf(mirror) }]
}

function storedStateOf({ ref, lagMs, leaseMs, generation, complete }: Mirror): KeptMirror {
  return { ref, lagMs, leaseMs, generation, complete }
}

/** Lookups for a ref: its latest record, and whether its read rate justifies this mirror. */
export interface MirrorContext {
  bestOf(id: string): RefRecord | undefined
  isWorth(id: string, isMirror: boolean): boolean
}

/** Renews leases, starts due polls and advances each mirror. */
export function mirrorsTick({ byId }: Mirrors, context: MirrorContext, nowMs: number): MirrorAction[] {
  const actions: MirrorAction[] = []
  for (const mirror of byId.values()) {
    observe(mirror, context.bestOf(mirror.id), nowMs)
    if (mirror.leaseMs !== undefined && context.isWorth(mirror.id, mirror.complete !== undefined)) {
      mirror.leasedUntilMs = nowMs + mirror.leaseMs
    }
    if (nowMs >= mirror.pollAtMs) {
      mirror.pollAtMs = nowMs + POLL_TIMEOUT_MS
      actions.push({ type: 'mirror-poll', id: mirror.id })
    }
    actions.push(...advance(mirror, nowMs))
  }
  return actions
}

export function mirrorsDeadline({ byId }: Mirrors): number {
  let next = Number.POSITIVE_INFINITY
  for (const { pollAtMs, phase, retryAtMs, leaseMs, leasedUntilMs, held } of byId.values()) {
    next = Math.min(next, pollAtMs, phase === 'resting' ? retryAtMs : Number.POSITIVE_INFINITY)
    if (leaseMs !== undefined && phase === 'following' && !held) next = Math.min(next, leasedUntilMs)
  }
  return next
}

/** Handles the result of a poll. `quorum`: a majority of the voters replied. */
export function onMirrorPolled(
  { byId, polls }: Mirrors,
  { request, quorum, entry }: { request: number; quorum: boolean; entry: Pick<RefEntry, 'best'> },
  nowMs: number
): void {
  const mirror = byId.get(polls.get(request) ?? '')
  polls.delete(request)
  if (mirror === undefined) return
  observe(mirror, entry.best?.record, nowMs)
  if (quorum) mirror.lastReplyMs = nowMs
  mirror.pollAtMs = nowMs + Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, mirror.lagMs / POLLS_PER_LAG))
}

/** A corrupt replica was quarantined. It may have been a mirror's, so every mirror rechecks its blocks. */
export function recheckMirrors({ byId }: Mirrors): void {
  for (const mirror of byId.values()) {
    if (mirror.phase === 'fetching') mirror.doubted = true
    else mirror.checked = mirror.complete === undefined
  }
}

function observe(mirror: Mirror, best: RefRecord | undefined, nowMs: number): void {
  if (best === undefined || (mirror.best !== undefined && compareRefs(best, mirror.best) <= 0)) return
  mirror.best = best
  mirror.seen.push({ record: best, atMs: nowMs })
  // keep the first entry: the lag is measured from it
  if (mirror.seen.length > SEEN_MAX) mirror.seen.splice(1, 1)
}

function isNewerThanComplete(record: RefRecord, { complete }: Pick<Mirror, 'complete'>): boolean {
  return complete === undefined || compareRefs(record, complete.record) > 0
}

/** Starts the next step if the mirror is idle. */
function advance(mirror: Mirror, nowMs: number): MirrorAction[] {
  const { phase, best, complete } = mirror
  const isRetryDue = phase === 'resting' && nowMs >= mirror.retryAtMs
  const isIdle = phase === 'following' || phase === 'waiting' || isRetryDue
  if (!isIdle || mirror.held) return []
  if (mirror.leaseMs !== undefined && nowMs >= mirror.leasedUntilMs) return expireLease(mirror)
  if (phase === 'waiting') mirror.seen = best === undefined ? [] : [{ record: best, atMs: nowMs }]
  mirror.expired = false
  mirror.phase = 'following'
  if (best?.root !== undefined && isNewerThanComplete(best, mirror)) {
    if (complete === undefined || !mirror.checked || !retainsSame(best, complete.record))
      return fetchNext(mirror, best)
    mirror.generation++
    return persist(mirror, { ...complete, record: best }, false) // the same content under a newer record
  }
  if (complete !== undefined && !mirror.checked) return fetchNext(mirror, complete.record)
  return []
}

/** Handles lease expiry: first persists that no root is complete, then frees all blocks. */
function expireLease(mirror: Mirror): MirrorAction[] {
  if (mirror.phase === 'waiting') return []
  mirror.expired = true
  mirror.generation++
  mirror.complete = undefined
  mirror.checked = true
  mirror.seen = []
  mirror.phase = 'keeping'
  return [{ type: 'mirror-persist', id: mirror.id, kept: storedStateOf(mirror) }]
}

/** Whether two records keep the same roots and the same digests. */
function retainsSame(a: RefRecord, b: RefRecord): boolean {
  const retainedText = (record: RefRecord): string => {
    const { digests } = facetsOf(record.metadata)
    return [record.keep, digests, ...keptRoots(record).map(toHex)].join()
  }
  return retainedText(a) === retainedText(b)
}

function fetchNext(mirror: Mirror, record: RefRecord): MirrorAction[] {
  mirror.phase = 'fetching'
  mirror.target = record
  mirror.doubted = false
  mirror.generation++
  return [{ type: 'mirror-fetch', id: mirror.id, generation: mirror.generation, record }]
}

function onFetched(
  mirror: Mirror,
  { generation, outcome }: MirrorEvent & { type: 'mirror-fetched' },
  nowMs: number
): MirrorAction[] {
  const { target } = mirror
  if (mirror.phase !== 'fetching' || mirror.generation !== generation || target === undefined) return []
  if (outcome.type === 'complete' && !mirror.doubted && !mirror.held) {
    mirror.checked = true
    return persist(mirror, { record: target, blocks: outcome.blocks, bytes: outcome.bytes }, true)
  }
  const why = mirror.held ? 'it is being promoted' : 'a copy here was damaged meanwhile'
  const reason = outcome.type === 'complete' ? why : outcome.reason
  backOff(mirror, reason, nowMs)
  // A lost block will not return, but the newer root may be complete, so try that at once.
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

function persist(mirror: Mirror, complete: MirrorRoot, frees: boolean): MirrorAction[] {
  mirror.phase = 'keeping'
  mirror.frees = frees
  mirror.target = complete.record
  mirror.complete = complete
  mirror.seen = mirror.seen.filter(({ record }) => isNewerThanComplete(record, mirror))
  return [{ type: 'mirror-persist', id: mirror.id, kept: storedStateOf(mirror) }]
}

/** Handles the result of persisting a root. Only now may the previous root's blocks be freed. */
function onPersisted(
  mirror: Mirror,
  { generation, failed }: MirrorEvent & { type: 'mirror-persisted' },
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
  mirror.phase = mirror.frees || mirror.expired ? 'freeing' : 'following'
  if (mirror.expired) return [{ type: 'mirror-free', id: mirror.id, generation, all: true }]
  if (!mirror.frees) return advance(mirror, nowMs)
  return [{ type: 'mirror-free', id: mirror.id, generation }]
}

/** A mirror's lag, as known to this member. */
export interface MirrorLag {
  /** Acknowledged updates after the complete root. Undefined if no root is complete. */
  updates: number | undefined
  /** How long ago the first of them was seen here; 0 if there is none. */
  ms: number
  /** Time since a quorum of the voters last replied. Undefined if none has in this run. */
  lastReplyMs: number | undefined
}

export function mirrorLag({ complete, best, seen, lastReplyMs, phase }: Mirror, nowMs: number): MirrorLag {
  const isBehind =
    phase !== 'waiting' &&
    best !== undefined &&
    (complete === undefined || compareRefs(best, complete.record) > 0)
  const first = seen[0]
  return {
    updates: complete && (isBehind ? Math.max(1, best.sequence - complete.record.sequence) : 0),
    ms: isBehind && first !== undefined ? nowMs - first.atMs : 0,
    lastReplyMs: lastReplyMs === undefined ? undefined : nowMs - lastReplyMs
  }
}
