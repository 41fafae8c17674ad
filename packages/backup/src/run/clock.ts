/** The check of this machine's clock before a backup. A state's date decides when retention removes it. */
import { CairnError } from '@cairn/core'
import { clockFault } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'

/**
 * The node may run on another machine, so its problem is only evidence on this machine's clock.
 * @throws CairnError CLOCK_UNCONFIRMED
 */
export async function checkClock({ client, signal }: Pick<Context, 'client' | 'signal'>): Promise<void> {
  const problem = await (await client()).clockProblem({ signal }).catch((error: unknown) => {
    // The node is of an earlier release, or the token may only write.
    if (CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'FORBIDDEN')) return undefined
    throw error
  })
  const nowMs = Date.now()
  if (clockFault({ nowMs, storedMs: problem?.earliestMs }) === undefined) return
  const { message, hint } = problem ?? {
    message: `this machine's clock shows ${new Date(nowMs).toISOString().slice(0, 10)}`,
    hint: 'set the clock, or turn on time synchronisation (NTP)'
  }
  throw new CairnError('CLOCK_UNCONFIRMED', message, { hint })
}
