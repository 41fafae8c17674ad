/** Steps: the commits of one user action carry one id, so that they count as one edit of the name. */
import type { Edit } from '@cairn/core'
import type { ObjectChange } from './change.ts'
import { HIDDEN } from './keys.ts'
import { LIFECYCLE_KEY } from './lifecycle.ts'
import { USAGE_KEY } from './usage.ts'
import { FOLD_KEY } from './write-pace.ts'

/** No entry has such a key, so for a node that does not know steps its deletion changes nothing. */
const STEP_PREFIX = `${HIDDEN}step\0`
const BACKGROUND_KEYS: readonly string[] = [FOLD_KEY, USAGE_KEY, LIFECYCLE_KEY]

export const STEP_PATTERN = /^[0-9a-f]{8}$/

export function newStep(): string {
  return (crypto.getRandomValues(new Uint32Array(1))[0] as number).toString(16).padStart(8, '0')
}

/** The change that assigns its commit to a step. */
export const stepChange = (step: string): ObjectChange => ({ key: STEP_PREFIX + step })

export const isStepChange = ({ key }: ObjectChange): boolean => key.startsWith(STEP_PREFIX)

export function stepOf(changes: readonly ObjectChange[]): string | undefined {
  return changes.find(isStepChange)?.key.slice(STEP_PREFIX.length)
}

/** Undefined if the changes are only background work. */
export function editOf(changes: readonly ObjectChange[], timeMs: number): Edit | undefined {
  return changes.every(({ key }) => BACKGROUND_KEYS.includes(key))
    ? undefined
    : { timeMs, step: stepOf(changes) }
}
