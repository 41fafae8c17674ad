/**
 * Journals of the proposals that create a name or pin. The claims of a failed proposal end once a later
 * record of its ref is final, and a ref that was never created gets no such record. So each creation is
 * journalled like an upload. If it is abandoned, the release of that journal commits an empty record.
 */
import { keyOf } from '@cairn/blocks'
import { claimSequence } from '@cairn/core'
import type { Creations } from '../shell/direct-uploads.ts'
import type { DirectJournal, DirectJournals } from './direct-journals.ts'
import type { ClaimsState } from './state.ts'

/** The upload id in the names of these journals. */
export const NO_UPLOAD = '0'.repeat(32)
/** Creations whose journals are deleted by their commit. Those of older ones are released after a day. */
const CREATIONS_MAX = 4_096

export function createCreations({ shell }: Pick<ClaimsState, 'shell'>, journals: DirectJournals): Creations {
  /** By the id of the ref. */
  const open = new Map<string, { sequence: number; journal: DirectJournal }[]>()
  return {
    async begin(proposal, unlogged) {
      const { id, owner, name, replicas } = proposal
      if (owner !== shell.claimer.id) return // only its owner can commit the empty record
      const sequence = claimSequence(proposal)
      const earlier = open.get(id) ?? []
      const known = earlier.find((one) => one.sequence === sequence)?.journal
      const journal = known ?? journals.openResumable({ id, name, sequence, replicas }, NO_UPLOAD)
      if (known === undefined) open.set(id, [...earlier, { sequence, journal }])
      if (open.size > CREATIONS_MAX) open.delete(open.keys().next().value as string)
      await journal.record(unlogged.map(({ cid }) => keyOf(cid)))
    },
    async observe(record) {
      const creations = open.get(record.id)
      if (creations === undefined || creations.some(({ sequence }) => sequence > claimSequence(record)))
        return
      open.delete(record.id)
      await Promise.all(creations.map(({ journal }) => journal.clear()))
    }
  }
}
