/**
 * The schedule of exchanges and publications. It is level-triggered: each tick compares the state with the
 * time and the membership, so a lost event or a failed request only delays it.
 */
import type { PeerId } from '@cairn/core'
import {
  durationText,
  goneInMs,
  isAsleep,
  lastSeenAgoMs,
  mayMissOnlineMembers,
  mergeSightings,
  recordContact,
  recordForgotten,
  reportSightings,
  SLEEP_NODES_MAX,
  type Source
} from '@cairn/core'
import { monotonicMs } from '../shell/loop.ts'
import { onlineNodes } from '../shell/queries.ts'
import { type Exchange, type PullOptions, serveExchange } from './exchange.ts'
import type { MissedTombstones } from './missed-tombstones.ts'
import { isActive, isMember, now, onlinePeers, report, type SleepState } from './state.ts'

/** Minimum interval between publications that nobody waits for, ms. */
const PUBLISH_INTERVAL_MS = 2_000
/** A crash loses the sightings since the last save, which is at most this share of the shortest limit. */
const SAVES_PER_LIMIT = 12
/** Pulls from a peer that does not serve them. It may have been starting. */
const UNSERVED_PULLS_MAX = 3
/**
 * Interval between attempts to deliver deferred claims, besides those when a node wakes, ms. An attempt reads
 * the inventories for every waiting block, so the interval grows with their number.
 */
const DELIVERY_INTERVAL = { minMs: 30_000, maxMs: 600_000, msPerBlock: 10 }

export function startExchange(state: SleepState): Exchange {
  return serveExchange(state.shell, state.table, {
    isMember: (id) => isMember(state, id),
    sightings: () => reportSightings(now(state)),
    expectSightings(peer) {
      const requestedMs = now(state).nowMs
      return (sightings) => {
        const presence = now(state)
        const isNewContact = onlinePeers(state).includes(peer) && !presence.inContact.has(peer)
        if (onlinePeers(state).includes(peer)) recordContact(presence, peer)
        const ofPeers = sightings.filter(({ id }) => id !== state.shell.id)
        mergeSightings(presence, ofPeers, requestedMs)
        applySleepers(state)
        if (isNewContact) save(state) // the saved sighting may be days old, or missing
      }
    },
    flush: () => flush(state),
    onForked(generation) {
      state.publisher.renew(generation)
      publishSoon(state)
    },
    onApplied() {
      tick(state)
      fetchTombstones(state, 'fetch')
      const { table, shell } = state
      if (!table.sources().has(shell.id) || table.unevenSlots.size > 0) publishSoon(state)
    },
    pullLater: (peer, options) => void pull(state, peer, options)
  })
}

/** Brings everything in line with the current time and membership. */
export function tick(state: SleepState): void {
  const { table, unsynced, pulling } = state
  const presence = now(state)
  if (state.exchange === undefined || !isActive(state)) return
  const sources = [...table.sources().values()].filter(({ origin }) => origin !== state.shell.id)
  for (const { origin } of sources) if (!isMember(state, origin)) forget(state, origin)
  applySleepers(state)
  for (const peer of onlinePeers(state)) {
    const unserved = unsynced.get(peer) ?? (presence.inContact.has(peer) ? UNSERVED_PULLS_MAX : 0)
    if (unserved < UNSERVED_PULLS_MAX && !pulling.has(peer)) void pull(state, peer)
  }
  const limitsMs = sources.map(({ announcement }) => announcement.maxOfflineMs).filter((ms) => ms > 0)
  if (presence.nowMs >= state.savedMs + Math.min(...limitsMs) / SAVES_PER_LIMIT) save(state)
  const { minMs, maxMs, msPerBlock } = DELIVERY_INTERVAL
  const intervalMs = Math.min(maxMs, minMs + msPerBlock * state.deferred.count())
  if (presence.nowMs >= state.deliveredMs + intervalMs) deliverClaims(state)
  repairShortages(state)
}

/**
 * While a pull is due or running, the inventories may lack copies that were made long ago. Two nodes that
 * wake together may also meet before they reach the others, whose copies then seem to be gone.
 */
function repairShortages(state: SleepState): void {
  if (state.exchange === undefined || state.pulling.size > 0) return
  if (mayMissOnlineMembers(state.shell.core, monotonicMs())) return
  const { inContact } = now(state)
  const peers = onlinePeers(state)
  if (peers.length === 0 || peers.some((peer) => !inContact.has(peer))) return
  state.shortages
    .review()
    .catch((error: unknown) => report(state, 'could not look for blocks with too few copies', error))
}

