/**
 * One anti-entropy round: the descent from two differing roots through 256 groups, 16 parts per group and
 * short fingerprints to the full ones of the differing slots. Each difference costs about 300 bytes
 * regardless of the number of blocks, and both members learn of it. While nothing changes, the next round is
 * two short messages.
 */
import type { PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import { NO_FINGERPRINT, type SlotSummary, TRACKED_BLOCKS_MIN } from '../claims/fingerprint.ts'
import { actingHolders, type Holders } from '../placement/holders.ts'
import { fromPartition, type Partition, partitionOf } from '../placement/partition.ts'
import { recordCoverage, recordFullCoverage } from './coverage.ts'
import {
  areValidSpans,
  cursorAfter,
  differingParts,
  differingSpans,
  digestsWith,
  fitting,
  isSameGroup,
  partDigests,
  rootOf,
  sharedIn,
  shortFingerprint,
  summariesIn
} from './hash-tree.ts'
import { headroomAllows } from './headroom.ts'
import { postponeListing, queueList, wasListed } from './listing.ts'
import { type CompareAction, GROUP_SLOTS, GROUPS, groupOf, type MessageOf, type Span } from './messages.ts'
import type { Peer, Reconciler, RoundContext } from './state.ts'
import { awaitsDelivery } from './write-burst.ts'

/**
 * Interval after which a peer must report all differences again even if its root is unchanged, ms. An
 * estimate.
 */
const KNOWN_MS = 30_000
/**
 * How long the member with more blocks waits for the other's list request, ms. An estimate, above one round.
 */
const LISTING_WAIT_MS = 1_000
/**
 * Time for a tombstone to reach the other holders before their extra blocks are listed, ms. A loaded machine
 * reports its changes two seconds late.
 */
const TOMBSTONE_DELAY_MS = 3_000
/** The same during a mass deletion, when the holders summarise their changes only every eight seconds. */
const MASS_DELETION_DELAY_MS = 15_000
const MASS_DELETION_PARTITIONS = 1_024

function sharing({ state, peer }: RoundContext, group: number) {
  return { self: state.self, sha256: state.sha256, peer: peer.id, group }
}

/** Handles the peer's group hashes: replies with the part hashes of the differing groups. */
export function onGroups(context: RoundContext, message: MessageOf<'groups'>): CompareAction[] {
  const { state, holders, peer, nowMs } = context
  const { round } = peer
  if (round === undefined || message.round !== round.id || round.awaits !== 'groups') return []
  const { digests, root: mine } = digestsWith(state, holders, peer)
  const theirs = rootOf(message.digests, state.sha256)
  if (peer.cycle?.mine !== mine || peer.cycle.theirs !== theirs) {
    peer.cycle = { mine, theirs, from: peer.cursor, wraps: 0 }
  }
  round.awaits = 'marks'
  round.untilMs = nowMs + state.config.compareTimeoutMs
  round.wanted = differingSpans(digests, message.digests, peer.cursor)
  dropEqualPartitions(peer, (partition) =>
    isSameGroup(digests, message.digests, groupOf(fromPartition(partition).slot))
  )
  round.touched.clear()
  const groups = round.wanted.spans.map(({ from }) => {
    const group = groupOf(from)
    return { group, digests: partDigests(state, holders, sharing(context, group)) }
  })
  const from = round.wanted.spans[0]?.from ?? 0
  return [{ type: 'send', to: peer.id, message: { type: 'parts', round: round.id, from, groups } }]
}

/** Handles the peer's part hashes: replies with short fingerprints of the slots in the differing parts. */
export function onParts(context: RoundContext, message: MessageOf<'parts'>): CompareAction[] {
  const { state, holders, peer } = context
  const { answering } = peer
  if (answering?.round !== message.round || answering.awaits !== 'parts') return []
  const spans: Span[] = []
  message.groups.forEach(({ group, digests: theirs }, i) => {
    const mine = partDigests(state, holders, sharing(context, group))
    spans.push(...differingParts(group, { mine, theirs }, i === 0 ? message.from : 0))
  })
  if (!areValidSpans(spans)) return []
  answering.awaits = 'slots'
  const isSame = sameSlots(message, spans)
  dropEqualPartitions(peer, (partition) => isSame(fromPartition(partition).slot), answering.touched)
  answering.touched.clear()
  const { summaries, ...listed } = summariesIn(state, holders, { self: state.self, peer: peer.id, spans })
  const fingerprints = summaries.map(({ slot, replicas, fingerprint }) => {
    return { slot, replicas, bits: shortFingerprint(fingerprint, message.round) }
  })
  return [
    { type: 'send', to: peer.id, message: { type: 'marks', round: message.round, ...listed, fingerprints } }
  ]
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

/** Handles the peer's short fingerprints: replies with our summaries of the slots that differ. */
export function onShortFingerprints(context: RoundContext, message: MessageOf<'marks'>): CompareAction[] {
  const { state, peer, nowMs } = context
  const { round } = peer
  if (round === undefined || message.round !== round.id || round.awaits !== 'marks') return []
  if (!areValidSpans(message.spans)) return []
  round.awaits = 'slots'
  round.untilMs = nowMs + state.config.compareTimeoutMs
  const differ = differingIn(context, message)
  const bySlot = (span: Span) => differ.filter(({ slot }) => slot >= span.from && slot <= span.to)
  const listed = fitting(message.spans, LIMITS.slotsPerMessage, bySlot)
  const here = new Set(differ.map(partitionOf))
  const isReported = inSpans(listed.spans)
  const { wanted } = round
  const isCovered = message.all && listed.all ? inSpans(wanted.spans) : isReported
  dropEqualPartitions(
    peer,
    (partition) => isCovered(fromPartition(partition).slot) && !here.has(partition),
    round.touched
  )
  advanceCursor(peer, round, message.all && listed.all ? wanted : { spans: listed.spans, round: false })
  const { spans, summaries } = listed
  const slots = {
    type: 'slots',
    round: round.id,
    spans,
    summaries,
    answer: true,
    complete: round.complete
  } as const
  return [{ type: 'send', to: peer.id, message: slots }]
}

/** Our summaries of the partitions that differ. An empty partition gets a summary without blocks. */
function differingIn(
  context: RoundContext,
  { round, spans, fingerprints }: MessageOf<'marks'>
): SlotSummary[] {
  const { state, holders, peer } = context
  const isIn = inSpans(spans)
  const theirs = new Map(
    fingerprints.filter(({ slot }) => isIn(slot)).map((one) => [partitionOf(one), one.bits])
  )
  const differ: SlotSummary[] = []
  for (const group of new Set(spans.map(({ from }) => groupOf(from)))) {
    for (const value of sharedIn(state, holders, sharing(context, group))) {
      const partition = partitionOf(value)
      if (isIn(value.slot) && theirs.get(partition) !== shortFingerprint(value.fingerprint, round))
        differ.push(value)
      theirs.delete(partition)
    }
  }
  for (const partition of theirs.keys()) {
    const value = state.mine.get(partition) ?? emptySummary(partition)
    if (value.blocks === 0 && areActingHolders(holders, value, [state.self, peer.id])) differ.push(value)
  }
  return differ.sort((a, b) => a.slot - b.slot || a.replicas - b.replicas)
}

function emptySummary(partition: Partition): SlotSummary {
  return { ...fromPartition(partition), fingerprint: NO_FINGERPRINT, blocks: 0, bytes: 0 }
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
  const { cycle } = peer
  if (cycle !== undefined) {
    if (isRound) cycle.wraps++
    round.complete = isAll || cycle.wraps > 1 || (cycle.wraps === 1 && peer.cursor >= cycle.from)
  }
  if (isRound) finishCycle(peer)
}

/** Ends a cycle over all differences. If it started no listing, the next round backs off. */
export function finishCycle(peer: Peer): void {
  peer.fruitless = peer.foundSome ? 0 : peer.fruitless + 1
  peer.foundSome = false
}

/**
 * Handles the peer's summaries of the differing slots. With `answer`, replies with ours.
 * @returns undefined if the message is unsolicited or malformed
 */
export function onSlots(context: RoundContext, message: MessageOf<'slots'>): CompareAction[] | undefined {
  const { state, holders, peer, nowMs } = context
  const { round, spans, answer } = message
  const { answering } = peer
  const isRequested = answer
    ? answering?.round === round && answering.awaits === 'slots'
    : peer.round?.id === round && peer.round.awaits === 'slots'
  if (!isRequested || !areValidSpans(spans)) return undefined
  const isIn = inSpans(spans)
  const there = message.summaries.filter(({ slot }) => isIn(slot))
  const listed = new Set(there.map(partitionOf))
  if (answer) {
    const isSame = (partition: Partition): boolean =>
      isIn(fromPartition(partition).slot) && !listed.has(partition)
    dropEqualPartitions(peer, isSame, answering?.touched)
  }
  for (const value of there) comparePartition(context, value)
  recordCoverage(peer, answer ? 'answered' : 'own', spans, nowMs)
  if (answer ? message.complete : peer.round?.complete) recordFullCoverage(peer, nowMs)
  const untilMs = nowMs + KNOWN_MS
  if (!answer) {
    if (peer.round?.complete && peer.cycle) peer.known = { root: peer.cycle.theirs, untilMs }
    return []
  }
  if (message.complete && answering) peer.known = { root: answering.root, untilMs }
  peer.answering = undefined
  peer.comparedMs = nowMs // counts as a round of our own
  const summaries = there
    .filter((value) => areActingHolders(holders, value, [state.self, peer.id]))
    .map((value) => state.mine.get(partitionOf(value)) ?? emptySummary(partitionOf(value)))
  const slots = { type: 'slots', round, spans, summaries, answer: false, complete: false } as const
  return [{ type: 'send', to: peer.id, message: slots }]
}

/**
 * Compares a peer's fingerprint of one partition with ours. If they differ and both nodes must store the
 * partition, it records that, and arranges to fetch what we lack.
 */
function comparePartition(context: RoundContext, theirs: SlotSummary): void {
  const { state, holders, peer } = context
  const partition = partitionOf(theirs)
  const mine = state.mine.get(partition)
  if ((mine?.fingerprint ?? NO_FINGERPRINT) === theirs.fingerprint) {
    peer.differing.delete(partition)
    peer.changed.delete(partition)
    peer.listed.delete(partition)
    return
  }
  if (!areActingHolders(holders, theirs, [state.self, peer.id])) return
  // Our next summary will probably match. Only a new difference waits, so steady writes starve no repair.
  const mayBeTransient = state.unsummarized.has(theirs.slot) && !peer.differing.has(partition)
  flagDiffering(peer, partition, theirs.blocks === 0 ? undefined : theirs)
  if (mayBeTransient && theirs.blocks >= TRACKED_BLOCKS_MIN) peer.foundSome = true
  else queueMissing(context, theirs)
}

/**
 * Queues a listing of a slot in which we may lack blocks, unless it was listed recently. If we have more
 * blocks than the peer, we wait: it probably lacks some, and its request will show whether it has others.
 */
export function queueMissing(context: RoundContext, theirs: SlotSummary): void {
  const { state, holders, peer, nowMs } = context
  const partition = partitionOf(theirs)
  const { blocks, fingerprint } = theirs
  if (!wantsList(state, holders, peer, theirs) || wasListed(peer, partition, fingerprint, nowMs)) return
  if (awaitsDelivery(context, partition) || !headroomAllows(context, theirs)) return
  if (
    (state.mine.get(partition)?.blocks ?? 0) > blocks &&
    peer.listed.get(partition)?.fingerprint !== fingerprint
  ) {
    postponeListing(peer, partition, fingerprint, nowMs + LISTING_WAIT_MS)
    return
  }
  const isEnding = nowMs < (state.shrunk.get(partition) ?? Number.NEGATIVE_INFINITY) + endingMs(state)
  if (isEnding || queueList(peer, { partition, blocks: theirs.blocks }, false)) peer.foundSome = true
}

function endingMs({ shrunk }: Pick<Reconciler, 'shrunk'>): number {
  return shrunk.size < MASS_DELETION_PARTITIONS ? TOMBSTONE_DELAY_MS : MASS_DELETION_DELAY_MS
}

export function recordShrunk({ shrunk }: Reconciler, partition: Partition, nowMs: number): void {
  shrunk.delete(partition)
  shrunk.set(partition, nowMs)
}

export function expireShrunk({ shrunk }: Reconciler, nowMs: number): void {
  for (const [partition, sinceMs] of shrunk) {
    if (nowMs < sinceMs + endingMs({ shrunk })) return // ordered oldest first
    shrunk.delete(partition)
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

/** Removes the partitions found equal, except those that changed locally during the round. */
function dropEqualPartitions(
  { differing, changed, listed }: Peer,
  isSame: (partition: Partition) => boolean,
  touched: ReadonlySet<Partition> = new Set()
): void {
  for (const partitions of [differing, changed, listed]) {
    for (const partition of partitions.keys())
      if (isSame(partition) && !touched.has(partition)) partitions.delete(partition)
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
  return peer.covered.get(partitionOf(theirs)) !== theirs.fingerprint
}

export function flagDiffering(peer: Peer, partition: Partition, theirs: SlotSummary | undefined): void {
  if (!peer.differing.has(partition) && peer.differing.size >= LIMITS.placesPerMember) {
    forgetKnown(peer)
    return
  }
  if (!peer.differing.has(partition)) {
    peer.rangeListings.delete(partition)
    peer.differsSinceMs.delete(partition)
  }
  peer.differing.set(partition, theirs)
  peer.changed.delete(partition)
}

/** Requires the peer to report all differences again. */
export function forgetKnown(peer: Peer): void {
  peer.known = undefined
  peer.cycle = undefined
}
