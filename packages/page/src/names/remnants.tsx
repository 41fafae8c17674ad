/** The part of a removal's dialog that lists what would remain, each with the choice to end it. */
import { counted } from '@cairn/core'
import type { Fields } from '../controls/action.tsx'
import { printable } from '../text/printable.ts'
import { day } from '../text/times.ts'
import { expiryOf, type Remnant } from '../writes/remnants.ts'

/** The ids of the remnants whose boxes are ticked. */
export const chosenIn = (field: Fields, remnants: readonly Remnant[]): Set<string> =>
  new Set(remnants.flatMap(({ id }) => (field(id) === '' ? [] : id)))

/** The label of its box, and what holds if it is not ended. */
function wordsOf(remnant: Remnant): { offer: string; otherwise: string } {
  if (remnant.type === 'link') {
    const { title, path, entry, isShared } = remnant
    const serves = isShared ? 'It may include what you remove, and works' : 'Otherwise it works'
    const doubt = path === undefined ? 'Its title does not tell what it shares. ' : ''
    return {
      offer: `Revoke the link to "${title}"`,
      otherwise: `${doubt}${serves} until ${day(expiryOf(entry))}.`
    }
  }
  if (remnant.type === 'schedule') {
    const where = remnant.mayEnd ? '' : " To end it, open Cairn on this node's machine."
    return {
      offer: `End the schedule of "${remnant.name}"`,
      otherwise: `Otherwise its next run creates the backup again.${where}`
    }
  }
  const { name, entries, isShared } = remnant
  return {
    offer: `Remove ${counted(entries.length, 'state')} of "${name}"`,
    otherwise: isShared
      ? "They differ in encryption, so they may be another person's."
      : 'Otherwise each stays as a row of its own, and uses space.'
  }
}

export function Remnants({ remnants }: { remnants: readonly Remnant[] }) {
  if (remnants.length === 0) return null
  return (
    <fieldset class="stack" aria-label="What would remain">
      {remnants.map((remnant) => {
        const { id, mayEnd, isShared } = remnant
        const { offer, otherwise } = wordsOf(remnant)
        return (
          <label key={id} class="choice">
            <input type="checkbox" name={id} disabled={!mayEnd} defaultChecked={mayEnd && !isShared} />
            <span>
              {printable(offer)}
              <small>{otherwise}</small>
            </span>
          </label>
        )
      })}
    </fieldset>
  )
}
