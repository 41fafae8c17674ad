/**
 * Batched garbage collection queries, about a thousand blocks each. Blocks that were removed together share
 * their claims, so these are sent once, and the reply is one bit per block. Older nodes cannot read this
 * message: a peer not yet known to support it gets the old form plus an empty batch as a probe.
 */
import { bitAt } from '../base/bitset.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { MessageOf } from './messages.ts'
import { type Copy, REGISTER_BYTES } from './release.ts'

type Group = MessageOf<'ended-many'>['groups'][number]

/** The most that a group takes besides its keys and claims, bytes. */
const GROUP_BYTES = 12

/** A block that a question is about, and for how long its claims have ended, if the asker says so. */
export type QueriedCopy = Copy & { forMs?: number }

/** Puts copies into as few messages as hold them. */
export function inParts(copies: readonly QueriedCopy[]): Group[][] {
  const parts: Group[][] = []
  let groups = new Map<string, Group>()
  let [count, room] = [0, 0]
  let last: QueriedCopy | undefined
  let name = ''
  for (const copy of copies) {
    const { key, replicas, claims, forMs = 0 } = copy
    const forS = Math.floor(forMs / 1_000)
    if (last?.claims !== claims || last.replicas !== replicas || last.forMs !== copy.forMs) {
      const ends = claims.map(({ claimant, sequence, live }) => `${claimant} ${sequence} ${live}`)
      name = `${replicas} ${forS} ${ends.join()}`
    }
    last = copy
    const size = GROUP_BYTES + REGISTER_BYTES * claims.length
    const keyBytes = key.length / 2
    let group = groups.get(name)
    if (count === 0 || count === LIMITS.collectMany || room < keyBytes + (group ? 0 : size)) {
      parts.push([])
      groups = new Map()
      group = undefined
      count = 0
      room = LIMITS.releaseBytes
    }
    if (group === undefined) {
      const registers = claims.map(({ claimant, sequence, live }) => ({ claimant, sequence, live }))
      group = { replicas, forS, claims: registers, keys: [] }
      groups.set(name, group)
      parts.at(-1)?.push(group)
      room -= size
    }
    group.keys.push(key)
    room -= keyBytes
    count++
  }
  return parts
}

export function copiesIn(groups: readonly Group[]): Required<QueriedCopy>[] {
  return groups.flatMap(({ replicas, forS, claims, keys }) =>
    keys.map((key) => ({ key, replicas, claims, forMs: 1_000 * forS }))
  )
}

/** Who is asked about many blocks at a time, and what was asked in this round. */
export interface Batching {
  /** Members that understand it, and how many questions in a row each left without an answer. */
  readonly by: Map<PeerId, number>
  /** When others were last sent an empty question. */
  readonly triedMs: Map<PeerId, number>
  /** The questions of this round that were not answered yet, by part. */
  readonly parts: Map<number, { to: PeerId; keys: readonly BlockKey[] }>
}

export function createBatching(): Batching {
  return { by: new Map(), triedMs: new Map(), parts: new Map() }
}

/** A member that leaves so many questions without an answer may run an older version by now. An estimate. */
const SILENT_MAX = 3
/** Between empty questions to a member that does not answer them, ms: it logs that it can't read them. */
const PROBE_MS = 600_000

/** Records that a peer supports batches. */
export function noteBatchSupport({ by, triedMs }: Batching, id: PeerId): void {
  by.set(id, 0)
  triedMs.delete(id)
}

/** Of these members, those to send an empty question to now. */
export function peersToProbe({ by, triedMs }: Batching, ids: Iterable<PeerId>, nowMs: number): PeerId[] {
  for (const [id, sinceMs] of triedMs) if (nowMs - sinceMs >= PROBE_MS) triedMs.delete(id)
  const some = [...ids].filter((id) => !by.has(id) && !triedMs.has(id))
  for (const id of some) triedMs.set(id, nowMs)
  return some
}

/** The round is over, whoever has answered. */
export function endParts({ by, parts }: Batching): void {
  for (const { to } of parts.values()) {
    const silent = (by.get(to) ?? SILENT_MAX) + 1
    if (silent < SILENT_MAX) by.set(to, silent)
    else by.delete(to)
  }
  parts.clear()
}

/** The blocks on which a member has the same claims. Undefined if it was not asked, or has answered. */
export function agreedIn(
  { parts }: Batching,
  from: PeerId,
  { part, same }: Pick<MessageOf<'ended-same'>, 'part' | 'same'>
): BlockKey[] | undefined {
  const asked = parts.get(part)
  if (asked?.to !== from) return undefined
  parts.delete(part)
  return asked.keys.filter((_, i) => bitAt(same, i))
}
