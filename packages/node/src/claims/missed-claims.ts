/**
 * Claims that this node has missed. A pin or name that is made while most nodes are off claims existing
 * blocks only on the node that is on. The others learn its record from a voter. If that node is then away or
 * lost, nothing protects their copies, so the first of them looks at the claims on the ref's root.
 *
 * A root can have its claim while a block below it lacks one, for example if an object was deleted and then
 * restored. So the whole trees are checked if all *witnesses* of a record are offline: the nodes that voted
 * on it and store blocks.
 */
import { onlineSlotLearners, type PeerId, type RefRecord } from '@cairn/core'
import { knownEntry } from '@cairn/core/internal'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { type CopyCheckDeps, restoreMissingClaims } from './copy-check.ts'

/** Refs that one call checks, usually with one lookup each. The others wait for the next. */
const CHECKS_MAX = 1_024
/** A witness that seems online may have just failed. In this time it is missed, or its claims are copied. */
const WATCH_MS = 120_000

export interface MissedClaims {
  /** Call with each new record. */
  observe(record: RefRecord): void
  /** @throws the first failure, after all other refs. Those that have failed are checked again. */
  restore(): Promise<void>
}

interface Watch {
  readonly id: string
  readonly voters: readonly PeerId[]
  readonly untilMs: number
}

/** Only in a private network can one node make the claims of another. */
export function createMissedClaims(shell: () => CopyCheckDeps): MissedClaims {
  /** The refs with a record that was committed without this node's vote. */
  const unwitnessed = new Set<string>()
  /** Those records, by ref and voters. A later record, such as a change of voters, does not end a watch. */
  const watches = new Map<string, Watch>()
  /** The refs with such a record whose witnesses are offline. */
  const abandoned = new Set<string>()
  const reviewWatches = (): void => {
    for (const [key, { id, voters, untilMs }] of watches) {
      const isAbandoned = areWitnessesOffline(shell(), voters)
      if (isAbandoned) abandoned.add(id)
      if (isAbandoned || performance.now() > untilMs) watches.delete(key)
    }
  }
  const check = async (id: string, checksTrees: boolean): Promise<void> => {
    const { id: self, core, refs } = shell()
    const best = knownEntry(core.refs, id)?.best
    // Not simply the collector: that may be a relay, which was on all night and has no claims.
    const learners = onlineSlotLearners(core.refs.table, core.holders, id)
    const isFirst = learners.find((peer) => best?.receipts.has(peer) === false) === self
    const ref = best && (isFirst || checksTrees) ? refs.local(best.record) : undefined
    if (ref !== undefined) await restoreMissingClaims(shell(), ref, { checksTrees })
  }
  return {
    observe({ id, root }) {
      const { id: self, claimer, core } = shell()
      if (!claimer.shared || root === undefined || !core.refs.table.stored.has(id)) return
      const voters = [...(knownEntry(core.refs, id)?.best?.receipts.keys() ?? [])].sort()
      if (voters.includes(self)) return
      unwitnessed.add(id)
      watches.set(`${id} ${voters}`, { id, voters, untilMs: performance.now() + WATCH_MS })
    },
    restore() {
      reviewWatches()
      const due = new Set([...abandoned, ...unwitnessed])
      return forEachDespiteFailures([...due].slice(0, CHECKS_MAX), async (id) => {
        unwitnessed.delete(id)
        const isAbandoned = abandoned.delete(id)
        await check(id, isAbandoned).catch((error: unknown) => {
          unwitnessed.add(id)
          if (isAbandoned) abandoned.add(id)
          throw error
        })
      })
    }
  }
}

/** False for a record on which only relays have voted, because that says nothing about the other nodes. */
function areWitnessesOffline({ core }: CopyCheckDeps, voters: readonly PeerId[]): boolean {
  const standings = voters.map((peer) => core.holders.standing.get(peer))
  const witnesses = standings.filter((standing) => standing?.isStoring !== false)
  return witnesses.length > 0 && witnesses.every((standing) => standing?.online !== true)
}
