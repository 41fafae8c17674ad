/**
 * The occasions for a release. The core schedules the collector's (`refs/gc.ts`), and each node scans for the
 * names whose logged roots or fallbacks are due. All of them first obtain a final record.
 */
import { canName, keyOf } from '@cairn/blocks'
import { claimantOf, claimSequence, horizonWindowMs, isHorizonIdle, type RefRecord } from '@cairn/core'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { claimOf } from '../blocks/known-claims.ts'
import type { ClaimsAction } from '../shell/names.ts'
import { releaseLoggedRoots, releaseRecord } from './release.ts'
import type { ClaimsState } from './state.ts'
import { rootsOf } from './trees.ts'

export async function collect(
  state: ClaimsState,
  { id, record, expired }: ClaimsAction & { type: 'collect-ref' }
): Promise<void> {
  let failed = true
  try {
    const final = await state.shell.refs.finalRecord(record)
    // An expiry does not apply to a record that has superseded the expired one.
    if (final === undefined || (expired && final.hash !== record.hash)) return
    const { waitsForHorizon } = await releaseRecord(state, final, { expired })
    if (waitsForHorizon) await raiseIdleHorizon(state, final)
    if (expired) await fenceRenewal(state, final)
    failed = false
  } finally {
    state.shell.dispatch({ type: 'ref-collected', id, hash: record.hash, expired, failed })
  }
}

/**
 * An interrupted update has claimed the blocks above the tombstones of the expired record, and no later
 * record will come. So the name is removed, which ends those claims too.
 */
async function fenceRenewal({ shell }: ClaimsState, record: RefRecord): Promise<void> {
  const { claimer, crypto, refs } = shell
  const { id, owner, name, replicas, sequence } = record
  const [root] = rootsOf(record)
  if (owner !== claimer.id || root === undefined || !canName(root)) return
  const claimants = [claimantOf({ kind: 'ref', owner, id }, crypto.sha256)]
  const claim = await claimOf(shell, keyOf(root), { claimants, replicas })
  if (claim?.live === true && claim.sequence > claimSequence(record))
    await refs.set(
      name,
      { root: undefined, ifSequence: sequence, settle: true, isMaintenance: true },
      claimer
    )
}

/** Releases the fallbacks that are no longer needed. @throws the first failure, after all other names */
export async function releaseDueFallbacks(state: ClaimsState): Promise<void> {
  await forEachDespiteFailures(await state.fallbacks.due(), async (id) => {
    const records = await state.shell.refs.finalRecords(id)
    if (records !== undefined) await releaseRecord(state, records.best)
  })
}

/** Releases the roots that this node has claimed. @throws the first failure, after all other names */
export async function releaseDueRoots(state: ClaimsState): Promise<void> {
  await forEachDespiteFailures(await state.claimedRoots.due(), async (id) => {
    const records = await state.shell.refs.finalRecords(id)
    if (records === undefined) return
    const { waitsForHorizon } = await releaseLoggedRoots(state, records)
    if (waitsForHorizon) await raiseIdleHorizon(state, records.best)
  })
}

/** The commits of a busy bucket raise its horizon themselves, and so does the leader of a log. */
async function raiseIdleHorizon({ shell }: ClaimsState, record: RefRecord): Promise<void> {
  const clock = { nowMs: Date.now(), windowMs: horizonWindowMs(shell.core.config) }
  if (isHorizonIdle(record, clock)) await shell.refs.raiseHorizon(record)
}
