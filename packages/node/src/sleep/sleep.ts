/**
 * Sleepers: wiring of presence, inventories and deferred claims (`core/src/sleep/README.md`). Until some node
 * announces that it sleeps, nothing is published or exchanged.
 */
import { type BlockKey, CairnError, isOnline, type PeerId } from '@cairn/core'
import {
  advance,
  durationText,
  goneInMs,
  isAsleep,
  isOftenOff,
  lastSeenAgoMs,
  mergeSightings,
  PRESENCE_TICK_MS,
  type Presence,
  recordContact,
  recordForgotten,
  reportSightings,
  SLEEP_NODES_MAX,
  type Source,
  sleepingStoringMembers
} from '@cairn/core/internal'
import { asCairnError } from '../base/errors.ts'
import { within } from '../base/within.ts'
import { type LossTokenDeps, ownLossDigest } from '../health/loss-token.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { Sleep } from '../shell/sleep.ts'
import { countCopies, listedCopies } from './copies.ts'
import { type DeferredClaims, type DeferredClaimsDeps, openDeferredClaims } from './deferred-claims.ts'
import { type Exchange, type ExchangeDeps, type PullOptions, serveExchange } from './exchange.ts'
import { type InventoryTable, openInventoryTable } from './inventory-table.ts'
import { openPresenceFile, type PresenceFile } from './presence-file.ts'
import { createPublisher, type Publisher, type PublisherDeps } from './publisher.ts'

type SleepDeps = ExchangeDeps &
  PublisherDeps &
  DeferredClaimsDeps &
  LossTokenDeps &
  Pick<Shell, 'home' | 'privateNetwork'>

/** Minimum interval between publications that nobody waits for, ms. */
const PUBLISH_INTERVAL_MS = 2_000
/** How long a stopping node tries to deliver its last batches, ms. */
const FAREWELL_MS = 2_000
/** A crash loses the sightings since the last save, which is at most this share of the shortest limit. */
const SAVES_PER_LIMIT = 12
/** Pulls from a peer that does not serve them. It may have been starting, or else it is an older release. */
const UNSERVED_PULLS_MAX = 3
/** Interval between attempts to deliver deferred claims, besides those when a node wakes, ms. */
const DELIVERY_INTERVAL_MS = 600_000

export interface SleepOptions {
  home: string
  maxOfflineMs: number
  /** Whether the last run stopped cleanly, and the stores are as it left them. */
  isIntact: boolean
  warn(text: string): void
}

/** The closing steps, which run in this order. */
export interface SleepShutdown {
  /** Needs the core and the transport. */
  farewell(): Promise<void>
  close(): Promise<void>
}

interface State {
  shell(): SleepDeps
  readonly maxOfflineMs: number
  readonly presenceFile: PresenceFile
  readonly table: InventoryTable
  readonly publisher: Publisher
  readonly deferred: DeferredClaims
  /** Set while the node runs. */
  exchange: Exchange | undefined
  /** Online peers that may have news, or lack ours, with the number of pulls that they have not served. */
  readonly unsynced: Map<PeerId, number>
  readonly pulling: Set<PeerId>
  /** The last list of members that the core has received. */
  placed: string
  publishTimer: NodeJS.Timeout | undefined
  /** By the monotonic clock. */
  publishedMs: number
  /** By the clock of presence. */
  savedMs: number
  deliveredMs: number
}

