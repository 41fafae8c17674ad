/**
 * Batched garbage collection queries, about a thousand blocks each. Blocks that were removed together share
 * their claims, so these are sent once, and the reply is one bit per block.
 */
import { bitAt } from '../base/bitset.ts'
import type { BlockKey, PeerId } from '../base/block.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import type { MessageOf } from './messages.ts'
import { type Copy, REGISTER_BYTES } from './trim.ts'

type Group = MessageOf<'gc-query-batch'>['groups'][number]

/** Maximum overhead of a group beyond its keys and claims, bytes. */
const GROUP_BYTES = 12

/** A queried block, with the age of its tombstones if the sender reports it. */
export type QueriedCopy = Copy & { forMs?: number }

/** Packs replicas into as few batches as the limits allow. */
export function inParts(copies: readonly QueriedCopy[]): Group[][] {
  const parts: Group[][] = []
  let groups = new Map<string, Group>()
  let [count, available] = [0, 0]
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
    if (count === 0 || count === LIMITS.collectMany || available < keyBytes + (group ? 0 : size)) {
      parts.push([])
      groups = new Map()
      group = undefined
      count = 0
      available = LIMITS.trimBytes
    }
    if (group === undefined) {
      const registers = claims.map(({ claimant, sequence, live }) => ({ claimant, sequence, live }))
      group = { replicas, forS, claims: registers, keys: [] }
      groups.set(name, group)
      parts.at(-1)?.push(group)
      available -= size
    }
    group.keys.push(key)
    available -= keyBytes
    count++
  }
  return parts
}

export function copiesIn(groups: readonly Group[]): Required<QueriedCopy>[] {
  return groups.flatMap(({ replicas, forS, claims, keys }) =>
    keys.map((key) => ({ key, replicas, claims, forMs: 1_000 * forS }))
  )
}

/** The unanswered batches of the current round, by part number. */
export type PendingBatches = Map<number, { to: PeerId; keys: readonly BlockKey[] }>

/** The highest number of batches to one member. */
export function mostBatches(parts: PendingBatches): number {
  const counts = new Map<PeerId, number>()
  for (const { to } of parts.values()) counts.set(to, (counts.get(to) ?? 0) + 1)
  return Math.max(0, ...counts.values())
}

/** The blocks on which a member has the same claims. Undefined for an unsolicited or duplicate reply. */
export function agreedIn(
  parts: PendingBatches,
  from: PeerId,
  { part, same }: Pick<MessageOf<'gc-agree-batch'>, 'part' | 'same'>
): BlockKey[] | undefined {
  const queried = parts.get(part)
  if (queried?.to !== from) return undefined
  parts.delete(part)
  return queried.keys.filter((_, i) => bitAt(same, i))
}
