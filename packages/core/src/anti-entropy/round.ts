/**
 * One anti-entropy round: the descent from two differing roots through 256 groups, 16 parts per group and
 * 32-bit slot marks to the fingerprints of the differing slots. Each difference costs about 300 bytes
 * regardless of the number of blocks, and both members learn of it. While nothing changes, the next round is
 * two short messages.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { NO_FINGERPRINT, type SlotSummary } from '../claims/fingerprint.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { fromPlace, type Place, placeOf } from '../placement/place.ts'
import {
  areValidSpans,
  cursorAfter,
  differingParts,
  differingSpans,
  digestsWith,
  fitting,
  isSameGroup,
  markOf,
  partDigests,
  rootOf,
  sharedIn,
  summariesIn
} from './hash-tree.ts'
import { queueList, wasListed } from './listing.ts'
import { type CompareAction, GROUP_SLOTS, GROUPS, groupOf, type MessageOf, type Span } from './messages.ts'
import type { Peer, Reconciler } from './state.ts'

/**
 * Interval after which a peer must report all differences again even if its root is unchanged, ms. An
 * estimate.
 */
const KNOWN_MS = 30_000
/**
 * How long the member with more blocks waits for the other's list request, ms. An estimate, above one round.
 */
const MORE_MS = 1_000
/**
 * Time for a tombstone to reach the other holders before their extra blocks are listed, ms. A loaded machine
 * reports its changes two seconds late.
 */
const ENDING_MS = 3_000

export interface RoundScene {
  state: Reconciler
  holders: Holders
  peer: Peer
  nowMs: number
}

function sharing({ state, peer }: RoundScene, group: number) {
  return { self: state.self, sha256: state.sha256, peer: peer.id, group }
}

/** Handles the peer's group hashes: replies with the part hashes of the differing groups. */
export function onGroups(scene: RoundScene, message: MessageOf<'groups'>): CompareAction[] {
  const { state, holders, peer, nowMs } = scene
  const { round } = peer
  if (round === undefined || message.round !== round.id || round.awaits !== 'groups') return []
  const { digests, root: mine } = digestsWith(state, holders, peer)
  const theirs = rootOf(message.digests, state.sha256)
  if (peer.sweep?.mine !== mine || peer.sweep.theirs !== theirs) {
    peer.sweep = { mine, theirs, from: peer.cursor, wraps: 0 }
  }
  round.awaits = 'marks'
  round.untilMs = nowMs + state.config.compareTimeoutMs
  round.wanted = differingSpans(digests, message.digests, peer.cursor)
  dropEqualPlaces(peer, (place) => isSameGroup(digests, message.digests, groupOf(fromPlace(place).slot)))
  round.touched.clear()
  const groups = round.wanted.spans.map(({ from }) => {
    const group = groupOf(from)
    return { group, digests: partDigests(state, holders, sharing(scene, group)) }
  })
  const from = round.wanted.spans[0]?.from ?? 0
  return [{ type: 'send', to: peer.id, message: { type: 'parts', round: round.id, from, groups } }]
}

/** Handles the peer's part hashes: replies with marks of the shared slots in the differing parts. */
export function onParts(scene: RoundScene, message: MessageOf<'parts'>): CompareAction[] {
  const { state, holders, peer } = scene
  const { answering } = peer
  if (answering?.round !== message.round || answering.awaits !== 'parts') return []
  const spans: Span[] = []
  message.groups.forEach(({ group, digests: theirs }, i) => {
    const mine = partDigests(state, holders, sharing(scene, group))
    spans.push(...differingParts(group, { mine, theirs }, i === 0 ? message.from : 0))
  })
  if (!areValidSpans(spans)) return []
  answering.awaits = 'slots'
  const isSame = sameSlots(message, spans)
  dropEqualPlaces(peer, (place) => isSame(fromPlace(place).slot), answering.touched)
  answering.touched.clear()
  const { summaries, ...told } = summariesIn(state, holders, { self: state.self, peer: peer.id, spans })
  const marks = summaries.map(({ slot, replicas, fingerprint }) => {
    return { slot, replicas, mark: markOf(fingerprint, message.round) }
  })
  return [{ type: 'send', to: peer.id, message: { type: 'marks', round: message.round, ...told, marks } }]
}

/**
 * The slots that a `parts` message shows to be equal. The message lists the differing groups in order, and
 * lists all of them unless it is full.
 * @param spans the differing parts
 */
function sameSlots({ from, groups }: MessageOf<'parts'>, spans: readonly Span[]): (slot: number) => boolean {
  const differs = inSpans(spans)
  const along = (group: number): number => (group - groupOf(from) + GROUPS) % GROUPS
  const last = groups.length < LIMITS.groupsPerRound ? GROUPS : along(groups.at(-1)?.group as number)
  return (slot) => {
    const at = along(groupOf(slot))
    return at <= last && (at > 0 || slot >= from) && !differs(slot)
  }
}

