/** The state of a name before its last edit, which a comparison and a rollback take by default. */
import { CairnError, lastEdit, operand } from '@cairn/core'
import { splitOwner } from '../names/owners.ts'
import type { RefState, Refs } from '../names/ref-types.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'

/** Background work and changes of voters or terms are updates, not edits. */
export function stateBeforeEdit(now: RefState): RefState['history'][0] | undefined {
  const { sequence } = lastEdit(now)
  return now.history.find((past) => past.sequence < sequence && `${past.root}` !== `${now.root}`)
}

/**
 * The two states to compare if only one is given: `NAME@SEQUENCE` and the current one, or for a name alone
 * those before and after its last edit.
 * @throws CairnError NOT_FOUND
 */
export async function statesToCompare(
  refs: Pick<Refs, 'get' | 'resolve'>,
  typed: string,
  signal: AbortSignal | undefined
): Promise<[from: string, to: string]> {
  const current = typed.replace(/@\d+$/, '')
  if (current !== typed) {
    // A state that has left the history may still have a pin with this label.
    const found = await undefinedIfNotFound(refs.resolve(typed, signal))
    if (found === undefined || found.sequence !== undefined) return [typed, current]
  }
  const { name, ...whose } = splitOwner(typed)
  const now = await refs.get(name, { ...whose, signal })
  const root = stateBeforeEdit(now)?.root
  if (root !== undefined) return [`${root}`, typed]
  throw new CairnError('NOT_FOUND', `${now.name} has no earlier state`, {
    hint: `cairn ref log ${operand(now.name)}`
  })
}
