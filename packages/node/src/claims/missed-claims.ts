/**
 * Claims that this node has missed. A pin or name that is made while most nodes are off claims existing
 * blocks only on the node that is on. The others learn its record from a voter. If that node is then away or
 * lost, nothing protects their copies, so the first of them looks at the claims on the ref's root.
 */
import { onlineSlotLearners, type RefRecord } from '@cairn/core'
import { knownEntry } from '@cairn/core/internal'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { type CopyCheckDeps, restoreMissingClaims } from './copy-check.ts'

/** Refs that one call checks, with one lookup each. The others wait for the next. */
const CHECKS_MAX = 1_024

export interface MissedClaims {
  /** Call with each new record. */
  observe(record: RefRecord): void
  /** @throws the first failure, after all other refs. Those that have failed are checked again. */
  restore(): Promise<void>
}

/** Only in a private network can one node make the claims of another. */
export function createMissedClaims(shell: () => CopyCheckDeps): MissedClaims {
  /** The refs with a record that was committed without this node's vote. */
  const unwitnessed = new Set<string>()
  const check = async (id: string): Promise<void> => {
    const { id: self, core, refs } = shell()
    const best = knownEntry(core.refs, id)?.best
    // Not simply the collector: that may be a relay, which was on all night and has no claims.
    const learners = onlineSlotLearners(core.refs.table, core.holders, id)
    const isFirst = learners.find((peer) => best?.receipts.has(peer) === false) === self
    const ref = best && isFirst ? refs.local(best.record) : undefined
    if (ref !== undefined) await restoreMissingClaims(shell(), ref)
  }
  return {
    observe({ id, root }) {
      const { id: self, claimer, core } = shell()
      if (!claimer.shared || root === undefined || !core.refs.table.stored.has(id)) return
      if (knownEntry(core.refs, id)?.best?.receipts.has(self) !== true) unwitnessed.add(id)
    },
    restore: () =>
      forEachDespiteFailures([...unwitnessed].slice(0, CHECKS_MAX), async (id) => {
        unwitnessed.delete(id)
        await check(id).catch((error: unknown) => {
          unwitnessed.add(id)
          throw error
        })
      })
  }
}