export async function openSleep(
  shell: () => SleepDeps,
  options: SleepOptions
): Promise<Sleep & SleepShutdown> {
  const { home, maxOfflineMs, isIntact, warn } = options
  const table = await openInventoryTable(home, warn)
  const announce = () => {
    const { capacity, zone, full } = shell().core.placementRecord
    return { maxOfflineMs, capacity, zone, full, lossDigest: ownLossDigest(shell()) }
  }
  const copiesOf = (keys: readonly BlockKey[]) => listedCopies(shell(), table, keys)
  const state: State = {
    shell,
    maxOfflineMs,
    presenceFile: await openPresenceFile(home, warn),
    table,
    publisher: createPublisher(shell, table, { announce, continuesLog: isIntact }),
    deferred: await openDeferredClaims(shell, home, { copiesOf, warn }),
    exchange: undefined,
    unsynced: new Map(),
    pulling: new Set(),
    placed: '[]',
    publishTimer: undefined,
    publishedMs: Number.NEGATIVE_INFINITY,
    savedMs: 0,
    deliveredMs: 0
  }
  let ticker: NodeJS.Timeout | undefined
  const ifActive = (change: () => void): void => {
    if (!isActive(state) || state.exchange === undefined) return
    change()
    publishSoon(state)
  }
  return {
    ...sleepViews(state),
    deferClaims: state.deferred.defer,
    start() {
      if (shell().core.roster === undefined) return // strangers cannot delay repair
      state.exchange = startExchange(state)
      for (const peer of onlinePeers(state)) state.unsynced.set(peer, 0)
      if (now(state).returnsMs.length > 0) save(state)
      tick(state)
      publishSoon(state)
      ticker = setInterval(() => tick(state), PRESENCE_TICK_MS).unref()
    },
    onMember({ id, state: memberState }, was) {
      if (state.exchange === undefined) return
      if (id === shell().id) return publishSoon(state)
      if (isOnline(memberState) === (was !== undefined && isOnline(was)) && memberState !== 'left') return
      if (isOnline(memberState)) state.unsynced.set(id, 0)
      else onOffline(state, id)
      tick(state)
    },
    onSummaries: (slots) => ifActive(() => state.publisher.markChanged(slots)),
    onCollected: (keys) => ifActive(() => state.publisher.markCollected(keys)),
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
      await state.presenceFile.save()
    },
    close: () => table.close()
  }
}

function sleepViews(state: State) {
  const { shell, table, maxOfflineMs } = state
  return {
    maxOfflineMs,
    isActive: () => isActive(state),
    isOftenOff: () => isOftenOff(now(state)),
    presenceOf(id) {
      const limitMs = id === shell().id ? maxOfflineMs : table.sources().get(id)?.announcement.maxOfflineMs
      if (!limitMs) return undefined
      const presence = now(state)
      const leftMs = shell().core.holders.maySleep.has(id) ? goneInMs(presence, id, limitMs) : 0
      return { maxOfflineMs: limitMs, lastSeenAgoMs: lastSeenAgoMs(presence, id), goneInMs: leftMs }
    },
    sleepers() {
      const asleep = [...table.sources().values()].filter(({ origin }) =>
        isAsleep(shell().core.holders, origin)
      )
      return new Map(asleep.map(({ origin, announcement }) => [origin, announcement.lossDigest]))
    },
    unlistedSleepers: () =>
      sleepingStoringMembers(shell().core.holders).filter(
        (id) => table.sources().get(id)?.isComplete !== true
      ),
    async sleepingCopies(keys) {
      if (sleepingStoringMembers(shell().core.holders).length === 0) return new Map()
      const copies = await listedCopies(shell(), table, keys)
      return new Map([...copies].filter(([, { asleep }]) => asleep.length > 0))
    },
    async countCopies(without = []) {
      const { exchange } = state
      if (exchange === undefined) return undefined
      const ports = {
        flush: () => flush(state),
        pull: (peer: PeerId) => exchange.pull(peer, { isCounting: true })
      }
      return await countCopies(shell(), table, ports, without).catch((error: unknown) => {
        report(state, 'could not count the copies on sleeping nodes', error)
        return undefined
      })
    }
  } satisfies Partial<Sleep>
}

