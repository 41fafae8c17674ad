/**
 * Sleepers: wiring of presence, inventories and deferred claims (`core/src/sleep/README.md`). Until some node
 * announces that it sleeps, nothing is published or exchanged.
 */
import { goneInMs, isOftenOff, isOnline, lastSeenAgoMs, type PeerId, PRESENCE_TICK_MS } from '@cairn/core'
import { within } from '../base/within.ts'
import { ownLossDigest } from '../health/loss-token.ts'
import type { Sleep } from '../shell/sleep.ts'
import { countCopies } from './copies.ts'
import { createDelivery } from './deferred-delivery.ts'
import { createMissedTombstones } from './missed-tombstones.ts'
import { createPublisher } from './publisher.ts'
import { flush, onOffline, publishSoon, pushLastBatches, save, startExchange, tick } from './schedule.ts'
import { createShortageRepair } from './shortage-repair.ts'
import type { SleepFiles } from './sleep-files.ts'
import { isActive, now, onlinePeers, report, type SleepComponents, type SleepState } from './state.ts'
import { createUptimeRecord } from './uptime.ts'

/** How long a stopping node tries to deliver its last batches, ms. */
const FAREWELL_MS = 2_000

export function createSleep(shell: SleepComponents, files: SleepFiles): Sleep {
  const { table, presenceFile, deferred, maxOfflineMs, isIntact } = files
  const announce = () => {
    const { name, capacity, zone, full } = shell.core.placementRecord
    return { maxOfflineMs, name, capacity, zone, full, lossDigest: ownLossDigest(shell) }
  }
  const state: SleepState = {
    shell,
    maxOfflineMs,
    presenceFile,
    table,
    publisher: createPublisher(shell, table, { announce, continuesLog: isIntact }),
    deferred,
    deliverDeferred: createDelivery(shell, table, deferred),
    missedTombstones: createMissedTombstones(shell, table),
    shortages: createShortageRepair(shell, table, (keys) =>
      ifActive(() => state.publisher.flagCollected(keys))
    ),
    exchange: undefined,
    unsynced: new Map(),
    pulling: new Set(),
    applied: '[]',
    publishTimer: undefined,
    publishedMs: Number.NEGATIVE_INFINITY,
    savedMs: 0,
    deliveredMs: 0
  }
  const uptime = createUptimeRecord(shell, files.uptime)
  const tickAll = (): void => {
    tick(state)
    if (isActive(state)) uptime.observe(now(state).inContact)
  }
  let ticker: NodeJS.Timeout | undefined
  const ifActive = (change: () => void): void => {
    if (!isActive(state) || state.exchange === undefined) return
    change()
    publishSoon(state)
  }
  return {
    ...sleepViews(state),
    uptime() {
      if (state.exchange !== undefined) tickAll()
      return uptime.report()
    },
    start() {
      if (shell.core.roster === undefined) return // strangers cannot delay repair
      state.exchange = startExchange(state)
      state.shortages.serve()
      uptime.serve()
      for (const peer of onlinePeers(state)) state.unsynced.set(peer, 0)
      if (now(state).returnsMs.length > 0) save(state)
      tick(state)
      publishSoon(state)
      ticker = setInterval(tickAll, PRESENCE_TICK_MS).unref()
    },
    onMember({ id, state: memberState }, was) {
      if (state.exchange === undefined) return
      if (id === shell.id) return publishSoon(state)
      if (isOnline(memberState) === (was !== undefined && isOnline(was)) && memberState !== 'left') return
      if (isOnline(memberState)) state.unsynced.set(id, 0)
      else onOffline(state, id)
      tick(state)
    },
    onSummaries: (slots) => ifActive(() => state.publisher.flagChanged(slots)),
    onCollected: (keys) => ifActive(() => state.publisher.flagCollected(keys)),
    review: () => ifActive(() => tick(state)),
    renew() {
      state.publisher.renew()
      publishSoon(state)
    },
    async farewell() {
      clearInterval(ticker)
      const { exchange } = state
      if (exchange === undefined) return
      if (isActive(state)) await within(FAREWELL_MS, pushLastBatches(state, exchange))
      now(state)
      state.exchange = undefined
      clearTimeout(state.publishTimer)
      await Promise.all([state.presenceFile.save(), uptime.saved()])
    }
  }
}

function sleepViews(state: SleepState) {
  const { shell, table, maxOfflineMs } = state
  return {
    maxOfflineMs,
    isOftenOff: () => isOftenOff(now(state)),
    presenceOf(id) {
      const limitMs = id === shell.id ? maxOfflineMs : table.sources().get(id)?.announcement.maxOfflineMs
      if (!limitMs) return undefined
      const presence = now(state)
      const leftMs = shell.core.holders.maySleep.has(id) ? goneInMs(presence, id, limitMs) : 0
      return { maxOfflineMs: limitMs, lastSeenAgoMs: lastSeenAgoMs(presence, id), goneInMs: leftMs }
    },
    async countCopies(without = []) {
      const { exchange } = state
      if (exchange === undefined) return undefined
      const ports = {
        flush: () => flush(state),
        pull: (peer: PeerId) => exchange.pull(peer, { isCounting: true })
      }
      return await countCopies(shell, table, ports, without).catch((error: unknown) => {
        report(state, 'could not count the copies on sleeping nodes', error)
        return undefined
      })
    }
  } satisfies Partial<Sleep>
}
