/** Construction of a core from the state of its modules. */

import { createReconciler } from './anti-entropy/reconciler.ts'
import { createAuditing } from './audits/audits.ts'
import type { PeerId } from './base/block.ts'
import { configure } from './base/config.ts'
import { NETWORK_ID_BYTES } from './claims/claim.ts'
import { createGc } from './gc/gc.ts'
import { isBehindNat } from './membership/nat-record.ts'
import { isDistant, roundTripMs } from './membership/round-trips.ts'
import { needsRelay, relayTo } from './membership/routes.ts'
import { ownMember } from './membership/state.ts'
import { createMembership } from './membership/swim.ts'
import { createMirrorDirectory } from './mirrors/discovery.ts'
import { createMirrors } from './mirrors/mirrors.ts'
import { applyMember, createHolders } from './placement/holders.ts'
import { createRefs } from './refs/refs.ts'
import { createNodeRoster, updateRoster } from './refs/roster.ts'
import { createSurveys } from './safety/survey.ts'
import { seatingFor } from './seats/rounds.ts'
import { createRounds } from './seats/state.ts'
import { createFetches } from './transfer/fetch.ts'
import { createWrites } from './transfer/write.ts'
import type { Core, CoreOptions } from './types.ts'
import { createUplink, type Lines } from './uplink/uplink.ts'
import { updateScheme } from './views.ts'

/** Placeholder network id for a node without refs. Nothing is signed for it. */
const NO_NETWORK = '0'.repeat(2 * NETWORK_ID_BYTES)

/** A witness's dial timeout: this many probe timeouts, with a minimum in ms. */
const DIAL_TIMEOUT_PROBES = 10
const DIAL_TIMEOUT_MIN_MS = 4_000

/** @throws RangeError for an invalid configuration, CairnError BAD_CONFIG for invalid node metadata */
export function createCore(options: CoreOptions, nowMs: number): Core {
  const { id, crypto, life, random, uplink = createUplink() } = options
  const { network } = options.refs ?? { network: NO_NETWORK }
  const config = configure(options.config)
  const isPublic = options.seats !== undefined
  const isAttested = (peer: PeerId): boolean => rounds?.seats.attested.has(peer) === true
  const isLocal = (peer: PeerId): boolean => uplink.isLocal(peer)
  const hasRoster = !isPublic && options.refs?.shared !== undefined
  const byInvite = hasRoster || options.byInvite === true
  const isOnRoster = byInvite ? (peer: PeerId): boolean => roster?.nodes.has(peer) === true : undefined
  const membership = createMembership(
    { ...options, config, isPublic, isLocal, isVouched: isAttested, isOnRoster },
    nowMs
  )
  const { roundTrips } = membership.probing
  // A tunnel can end on this machine, and a VPN can look like a LAN except for its round trip.
  uplink.isInLan = (peer) =>
    membership.paths.get(peer)?.type === 'lan' && !isLocal(peer) && !isDistant(roundTrips, peer)
  const ownRecord = ownMember(membership)
  const { seats, founds = false } = options
  const dialTimeoutMs = Math.max(DIAL_TIMEOUT_MIN_MS, DIAL_TIMEOUT_PROBES * config.probeTimeoutMs)
  const rounds =
    seats && createRounds(seats, { self: id, random, founds, crypto, reachMs: dialTimeoutMs }, nowMs)
  if (founds) membership.persistDueMs = nowMs // otherwise it would have no seat after a restart
  const holders = createHolders(config.repairDelayMs, rounds && seatingFor(rounds, [ownRecord], nowMs))
  applyMember(holders, ownRecord, nowMs)
  const reconciler = createReconciler(
    id,
    config,
    crypto.sha256,
    nowMs,
    (peer) => isDistant(roundTrips, peer),
    () => membership.idleness.isIdle
  )
  updateScheme(reconciler, ownRecord)
  const { tokens } = reconciler.listings
  const stored = options.refs ?? { network: NO_NETWORK, boot: 1, start: life, states: [] }
  const refs = createRefs(
    { ...stored, hasRoster },
    {
      self: id,
      crypto,
      replicas: config.replicas,
      cacheMax: config.refCacheMax,
      dropRemovedPinsMs: config.dropRemovedPinsMs
    },
    nowMs
  )
  const roster = refs.roster ?? (byInvite ? createNodeRoster() : undefined)
  if (roster !== undefined) updateRoster(roster, ownRecord)
  if (roster !== undefined && options.isAmongFriends === true) {
    const isDialable = (peer: PeerId): boolean => {
      const member = membership.table.known.get(peer)?.member
      return member !== undefined && !isBehindNat(member)
    }
    refs.friends = { roster, downtimeMs: new Map(), isDialable, inviter: options.inviter }
  }
  const idle = { afterMs: config.auditIdleAfterMs, intervalMs: config.auditIdleIntervalMs }
  const lines: Lines = {
    uplink,
    roundTripMs: (peer) => roundTripMs(roundTrips, peer),
    needsRelay: (from, to) => needsRelay(membership, from, to),
    relayTo: (peer) => relayTo(membership, peer)
  }
  return {
    self: id,
    config,
    membership,
    roster,
    holders,
    uplink,
    writes: createWrites(id, config, lines),
    fetches: createFetches(id, config, lines),
    reconciler,
    surveys: createSurveys(id, tokens),
    gc: createGc(id, life, config),
    refs,
    auditing: createAuditing(
      {
        self: id,
        network,
        crypto,
        random,
        tokens,
        intervalMs: config.auditIntervalMs,
        idle: rounds === undefined ? idle : undefined
      },
      nowMs
    ),
    mirrors: createMirrors(),
    rounds,
    mirrorDirectory: createMirrorDirectory(),
    cachedTally: undefined,
    placementRecord: ownRecord,
    stalledMs: 0,
    steppedMs: nowMs,
    dataDueMs: Number.NEGATIVE_INFINITY,
    restDueMs: Number.NEGATIVE_INFINITY,
    passVersion: -1,
    bornMs: nowMs,
    incarnations: new Map(),
    requestCounts: new Map(),
    requestSecond: 0
  }
}
