/** The sentence of `cairn status` that says whether the user's data is safe. The web UI shows the same. */
import { CairnError, type NodeStatus } from '@cairn/client'
import {
  type CountedBackup,
  copiesByCount,
  copiesByNetwork,
  hasAllCopies,
  type Intervals,
  type Listing,
  latestBackups,
  type Network,
  recordedIntervals,
  type ScheduleState,
  type Summary,
  summarize
} from '@cairn/client/internal'
import { scheduleStatuses } from '../local/schedule-status.ts'
import type { Output } from '../output/output.ts'
import { localTargets } from '../session/home.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'

/** The time for counting the copies of all backups, ms. A count that takes longer is replaced by a bound. */
const COUNT_MS = 3_000
/** The wait for the node of this machine to list its schedules, ms. */
const SCHEDULES_MS = 3_000

export async function summariesOf(
  session: Session,
  status: NodeStatus,
  stored: Listing | Error
): Promise<[Summary, ...Summary[]]> {
  const [peers, schedules] = await Promise.all([(await session.client()).peers(), schedulesOf(session)])
  const backups = 'refs' in stored ? await countBackups(session, stored, { status, peers }) : undefined
  const intervals = 'refs' in stored && schedules ? await intervalsOf(session, stored) : undefined
  const hasDamagedSchedule = schedules === undefined
  return summarize({ status, peers, backups, schedules, hasDamagedSchedule, intervals, nowMs: Date.now() })
}

/** Undefined if the status is that of another machine, whose schedules are not in this data directory. */
async function intervalsOf(session: Session, { refs, pins }: Listing): Promise<Intervals | undefined> {
  const [[target], [own]] = await Promise.all([session.targets(), localTargets(session.home)])
  if (refs.length + pins.length === 0 || target?.url !== own?.url) return undefined
  return recordedIntervals(refs, await readSecret(session.home))
}

/** The files do not say whether a backup is running, which matters only for one that is late or new. */
async function schedulesOf({ home, signal }: Session): Promise<ScheduleState[] | undefined> {
  const stored = await scheduleStatuses(home)
  if (!stored?.some(({ isOverdue, successMs }) => isOverdue || successMs === undefined)) return stored
  const [node] = await localTargets(home)
  if (node?.token === undefined) return stored
  try {
    const response = await fetch(`${node.url}/v1/backup-schedules`, {
      headers: { authorization: `Bearer ${node.token}` },
      signal: AbortSignal.any([signal, AbortSignal.timeout(SCHEDULES_MS)])
    })
    const { schedules = [] } = (await response.json()) as { schedules?: ScheduleState[] }
    const running = schedules.flatMap(({ name, isRunning }) => (isRunning ? [name] : []))
    return stored.map((one) => ({ ...one, isRunning: running.includes(one.name) }))
  } catch {
    return stored // a node that does not answer runs no backup
  }
}

async function countBackups(session: Session, stored: Listing, network: Network): Promise<CountedBackup[]> {
  const client = await session.client()
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(COUNT_MS)])
  const backups: CountedBackup[] = []
  for (const backup of latestBackups(stored, network, Date.now())) {
    let copies = copiesByNetwork(backup, network)
    try {
      if (!hasAllCopies(backup, network))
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
