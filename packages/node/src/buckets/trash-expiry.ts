/** Periodic expiry of trash entries. Every node makes passes; the one whose swap succeeds reports it. */
import { type AgreedTime, counted, sized, trashVerdict } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { PeerClocks } from '../health/peer-clocks.ts'
import type { Shell } from '../shell/shell.ts'
import { hasStopped } from './flatten.ts'
import type { TrashRefs } from './trash-refs.ts'

/** Interval between passes, ms. Each lists all names. */
const PASS_MS = 15 * 60_000

export interface TrashExpiryDeps extends Pick<Shell, 'usable' | 'log'> {
  readonly entries: Pick<TrashRefs, 'list' | 'replace'>
  /** @throws CairnError CLOCK_UNCONFIRMED */
  agreedTime(): Promise<AgreedTime>
  hasTrustedPeers(): boolean
}

/**
 * A laptop that is off on the day of an expiry must not restart the lifetime, so its friends confirm the
 * date. Their clocks can only delay an expiry.
 */
export function timeAmongFriends(
  clocks: Pick<PeerClocks, 'agreedTime' | 'hasPeers'>
): Pick<TrashExpiryDeps, 'agreedTime' | 'hasTrustedPeers'> {
  return {
    hasTrustedPeers: clocks.hasPeers,
    async agreedTime() {
      const { earliestMs, latestMs } = await clocks.agreedTime()
      return { earliestMs: Math.min(earliestMs, Date.now()), latestMs }
    }
  }
}

export function startTrashExpiry(deps: TrashExpiryDeps, during: Shell['during']): void {
  const pass = async (): Promise<void> => {
    try {
      await during(expireTrash(deps))
    } catch (error) {
      if (!hasStopped(deps)) deps.log('warn', `cannot expire the trash: ${asCairnError(error).message}`)
    }
    if (!hasStopped(deps)) timer.refresh()
  }
  const timer = setTimeout(pass, PASS_MS).unref()
}

/** An entry that fails waits for the next pass. @throws CairnError if the list or the time is unknown */
export async function expireTrash(deps: TrashExpiryDeps): Promise<void> {
  const { entries, log } = deps
  const all = await entries.list()
  if (all.length === 0) return
  const time = await deps.agreedTime()
  for (const entry of all) {
    deps.usable()
    const verdict = trashVerdict(entry, time, deps.hasTrustedPeers())
    if (verdict === 'retain') continue
    const size = `${counted(entry.objects, 'file')}, ${sized(entry.bytes)}`
    const title = `trash entry ${entry.id} of ${entry.name} (${size})`
    const next = verdict === 'restart' ? { expiresMs: time.latestMs + entry.lifetimeMs } : undefined
    try {
      if (!(await entries.replace(entry, next))) continue
      if (next === undefined) log('info', `${title} has expired and was purged`)
      else if (entry.unconfirmed) log('info', `${title} starts its lifetime now that the time is confirmed`)
      else log('warn', `${title} starts its lifetime again: the clock has jumped, or this node was off`)
    } catch (error) {
      log('warn', `cannot expire ${title}: ${asCairnError(error).message}`)
    }
  }
}
