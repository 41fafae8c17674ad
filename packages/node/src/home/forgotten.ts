/**
 * Nodes that an operator has declared lost for good. They are left out of node lists, and of the roster from
 * which names get their voters, until they come online again.
 */
import type { Member } from '@cairn/core'

/** Limit of the list. The oldest entry is evicted first; by then the membership table has dropped it too. */
const FORGOTTEN_MAX = 1_000

export type ForgottenMember = Pick<Member, 'id' | 'incarnation'>

export interface Forgotten {
  add(member: ForgottenMember): Promise<void>
  /** Call when a node is online again, so that its next failure is reported. */
  remove(id: Member['id']): Promise<void>
  ids(): Member['id'][]
  has(member: Pick<Member, 'id' | 'state'>): boolean
}

/** @param save persists the list; a change takes effect only after it is saved */
export function createForgotten(
  kept: readonly ForgottenMember[],
  save: (members: readonly ForgottenMember[]) => Promise<void>
): Forgotten {
  let members = kept
  let saved: Promise<unknown> = Promise.resolve()
  const update = (id: Member['id'], added: ForgottenMember[]): Promise<void> => {
    const saving = saved.then(async () => {
      const next = [...members.filter((other) => other.id !== id), ...added].slice(-FORGOTTEN_MAX)
      await save(next)
      members = next
    })
    saved = Promise.allSettled([saving])
    return saving
  }
  const isListed = (id: Member['id']): boolean => members.some((one) => one.id === id)
  return {
    add: ({ id, incarnation }) => update(id, [{ id, incarnation }]),
    remove: async (id) => (isListed(id) ? update(id, []) : undefined),
    ids: () => members.map(({ id }) => id),
    has: ({ id, state }) => (state === 'dead' || state === 'left') && isListed(id)
  }
}
