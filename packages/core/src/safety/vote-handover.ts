/**
 * Handover of a leaving node's votes. The node may go once no name needs it: in each group of voters that it
 * belongs to, a majority has confirmed, after it began to leave, that they are staying. A leaving node never
 * confirms, so when several leave at once, the last to begin still leaves a quorum behind.
 */
import type { PeerId } from '../base/block.ts'
import { CairnError } from '../base/errors.ts'
import { type Runtime, sleep, type Task } from '../base/task.ts'
import { type Holders, isPeerOnline, onlineMembers } from '../placement/holders.ts'
import { hasAllNames } from '../refs/archive-waking.ts'
import { catchingUp } from '../refs/eligibility.ts'
import { hasMajorities } from '../refs/rules/directory.ts'
import { recordsOf } from '../refs/rules/entry.ts'
import { recordType } from '../refs/rules/meaning.ts'
import type { Refs } from '../refs/state.ts'

/** Interval between checks, and the time without progress after which the node gives up, ms. */
const POLL_MS = 200
const STALL_MS = 60_000

interface Name {
  readonly owner: PeerId
  readonly name: string
}

export interface VoteHandoverPorts {
  readonly runtime: Runtime
  /** Asks the online nodes whether they are staying, and returns those that did not confirm it. */
  inquire(): Task<readonly PeerId[]>
  /** Takes this node off its own roster, because a configuration drops only such voters. */
  resign(): void
  /**
   * Writes a record with the same value and the next configuration, and then reads a quorum, because a
   * leaving node is not sent later records. A failure of either is no error.
   */
  reconfigure(ref: Name): Task<void>
}

type Node = { readonly refs: Refs; readonly holders: Holders }

/** Returns the names that still need this node. If there are any, it must stay. */
export function* handOverVotes(node: Node, ports: VoteHandoverPorts): Task<Name[]> {
  const { runtime } = ports
  node.refs.archiving.isLeaving = true
  try {
    for (
      const untilMs = runtime.nowMs() + STALL_MS;
      !hasAllNames(node.refs);
      yield* sleep(runtime, POLL_MS)
    ) {
      if (runtime.nowMs() >= untilMs)
        throw new CairnError('BUSY', 'this node stays, because it cannot read its removed names', {
          hint: 'the log of the node has the cause'
        })
    }
    return yield* handOverLoaded(node, ports)
  } finally {
    node.refs.archiving.isLeaving = false
  }
}

function* handOverLoaded(node: Node, ports: VoteHandoverPorts): Task<Name[]> {
  const { runtime } = ports
  for (let least = Number.POSITIVE_INFINITY, untilMs = 0; ; yield* sleep(runtime, POLL_MS)) {
    const peers = onlineMembers(node.holders)
    const silent = [...(yield* ports.inquire()), ...catchingUp(node.refs)]
    const names = namesNeeding(
      node,
      peers.filter((peer) => !silent.includes(peer))
    )
    if (names.length < least) [least, untilMs] = [names.length, runtime.nowMs() + STALL_MS]
    // Only its owner can reconfigure a name that has a key of its own.
    const foreign = names.filter(({ owner }) => owner !== node.refs.gc.shared)
    if (foreign.length > 0) return foreign
    if (names.length === 0 || runtime.nowMs() >= untilMs) return names
    ports.resign()
    for (const ref of names) yield* ports.reconfigure(ref)
  }
}

/**
 * The voters of a committed record count too, not only the next ones: these may not know of the commit, and
 * then need the old voters to learn of it. So it takes two records to replace a voter.
 */
function namesNeeding({ refs, holders }: Node, staying: readonly PeerId[]): Name[] {
  const { self, stored } = refs.table
  // The last node takes the network with it.
  if ([...(refs.roster?.nodes.keys() ?? [])].every((peer) => peer === self)) return []
  const isOnline = (peer: PeerId) => isPeerOnline(holders, peer)
  const isStaying = (peer: PeerId) => peer !== self && isOnline(peer) && staying.includes(peer)
  const isGone = (peer: PeerId) => peer !== self && refs.roster?.removed.has(peer) === true
  return [...stored.values()].flatMap(({ entry }) => {
    const known = entry.best === undefined ? recordsOf(entry) : [entry.best, ...entry.rivals]
    const record = known[0]?.record
    if (record === undefined || recordType(record) === 'pin') return []
    const { owner, name, root } = record
    const isShared = owner === refs.gc.shared
    if (!isShared && (owner === self || isGone(owner) || root === undefined)) return []
    const groups = known.flatMap(({ record: one }) =>
      isShared ? [one.electorate, ...one.voters] : [one.electorate]
    )
    // Staying does not help a quorum that is lost anyway.
    const mayVote = (peer: PeerId) => peer === self || (isShared ? !isGone(peer) : isOnline(peer))
    const isNeeded = (group: readonly PeerId[]) =>
      group.includes(self) && !hasMajorities([group], isStaying) && hasMajorities([group], mayVote)
    return groups.some(isNeeded) ? [{ owner, name }] : []
  })
}