function startExchange(state: State): Exchange {
  return serveExchange(state.shell(), state.table, {
    isMember: (id) => isMember(state, id),
    sightings: () => reportSightings(now(state)),
    expectSightings(peer) {
      const requestedMs = now(state).nowMs
      return (sightings) => {
        const presence = now(state)
        if (onlinePeers(state).includes(peer)) recordContact(presence, peer)
        const ofPeers = sightings.filter(({ id }) => id !== state.shell().id)
        mergeSightings(presence, ofPeers, requestedMs)
        place(state)
      }
    },
    flush: () => flush(state),
    onForked(generation) {
      state.publisher.renew(generation)
      publishSoon(state)
    },
    onApplied() {
      tick(state)
      if (!state.table.sources().has(state.shell().id)) publishSoon(state)
    },
    pullLater: (peer, options) => void pull(state, peer, options)
  })
}

function now({ presenceFile: { presence } }: State): Presence {
  advance(presence, Date.now())
  return presence
}

/** A node that has withdrawn its announcement is active until it has published that. */
function isActive({ maxOfflineMs, table }: State): boolean {
  return (
    maxOfflineMs > 0 ||
    [...table.sources().values()].some(({ announcement }) => announcement.maxOfflineMs > 0)
  )
}

function onlinePeers({ shell }: State): PeerId[] {
  return onlineNodes(shell()).filter((id) => id !== shell().id)
}

function isMember({ shell }: State, id: PeerId): boolean {
  const { core, privateNetwork } = shell()
  return core.roster?.removed.has(id) === false && privateNetwork?.gatekeeper.admits(id) !== false
}

/** A peer that is out of reach is tried again at the next tick. */
function report({ shell, exchange }: State, what: string, error: unknown): void {
  if (exchange !== undefined && !CairnError.is(error, 'UNREACHABLE'))
    shell().log('warn', `${what}: ${asCairnError(error).message}`)
}

/** Brings everything in line with the current time and membership. */
function tick(state: State): void {
  const { table, unsynced, pulling } = state
  const presence = now(state)
  if (state.exchange === undefined || !isActive(state)) return
  const sources = [...table.sources().values()].filter(({ origin }) => origin !== state.shell().id)
  for (const { origin } of sources) if (!isMember(state, origin)) forget(state, origin)
  place(state)
  for (const peer of onlinePeers(state)) {
    const unserved = unsynced.get(peer) ?? (presence.inContact.has(peer) ? UNSERVED_PULLS_MAX : 0)
    if (unserved < UNSERVED_PULLS_MAX && !pulling.has(peer)) void pull(state, peer)
  }
  const limitsMs = sources.map(({ announcement }) => announcement.maxOfflineMs).filter((ms) => ms > 0)
  if (presence.nowMs >= state.savedMs + Math.min(...limitsMs) / SAVES_PER_LIMIT) save(state)
  if (presence.nowMs >= state.deliveredMs + DELIVERY_INTERVAL_MS) deliverClaims(state)
}

/** Gives the core the members that may sleep. */
function place(state: State): void {
  const shell = state.shell()
  const { holders, roster } = shell.core
  const presence = now(state)
  const online = new Set(onlineNodes(shell))
  const maySleep = ({ origin, announcement: { maxOfflineMs } }: Source): boolean => {
    if (origin === shell.id || maxOfflineMs === 0 || !isMember(state, origin)) return false
    return online.has(origin) || goneInMs(presence, origin, maxOfflineMs) > 0
  }
  const isSmall = (roster?.nodes.size ?? 0) <= SLEEP_NODES_MAX
  const members = [...state.table.sources().values()]
    .filter((source) => isSmall && maySleep(source))
    .map(({ origin: id, announcement: { capacity, zone, full } }) => ({ id, capacity, zone, full }))
  const placed = JSON.stringify(members)
  if (placed === state.placed && holders.maySleep.size === members.length) return
  const gone = [...holders.maySleep].filter(
    (id) => isAsleep(holders, id) && !members.some((one) => one.id === id)
  )
  if (placed !== state.placed) for (const id of gone) reportGone(state, id)
  state.placed = placed
  shell.dispatch({ type: 'may-sleep', members })
  publishSoon(state) // the loss digest may have changed
}

