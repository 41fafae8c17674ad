/** A mutant: edits of the sources that put a fault back, and the plans that can show it. */
import type { Edit } from '../machine/bundle.ts'
import type { Plan } from './steps.ts'
import { type Trait, traitsOf } from './traits.ts'

export interface Mutant {
  /** A plan without these cannot show the fault. Its seed counts as tried, but is not played. */
  readonly needs: readonly Trait[]
  /** Several, if one half of the fix would hide the fault. */
  readonly edit: Edit | readonly Edit[]
}

export function editsOf({ edit }: Mutant): Edit[] {
  return [edit].flat()
}

export function canShow(plan: Plan, { needs }: Mutant): boolean {
  const traits = traitsOf(plan)
  return needs.every((trait) => traits.has(trait))
}
