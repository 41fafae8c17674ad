/**
 * The schedule of recounts. A recount scans the whole index, so it runs only when the accounts may be wrong:
 * this node holds other slots, has learned of siblings, or has lost blocks.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { SLOTS } from '@cairn/core'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import type { Accounts } from './accounts.ts'
import type { KnownPersons } from './persons.ts'
import type { CountBasis } from './saved-accounts.ts'

export type RecountDeps = Pick<Shell, 'core' | 'during' | 'log' | 'losses'>

/** The age at which a count is repeated without a cause, ms. It limits how long an error could last. */
const COUNT_AGE_MS_MAX = 7 * 86_400_000
/** While the placement changes, a recount is followed by a pause of this many times its duration. */
const PAUSE_FACTOR = 20
/** The longest that a request waits for a recount, ms: below the timeout of a query. */
const RECOUNT_WAIT_MS = 1_000

export interface Recounts {
  /** Starts a recount if one is due, and waits briefly for it. */
  refresh(): Promise<void>
  /** Undefined if there is no count, or if it is due for another reason than the placement. */
  basis(): CountBasis | undefined
}

interface RecountParts {
  accounts: Accounts
  known: KnownPersons
  isHeld(slot: number): boolean
  saved: CountBasis | undefined
}

export function scheduleRecounts(
  shell: RecountDeps,
  { accounts, known, isHeld, saved }: RecountParts
): Recounts {
  let counted = saved && { basis: saved, personsVersion: known.version() }
  /** The last version of the placement in which this node held the counted slots. */
  let checkedVersion = -1
  let earliestMs = 0
  let waiting: Promise<unknown> | undefined

  const basis = (): CountBasis | undefined => {
    if (counted === undefined || counted.personsVersion !== known.version()) return undefined
    const { latestLoss, countedMs } = counted.basis
    const isRecent = Math.abs(Date.now() - countedMs) < COUNT_AGE_MS_MAX
    return isRecent && latestLoss === shell.losses.history.latestLoss ? counted.basis : undefined
  }
  /** A peer's sleep changes the placement, but not these slots. */
  const holdsCountedSlots = (): boolean => {
    const { version } = shell.core.holders
    if (version === checkedVersion) return true
    const balances = accounts.balances()
    for (let slot = 0; slot < SLOTS; slot++) if (balances?.isHeld(slot) !== isHeld(slot)) return false
    checkedVersion = version
    return true
  }
  const recount = async (): Promise<void> => {
    const startedMs = performance.now()
    const { latestLoss } = shell.losses.history
    const next = { basis: { latestLoss, countedMs: Date.now() }, personsVersion: known.version() }
    await attempt(shell, 'cannot count usage by owner', async () => {
      await accounts.recount(isHeld)
      counted = next
      checkedVersion = -1
    })
    earliestMs = performance.now() + PAUSE_FACTOR * (performance.now() - startedMs)
    waiting = undefined
  }
  return {
    basis,
    async refresh() {
      const mayRecount = waiting === undefined && performance.now() >= earliestMs
      if (mayRecount && (basis() === undefined || !holdsCountedSlots()))
        waiting = Promise.race([shell.during(recount()), delay(RECOUNT_WAIT_MS, 0, { ref: false })])
      await waiting
    }
  }
}
