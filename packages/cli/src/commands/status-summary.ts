/** The sentence of `cairn status` that says whether the user's data is safe. The web UI shows the same. */
import { CairnError, type NodeStatus } from '@cairn/client'
import {
  type CountedBackup,
  copiesByCount,
  copiesByNetwork,
  type Listing,
  latestBackups,
  type Network,
  type Summary,
  summarize
} from '@cairn/client/internal'
import { scheduleStatuses } from '../local/schedule-status.ts'
import type { Output } from '../output/output.ts'
import type { Session } from '../session/session.ts'

/** The time for counting the copies of all backups, ms. A count that takes longer is replaced by a bound. */
const COUNT_MS = 3_000

export async function summariesOf(
  session: Session,
  status: NodeStatus,
  stored: Listing | Error
): Promise<[Summary, ...Summary[]]> {
  const [peers, schedules] = await Promise.all([
    (await session.client()).peers(),
    scheduleStatuses(session.home)
  ])
  const backups = 'refs' in stored ? await countBackups(session, stored, { status, peers }) : undefined
  return summarize({ status, peers, backups, schedules, nowMs: Date.now() })
}

async function countBackups(session: Session, stored: Listing, network: Network): Promise<CountedBackup[]> {
  const client = await session.client()
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(COUNT_MS)])
  const backups: CountedBackup[] = []
  for (const backup of latestBackups(stored, network, Date.now())) {
    let copies = copiesByNetwork(backup, network)
    try {
      if (network.status.verdict !== 'healthy')
        copies = copiesByCount(backup, await client.status(backup.root, { signal }))
    } catch (error) {
      session.signal.throwIfAborted()
      // The sentence then says that the copies were not counted.
      if (!signal.aborted && !CairnError.is(error)) throw error
    }
    backups.push({ ...backup, copies })
  }
  return backups
}

export function summaryText(out: Pick<Output, 'style'>, { tone, title, text, action }: Summary): string {
  if (action === undefined) return tone === 'unknown' ? `${title}. ${text}` : text
  const line = `${title}. ${text} ${action.text}`
  return tone === 'bad' ? out.style('red', line) : line
}
