/**
 * The end of the claims that a sweep has found (`core/src/gc/leaks.ts`). The sweep only nominates them. They
 * are checked against the name's final record, and its collector leaves out whatever it counts as retained.
 */
import { bool, hex, isReleasable, type Leak, leakTombstones, struct, varint } from '@cairn/core'
import { privatePeers, queryNodes, serveQuery } from '../shell/queries.ts'
import { readNameById } from './checked-names.ts'
import { handOverUpload } from './collector-handover.ts'
import type { ClaimingState } from './state.ts'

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
  const name = await readNameById(shell, leak.ref)
  if (name === undefined) return false
  if (!isReleasable(claim, name)) return true
  if (claim.kind === 'ref' && (await mayHaveUpload(state, leak))) return false

  const tombstones = leakTombstones(leak, name)
  if (tombstones.except.length > 0 && claim.owner === shell.claimer.id)
    return await handOverUpload(state, { id: claim.id, sequence: claim.sequence, keys: [...keys] })
  // Only the machine that has made the claims reviews its fallbacks, so a sibling leaves all of them alone.
  const fallbacks = tombstones.except.length > 0 ? await state.fallbacks.claimedStates(name.record) : []
  const except = [...tombstones.except, ...fallbacks.map(({ root }) => root)]
  await state.tombstones.end({ ...tombstones, except })
  return true
}

/** An upload can take days, and other commits may raise the horizon above its claims meanwhile. */
async function mayHaveUpload(state: ClaimingState, { claim: { id, sequence } }: Leak): Promise<boolean> {
  const { shell } = state
  if (await shell.claims.uploads.has({ id, sequence })) return true
  const peers = privatePeers(shell)
  const { answers } = await queryNodes(shell, HAS_UPLOAD, { id, sequence }, peers)
  return peers.some((peer) => answers.get(peer) !== false)
}