/** Handles the peer's slot marks: replies with our summaries of the slots that differ. */
export function onMarks(scene: RoundScene, message: MessageOf<'marks'>): CompareAction[] {
  const { state, peer, nowMs } = scene
  const { round } = peer
  if (round === undefined || message.round !== round.id || round.awaits !== 'marks') return []
  if (!areValidSpans(message.spans)) return []
  round.awaits = 'slots'
  round.untilMs = nowMs + state.config.compareTimeoutMs
  const differ = differingIn(scene, message)
  const bySlot = (span: Span) => differ.filter(({ slot }) => slot >= span.from && slot <= span.to)
  const told = fitting(message.spans, LIMITS.slotsPerMessage, bySlot)
  const here = new Set(differ.map(placeOf))
  const isTold = inSpans(told.spans)
  const { wanted } = round
  const isLookedInto = message.all && told.all ? inSpans(wanted.spans) : isTold
  dropEqualPlaces(peer, (place) => isLookedInto(fromPlace(place).slot) && !here.has(place), round.touched)
  advanceCursor(peer, round, message.all && told.all ? wanted : { spans: told.spans, round: false })
  const { spans, summaries } = told
  const slots = {
    type: 'slots',
    round: round.id,
    spans,
    summaries,
    answer: true,
    whole: round.whole
  } as const
  return [{ type: 'send', to: peer.id, message: slots }]
}

/** Our summaries of the places whose marks differ. An empty place gets a summary without blocks. */
function differingIn(scene: RoundScene, { round, spans, marks }: MessageOf<'marks'>): SlotSummary[] {
  const { state, holders, peer } = scene
  const isIn = inSpans(spans)
  const theirs = new Map(marks.filter(({ slot }) => isIn(slot)).map((one) => [placeOf(one), one.mark]))
  const differ: SlotSummary[] = []
  for (const group of new Set(spans.map(({ from }) => groupOf(from)))) {
    for (const value of sharedIn(state, holders, sharing(scene, group))) {
      const place = placeOf(value)
      if (isIn(value.slot) && theirs.get(place) !== markOf(value.fingerprint, round)) differ.push(value)
      theirs.delete(place)
    }
  }
  for (const place of theirs.keys()) {
    const value = state.mine.get(place) ?? emptySummary(place)
    if (value.blocks === 0 && areActingHolders(holders, value, [state.self, peer.id])) differ.push(value)
  }
  return differ.sort((a, b) => a.slot - b.slot || a.replicas - b.replicas)
}

function emptySummary(place: Place): SlotSummary {
  return { ...fromPlace(place), fingerprint: NO_FINGERPRINT, blocks: 0, bytes: 0 }
}

/** Advances the cursor past the examined spans, and records whether all differences were seen. */
function advanceCursor(
  peer: Peer,
  round: NonNullable<Peer['round']>,
  done: { spans: Span[]; round: boolean }
): void {
  const next = cursorAfter(done.spans, peer.cursor)
  const isRound = done.round || (done.spans.length > 0 && next <= peer.cursor)
  const isAll = done.round && done.spans.every(({ from }) => from % GROUP_SLOTS === 0)
  peer.cursor = next
  const { sweep } = peer
  if (sweep !== undefined) {
    if (isRound) sweep.wraps++
    round.whole = isAll || sweep.wraps > 1 || (sweep.wraps === 1 && peer.cursor >= sweep.from)
  }
  if (isRound) finishSweep(peer)
}

/** Ends a sweep over all differences. If it started no listing, the next round backs off. */
export function finishSweep(peer: Peer): void {
  peer.fruitless = peer.foundSome ? 0 : peer.fruitless + 1
  peer.foundSome = false
}

/**
 * Handles the peer's summaries of the differing slots. With `answer`, replies with ours.
 * @returns undefined if the message is unsolicited or malformed
 */
