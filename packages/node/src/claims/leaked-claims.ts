/**
 * The end of the claims that a sweep has found (`core/src/gc/leaks.ts`). The sweep only nominates them. They
 * are checked against the name's final record, and its collector leaves out whatever it counts as retained.
 */
import {
  bool,
  claimantOf,
  hex,
  isReleasable,
  type Leak,
  leakKindOf,
  leakTombstones,
  struct,
  varint
} from '@cairn/core'
import { claimOf } from '../blocks/known-claims.ts'
import { allPeers } from '../health/all-peers.ts'
import { sharesClaims } from '../shell/own-keys.ts'
import { privatePeers, queryNodes, serveQuery } from '../shell/queries.ts'
import { type ReadName, readNameById } from './checked-names.ts'
import { handOverUpload } from './collector-handover.ts'
import type { ClaimingState } from './state.ts'
import { retentionOf } from './trees.ts'

/** Whether a node has an unfinished upload whose claims for this ref have at most this sequence. */
const HAS_UPLOAD = {
  subject: 'has-upload',
  request: struct({ id: hex(32), sequence: varint }),
  response: bool
}

export function serveUploadQueries({ shell }: ClaimingState): void {
  if (shell.claimer.shared) serveQuery(shell, HAS_UPLOAD, (target) => shell.claims.uploads.has(target))
}

/** See `NodeClaims.endLeak`. */
export async function endLeak(state: ClaimingState, leak: Leak): Promise<boolean> {
  const { shell } = state
  const { claim, keys } = leak
  const found = await readNameById(shell, leak.ref)
  if (found === undefined) return false
  const kind = leakKindOf(claim, found)
  if (kind === undefined || kind === 'orphaned') return true
  if (claim.kind === 'ref' && (await mayHaveUpload(state, leak))) return false
  const name = kind === 'abandoned' ? await passAbandoned(state, leak, found) : found
  if (name === undefined || !isReleasable(claim, name)) return false

  const tombstones = leakTombstones(leak, name)
  if (tombstones.except.length > 0 && claim.owner === shell.claimer.id)
    return await handOverUpload(state, { id: claim.id, sequence: claim.sequence, keys: [...keys] })
  // Only the machine that has made the claims reviews its fallbacks, so a sibling leaves all of them alone.
  const fallbacks = tombstones.except.length > 0 ? await state.fallbacks.claimedStates(name.record) : []
  const except = [...tombstones.except, ...fallbacks.map(({ root }) => root)]
  await state.tombstones.end({ ...tombstones, except })
  return true
}

/**
 * Raises the horizon to the claims of an update that was never committed, so that no commit relies on them.
 * Returns the name as it is then. Undefined while an offline node may have the update, and resume it.
 */
async function passAbandoned(
  { shell }: ClaimingState,
  { claim, keys: [key] }: Leak,
  { record }: ReadName
): Promise<ReadName | undefined> {
  if (key === undefined || allPeers(shell).offline.some((peer) => sharesClaims(shell, peer))) return undefined
  if (!shell.claimer.shared) {
    // Any friend can nominate claims, and must not cause commits by inventing some.
    const claimants = [claimantOf(claim, shell.crypto.sha256)]
    const stored = await claimOf(shell, key, { claimants, replicas: record.replicas })
    if (stored?.live !== true || isReleasable({ ...claim, sequence: stored.sequence }, retentionOf(record)))
      return undefined
  }
  await shell.refs.raiseHorizon(record, claim.sequence)
  return await readNameById(shell, record.id)
}

/** An upload can take days, and other commits may raise the horizon above its claims meanwhile. */
async function mayHaveUpload(state: ClaimingState, { claim: { id, sequence } }: Leak): Promise<boolean> {
  const { shell } = state
  if (await shell.claims.uploads.has({ id, sequence })) return true
  const peers = privatePeers(shell)
  const { answers } = await queryNodes(shell, HAS_UPLOAD, { id, sequence }, peers)
  return peers.some((peer) => answers.get(peer) !== false)
}
