/**
 * The checks of this machine's clock before a backup and before a removal. A state's date decides when
 * retention removes it.
 */
import { CairnError, clockFault, durationText } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'

/** A clock this far ahead of the nodes' is wrong. A wrong time zone stays below it. */
const AHEAD_OF_NODES_MAX_MS = 86_400_000

/** Undefined unless this machine's clock is far ahead of that time. */
export function aheadText(nodesMs: number): string | undefined {
  const aheadMs = Date.now() - nodesMs
  if (aheadMs <= AHEAD_OF_NODES_MAX_MS) return undefined
  return `this machine's clock is ${durationText(aheadMs)} ahead of the nodes'.\n  Correct the wrong clock.`
}

/**
 * Why no state may expire by its date now. A clock that is ahead opens new days, months and years, and each
 * displaces an old state. So a second clock must confirm it.
 */
export async function unconfirmedClockText({
  client,
  signal
}: Pick<Context, 'client' | 'signal'>): Promise<string | undefined> {
  const nodesMs = await (await client()).admin.confirmedTime({ signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    return Date.now() // a node of the previous release shows the clocks only in its receipts
  })
  if (nodesMs !== undefined) return aheadText(nodesMs)
  return 'no second node is online to confirm the date.\n  A later run removes them.'
}

/**
 * The node may run on another machine, so its problem is only evidence on this machine's clock.
 * @throws CairnError CLOCK_UNCONFIRMED
 */
export async function checkClock({ client, signal }: Pick<Context, 'client' | 'signal'>): Promise<void> {
  // The token may only write.
  const problem = await (await client()).admin.clockProblem({ signal }).catch(undefinedOn('FORBIDDEN'))
  const nowMs = Date.now()
  if (clockFault({ nowMs, storedMs: problem?.earliestMs }) === undefined) return
  const { message, hint } = problem ?? {
    message: `this machine's clock shows ${new Date(nowMs).toISOString().slice(0, 10)}`,
    hint: 'set the clock, or turn on time synchronisation (NTP)'
  }
  throw new CairnError('CLOCK_UNCONFIRMED', message, { hint })
}