export function onSlots(scene: RoundScene, message: MessageOf<'slots'>): CompareAction[] | undefined {
  const { state, holders, peer, nowMs } = scene
  const { round, spans, answer } = message
  const { answering } = peer
  const isAsked = answer
    ? answering?.round === round && answering.awaits === 'slots'
    : peer.round?.id === round && peer.round.awaits === 'slots'
  if (!isAsked || !areValidSpans(spans)) return undefined
  const isIn = inSpans(spans)
  const there = message.summaries.filter(({ slot }) => isIn(slot))
  const listed = new Set(there.map(placeOf))
  if (answer) {
    const isSame = (place: Place): boolean => isIn(fromPlace(place).slot) && !listed.has(place)
    dropEqualPlaces(peer, isSame, answering?.touched)
  }
  for (const value of there) compareOne(scene, value)
  const untilMs = nowMs + KNOWN_MS
  if (!answer) {
    if (peer.round?.whole && peer.sweep) peer.known = { root: peer.sweep.theirs, untilMs }
    return []
  }
  if (message.whole && answering) peer.known = { root: answering.root, untilMs }
  peer.answering = undefined
  peer.comparedMs = nowMs // counts as a round of our own
  const summaries = there
    .filter((value) => areActingHolders(holders, value, [state.self, peer.id]))
    .map((value) => state.mine.get(placeOf(value)) ?? emptySummary(placeOf(value)))
  const slots = { type: 'slots', round, spans, summaries, answer: false, whole: false } as const
  return [{ type: 'send', to: peer.id, message: slots }]
}

function compareOne(scene: RoundScene, theirs: SlotSummary): void {
  const { state, holders, peer } = scene
  const place = placeOf(theirs)
  const mine = state.mine.get(place)
  if ((mine?.fingerprint ?? NO_FINGERPRINT) === theirs.fingerprint) {
    peer.differing.delete(place)
    peer.changed.delete(place)
    return
  }
  if (!areActingHolders(holders, theirs, [state.self, peer.id])) return
  markDiffering(peer, place, theirs.blocks === 0 ? undefined : theirs)
  queueMissing(scene, theirs)
}

/**
 * Queues a listing of a slot in which we may lack blocks, unless it was listed recently. If we have more
 * blocks than the peer, we wait: it probably lacks some, and its request will show whether it has others.
 */
export function queueMissing({ state, holders, peer, nowMs }: RoundScene, theirs: SlotSummary): void {
  const place = placeOf(theirs)
  const { blocks, fingerprint } = theirs
  if (!wantsList(state, holders, peer, theirs) || wasListed(peer, place, fingerprint, nowMs)) return
  if ((state.mine.get(place)?.blocks ?? 0) > blocks && peer.listed.get(place)?.fingerprint !== fingerprint) {
    if (peer.listed.size >= LIMITS.placesPerMember) peer.listed.clear()
    peer.listed.set(place, { fingerprint, untilMs: nowMs + MORE_MS })
    return
  }
  const isEnding = nowMs < (state.fewer.get(place) ?? Number.NEGATIVE_INFINITY) + ENDING_MS
  if (isEnding || queueList(peer, { place, blocks: theirs.blocks }, false)) peer.foundSome = true
}

export function noteShrunk({ fewer }: Reconciler, place: Place, nowMs: number): void {
  fewer.delete(place)
  fewer.set(place, nowMs)
}

export function expireShrunk({ fewer }: Reconciler, nowMs: number): void {
  for (const [place, sinceMs] of fewer) {
    if (nowMs < sinceMs + ENDING_MS) return // ordered oldest first
    fewer.delete(place)
  }
}

function inSpans(spans: readonly Span[]): (slot: number) => boolean {
  const byGroup = new Map<number, Span[]>()
  for (const span of spans) {
    const group = groupOf(span.from)
    const known = byGroup.get(group)
    if (known === undefined) byGroup.set(group, [span])
    else known.push(span)
  }
  return (slot) => byGroup.get(groupOf(slot))?.some(({ from, to }) => slot >= from && slot <= to) === true
}

/** Removes the places found equal, except those that changed locally during the round. */
function dropEqualPlaces(
  { differing, changed }: Peer,
  isSame: (place: Place) => boolean,
  touched: ReadonlySet<Place> = new Set()
): void {
  for (const places of [differing, changed]) {
    for (const place of places.keys()) if (isSame(place) && !touched.has(place)) places.delete(place)
  }
}

export function areActingHolders(
  holders: Holders,
  { slot, replicas }: SlotSummary,
  ids: readonly PeerId[]
): boolean {
  const acting = actingHolders(holders, slot, replicas)
  return ids.every((id) => acting.includes(id))
}

/** Whether to list a slot in which the peer may have blocks that we lack. A full member lists nothing. */
export function wantsList(state: Reconciler, holders: Holders, peer: Peer, theirs: SlotSummary): boolean {
  if (theirs.blocks === 0 || holders.standing.get(state.self)?.full !== false) return false
  return peer.covered.get(placeOf(theirs)) !== theirs.fingerprint
}

export function markDiffering(peer: Peer, place: Place, theirs: SlotSummary | undefined): void {
  if (!peer.differing.has(place) && peer.differing.size >= LIMITS.placesPerMember) {
    forgetKnown(peer)
    return
  }
  peer.differing.set(place, theirs)
  peer.changed.delete(place)
}

/** Requires the peer to report all differences again. */
export function forgetKnown(peer: Peer): void {
  peer.known = undefined
  peer.sweep = undefined
}