/** Gives the core the members that may sleep. */
function applySleepers(state: SleepState): void {
  const { shell } = state
  const { holders, roster } = shell.core
  const presence = now(state)
  const online = new Set(onlineNodes(shell))
  const maySleep = ({ origin, announcement: { maxOfflineMs } }: Source): boolean => {
    if (origin === shell.id || maxOfflineMs === 0 || !isMember(state, origin)) return false
    return online.has(origin) || goneInMs(presence, origin, maxOfflineMs) > 0
  }
  const isSmall = (roster?.nodes.size ?? 0) <= SLEEP_NODES_MAX
  const sources = [...state.table.sources().values()]
  for (const { origin, announcement } of sources) shell.recordName(origin, announcement.name)
  const members = sources
    .filter((source) => isSmall && maySleep(source))
    .map(({ origin: id, announcement: { capacity, zone, full } }) => ({ id, capacity, zone, full }))
  const applied = JSON.stringify(members)
  if (applied === state.applied && holders.maySleep.size === members.length) return
  const gone = [...holders.maySleep].filter(
    (id) => isAsleep(holders, id) && !members.some((one) => one.id === id)
  )
  if (applied !== state.applied) for (const id of gone) reportGone(state, id)
  state.applied = applied
  shell.dispatch({ type: 'may-sleep', members })
  publishSoon(state) // the loss digest may have changed
}

function reportGone(state: SleepState, id: PeerId): void {
  const { shell } = state
  shell.losses.departed(new Set([...onlineNodes(shell), ...shell.core.holders.maySleep]))
  const agoMs = lastSeenAgoMs(now(state), id)
  // A node that has just resumed has yet to hear what the others have seen.
  if (agoMs === undefined || now(state).inContact.size === 0) return
  const text = `${shell.nameOf(id)} was last seen ${durationText(agoMs)} ago, and now counts as gone`
  shell.log('warn', `${text}: its copies will be replaced`)
}

/** Another node may have seen it later, or have its last batches. */
export function onOffline(state: SleepState, id: PeerId): void {
  const wasInContact = now(state).inContact.delete(id)
  state.unsynced.delete(id)
  if (!isActive(state) || !wasInContact) return
  save(state)
  for (const peer of onlinePeers(state).slice(0, 1)) state.unsynced.set(peer, 0)
}

function forget(state: SleepState, id: PeerId): void {
  recordForgotten(now(state), id)
  save(state)
  state.table.remove(id).then(
    () => pushToAll(state), // an unchanged batch makes the peers pull, which gives them the sightings
    (error: unknown) => report(state, `could not remove the inventory of ${state.shell.nameOf(id)}`, error)
  )
}

export function save(state: SleepState): void {
  state.savedMs = now(state).nowMs
  void state.presenceFile.save()
}

async function pull(state: SleepState, peer: PeerId, options?: PullOptions): Promise<void> {
  const { exchange, unsynced, pulling } = state
  if (exchange === undefined) return
  const unserved = unsynced.get(peer) ?? 0
  const isFirst = !now(state).inContact.has(peer)
  unsynced.delete(peer)
  pulling.add(peer)
  try {
    if ((await exchange.pull(peer, options)) === undefined) unsynced.set(peer, unserved + 1)
    else {
      if (isFirst) state.shortages.onCaughtUp()
      deliverClaims(state)
      fetchTombstones(state, 'retry')
    }
  } catch (error) {
    unsynced.set(peer, 0)
    report(state, `could not fetch the inventories of ${state.shell.nameOf(peer)}`, error)
  } finally {
    pulling.delete(peer)
  }
  repairShortages(state)
}

function deliverClaims(state: SleepState): void {
  state.deliveredMs = now(state).nowMs
  if (state.deferred.count() === 0) return
  state
    .deliverDeferred()
    .catch((error: unknown) => report(state, 'deferred claims will be sent again', error))
}

function fetchTombstones(state: SleepState, how: keyof MissedTombstones): void {
  state.missedTombstones[how]().catch((error: unknown) =>
    report(state, 'could not fetch the tombstones of surplus replicas', error)
  )
}

export function publishSoon(state: SleepState): void {
  if (state.publishTimer !== undefined || state.exchange === undefined || !isActive(state)) return
  const publishNow = (): void => {
    state.publishTimer = undefined
    state.publishedMs = performance.now()
    publish(state).catch((error: unknown) => report(state, 'could not publish the inventory', error))
  }
  const waitMs = Math.max(0, state.publishedMs + PUBLISH_INTERVAL_MS - performance.now())
  state.publishTimer = setTimeout(publishNow, waitMs).unref()
}

async function publish(state: SleepState): Promise<void> {
  if (!(await state.publisher.publish())) return
  pushToAll(state)
  repairShortages(state)
}

export async function flush(state: SleepState): Promise<void> {
  await state.shell.summariesDelivered()
  await publish(state)
}

function pushToAll(state: SleepState): void {
  for (const peer of onlinePeers(state)) {
    state.exchange?.push(peer).catch((error: unknown) => {
      state.unsynced.set(peer, 0)
      report(state, `could not send the inventory to ${state.shell.nameOf(peer)}`, error)
    })
  }
}

/** Confirms the last writes, which would otherwise not count until this node is back. */
export async function pushLastBatches(state: SleepState, exchange: Exchange): Promise<void> {
  try {
    await state.shell.summariesDelivered()
    const hasNews = await state.publisher.publish()
    if (!hasNews && performance.now() > state.publishedMs + PUBLISH_INTERVAL_MS) return
    await Promise.allSettled(onlinePeers(state).map(exchange.push))
  } catch (error) {
    report(state, 'could not publish the inventory', error)
  }
}
