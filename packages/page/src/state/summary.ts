/** The sentence that says whether the user's data is safe, and the counts of copies behind it. */
import type { Client } from '@cairn/client'
import {
  type Copies,
  copiesByCount,
  copiesByNetwork,
  hasAllCopies,
  type Intervals,
  type LatestBackup,
  latestBackups,
  type Network,
  recordedIntervals,
  summarize
} from '@cairn/client/internal'
import { computed, signal } from '@preact/signals'
import { isEmpty, type NameEntry, REST_FACTOR } from './names.ts'
import { areSchedulesNamed, loadError, scheduleStates } from './schedules.ts'
import { encryptionKey } from './state.ts'

interface Count {
  /** Undefined if the count has failed. */
  copies: Copies | undefined
  /** The verdict and the machines at the time. While they stay the same, no copy has been lost. */
  presence: string
  /** On the monotonic clock. */
  repeatAtMs: number
}

interface Poll extends Network {
  backups: LatestBackup[] | undefined
  intervals: Intervals | undefined
  nowMs: number
}

/** How long a poll's result is shown, ms. The next is due in ten seconds, unless the tab is hidden. */
const VALID_MS = 60_000

const polled = signal<Poll | undefined>(undefined)
/** By root. Only the latest states have an entry. */
const counts = signal<ReadonlyMap<string, Count>>(new Map())
let isCounting = false
let expiry: ReturnType<typeof setTimeout> | undefined

const presenceOf = ({ status, peers }: Network): string =>
  `${status.verdict} ${peers.map(({ id, state, asleep }) => `${id} ${state} ${asleep}`).sort()}`

type CountedBackup = LatestBackup & { copies: Copies | undefined }

export const countedBackups = computed((): CountedBackup[] | undefined => {
  const network = polled.value
  return network?.backups?.map((backup) => {
    const [known, count] = [copiesByNetwork(backup, network), counts.value.get(`${backup.root}`)]
    const counted = count?.presence === presenceOf(network) ? count.copies : undefined
    return { ...backup, copies: counted ?? known }
  })
})

/** The summary, and the other things that the user must do. Undefined without a recent poll. */
export const summaries = computed(
  () =>
    polled.value &&
    summarize({
      ...polled.value,
      backups: countedBackups.value,
      schedules: scheduleStates.value,
      hasDamagedSchedule: loadError.value?.isDamaged,
      intervals: areSchedulesNamed.value ? polled.value.intervals : undefined,
      isEmpty: isEmpty.value
    })
)

export function forgetSummary(): void {
  polled.value = undefined
}

/** @param names listed before the status was read. Undefined if they could not be. */
export async function updateSummary(
  client: Client,
  network: Network,
  names: readonly NameEntry[] | undefined
): Promise<void> {
  const nowMs = Date.now()
  const listing = names && {
    refs: names.flatMap(({ ref }) => ref ?? []),
    pins: names.flatMap(({ pin }) => pin ?? [])
  }
  const backups = listing && latestBackups(listing, network, nowMs)
  const intervals = listing && (await recordedIntervals(listing.refs, encryptionKey.value))
  polled.value = { ...network, backups, intervals, nowMs }
  clearTimeout(expiry)
  expiry = setTimeout(forgetSummary, VALID_MS)
  if (isCounting) return
  isCounting = true
  void recount(client, network, backups ?? []).finally(() => {
    isCounting = false
  })
}

async function recount(client: Client, network: Network, backups: readonly LatestBackup[]): Promise<void> {
  const presence = presenceOf(network)
  const needed = backups.filter((backup) => !hasAllCopies(backup, network))
  const roots = new Set(needed.map(({ root }) => `${root}`))
  counts.value = new Map([...counts.value].filter(([root]) => roots.has(root)))
  for (const backup of needed) {
    const [known, startMs] = [counts.value.get(`${backup.root}`), performance.now()]
    if (known?.presence === presence && startMs < known.repeatAtMs) continue
    // After a failure, the sentence says that the copies are not counted, and a later poll tries again.
    const dag = await client.status(backup.root).catch(() => undefined)
    const repeatAtMs = performance.now() + REST_FACTOR * (performance.now() - startMs)
    const count = { copies: dag && copiesByCount(backup, dag), presence, repeatAtMs }
    counts.value = new Map(counts.value).set(`${backup.root}`, count)
  }
}
