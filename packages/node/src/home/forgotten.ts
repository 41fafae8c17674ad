/**
 * Nodes that an operator has declared lost for good, or that have left. They are left out of node lists, and
 * of the roster from which names get their voters, until they come online again.
 */
import type { Member } from '@cairn/core'

/** Limit of the list. The oldest entry is evicted first; by then the membership table has dropped it too. */
export const FORGOTTEN_MAX = 1_000

export interface ForgottenMember extends Pick<Member, 'id' | 'incarnation'> {
  /** It has left by itself, and is listed as such for as long as gossip knows that. */
  hasLeft?: true | undefined
}

export interface Forgotten {
  add(members: readonly ForgottenMember[]): Promise<void>
  /**
   * Call when a node is online again, so that its next failure is reported. An old incarnation is ignored.
   */
  remove(member: ForgottenMember): Promise<void>
  list(): ForgottenMember[]
  ids(): Member['id'][]
  has(member: Pick<Member, 'id' | 'state'>): boolean
}

/** @param save persists the list; a change takes effect only after it is saved */
export function createForgotten(
  stored: readonly ForgottenMember[],
  save: (members: readonly ForgottenMember[]) => Promise<void>
): Forgotten {
  let members = stored
  let saved: Promise<unknown> = Promise.resolve()
  const update = (removed: readonly ForgottenMember[], added: ForgottenMember[]): Promise<void> => {
    const saving = saved.then(async () => {
      const ids = new Set(removed.map(({ id }) => id))
      const next = [...members.filter(({ id }) => !ids.has(id)), ...added].slice(-FORGOTTEN_MAX)
      await save(next)
      members = next
    })
    saved = Promise.allSettled([saving])
    return saving
  }
  return {
    add: (lost) =>
      update(
        lost,
        lost.map(({ id, incarnation, hasLeft }) => ({ id, incarnation, ...(hasLeft && { hasLeft }) }))
      ),
    async remove(back) {
      if (members.some(({ id, incarnation }) => id === back.id && incarnation < back.incarnation))
        await update([back], [])
    },
    list: () => [...members],
    ids: () => members.map(({ id }) => id),
    has: ({ id, state }) =>
      members.some((one) => one.id === id && (state === 'dead' || (state === 'left' && !one.hasLeft)))
  }
}