function reportGone(state: State, id: PeerId): void {
  const shell = state.shell()
  shell.losses.departed(new Set([...onlineNodes(shell), ...shell.core.holders.maySleep]))
  const agoMs = lastSeenAgoMs(now(state), id)
  // A node that has just resumed has yet to hear what the others have seen.
  if (agoMs === undefined || now(state).inContact.size === 0) return
  const text = `${shell.nameOf(id)} was last seen ${durationText(agoMs)} ago, and now counts as gone`
  shell.log('warn', `${text}: its copies will be replaced`)
}

/** Another node may have seen it later, or have its last batches. */
function onOffline(state: State, id: PeerId): void {
  const wasInContact = now(state).inContact.delete(id)
  state.unsynced.delete(id)
  if (!isActive(state) || !wasInContact) return
  save(state)
  for (const peer of onlinePeers(state).slice(0, 1)) state.unsynced.set(peer, 0)
}

function forget(state: State, id: PeerId): void {
  recordForgotten(now(state), id)
  save(state)
  state.table.remove(id).then(
    () => pushToAll(state), // an unchanged batch makes the peers pull, which gives them the sightings
    (error: unknown) => report(state, `could not remove the inventory of ${state.shell().nameOf(id)}`, error)
  )
}

function save(state: State): void {
  state.savedMs = now(state).nowMs
  void state.presenceFile.save()
}

async function pull(state: State, peer: PeerId, options?: PullOptions): Promise<void> {
  const { exchange, unsynced, pulling } = state
  if (exchange === undefined) return
  const unserved = unsynced.get(peer) ?? 0
  unsynced.delete(peer)
  pulling.add(peer)
  try {
    if ((await exchange.pull(peer, options)) === undefined) unsynced.set(peer, unserved + 1)
    else deliverClaims(state)
  } catch (error) {
    unsynced.set(peer, 0)
    report(state, `could not fetch the inventories of ${state.shell().nameOf(peer)}`, error)
  } finally {
    pulling.delete(peer)
  }
}

function deliverClaims(state: State): void {
  state.deliveredMs = now(state).nowMs
  if (!state.deferred.hasAny()) return
  state.deferred
    .deliver()
    .catch((error: unknown) => report(state, 'deferred claims will be sent again', error))
}

function publishSoon(state: State): void {
  if (state.publishTimer !== undefined || state.exchange === undefined || !isActive(state)) return
  const publishNow = (): void => {
    state.publishTimer = undefined
    state.publishedMs = performance.now()
    publish(state).catch((error: unknown) => report(state, 'could not publish the inventory', error))
  }
  const waitMs = Math.max(0, state.publishedMs + PUBLISH_INTERVAL_MS - performance.now())
  state.publishTimer = setTimeout(publishNow, waitMs).unref()
}

async function publish(state: State): Promise<void> {
  if (await state.publisher.publish()) pushToAll(state)
}

async function flush(state: State): Promise<void> {
  await state.shell().summariesDelivered()
  await publish(state)
}

function pushToAll(state: State): void {
  for (const peer of onlinePeers(state)) {
    state.exchange?.push(peer).catch((error: unknown) => {
      state.unsynced.set(peer, 0)
      report(state, `could not send the inventory to ${state.shell().nameOf(peer)}`, error)
    })
  }
}

/** Confirms the last writes, which would otherwise not count until this node is back. */
async function pushLastBatches(state: State, exchange: Exchange): Promise<void> {
  try {
    await state.shell().summariesDelivered()
    const hasNews = await state.publisher.publish()
    if (!hasNews && performance.now() > state.publishedMs + PUBLISH_INTERVAL_MS) return
    await Promise.allSettled(onlinePeers(state).map(exchange.push))
  } catch (error) {
    report(state, 'could not publish the inventory', error)
  }
}
