/** Garbage collection of refs. Blocks are released only for a final record. */
import { runTask } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  claimSequence,
  counted,
  fromRefName,
  horizonWindowMs,
  isAboveHorizon,
  isFinal,
  isHorizonIdle,
  type RefEntry,
  type RefRecord,
  withRaisedHorizon
} from '@cairn/core'
import type { UploadTarget } from '../api/files.ts'
import type { RefRequest } from '../api/refs.ts'
import { forEachDespiteFailures } from '../base/for-each.ts'
import { hasOpenLog } from './log-marks.ts'
import { isCollectorOf } from './ref-claims.ts'
import { readLatest } from './ref-reads.ts'
import { type ActionOf, ask, type State } from './ref-state.ts'
import { release } from './ref-updates.ts'
import type { CollectorOf } from './reference-indexes.ts'

/**
 * The record, or a later one, once it is final. A settlement may supersede any other, and would then need the
 * blocks that it released. Undefined while there is no quorum.
 */
async function finalRecord(state: State, record: RefRecord): Promise<RefRecord | undefined> {
  const best = state.shell().core.refs.table.stored.get(record.id)?.entry.best
  if (best?.record.hash === record.hash && isFinal(best)) return record
  try {
    return await readLatest(state, record, (entry) => entry.best?.record)
  } catch (error) {
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return undefined
    throw error
  }
}

export async function collectRef(
  state: State,
  { id, record, expired }: ActionOf<'collect-ref'>
): Promise<void> {
  const { shell } = state
  const event = { type: 'ref-collected', id, hash: record.hash, expired } as const
  try {
    const final = await finalRecord(state, record)
    const applies = final !== undefined && (!expired || final.hash === record.hash)
    if (applies && (await release(state, final, { expired }))) await raiseIdleHorizon(state, final)
    shell().dispatch({ ...event, failed: !applies })
  } catch (error) {
    shell().dispatch({ ...event, failed: true })
    throw error
  }
}

/**
 * Commits a successor of the record that changes only the collection horizon. Does nothing if another commit
 * comes first.
 */
export async function raiseHorizon(
  { shell }: State,
  record: RefRecord,
  sequence = claimSequence(record)
): Promise<void> {
  if (hasOpenLog({ shell }, record))
    return await runTask((await shell().refs.logs.attached).checkpoint(record.name, sequence))
  const entries = Object.fromEntries(record.metadata.map(({ key, value }) => [key, value]))
  const metadata = withRaisedHorizon(record, entries, {
    ...clockOf({ shell }),
    sequence
  })
  const root = record.root && 'same'
  await commitEmpty({ shell }, record.name, { root, metadata, ifSequence: record.sequence })
}

/** Raises the horizon to an upload's claims. A name that has never existed becomes a removed one. */
export async function fenceUpload(
  state: State,
  { name, sequence }: Pick<UploadTarget, 'name' | 'sequence'>
): Promise<void> {
  const record = await readLatest(
    state,
    { owner: state.shell().claimer.id, name },
    ({ best }) => best?.record
  )
  if (record === undefined) await commitEmpty(state, name, { root: undefined, ifSequence: 0 })
  else if (isAboveHorizon(record, sequence)) await raiseHorizon(state, record, sequence)
}

async function commitEmpty(
  { shell }: Pick<State, 'shell'>,
  name: string,
  request: RefRequest
): Promise<void> {
  try {
    await shell().refs.set(name, { ...request, settle: true }, shell().claimer, { claimGroup: true })
  } catch (error) {
    if (!CairnError.is(error, 'REF_STALE') && !CairnError.is(error, 'REF_CONFLICT')) throw error
  }
}

function clockOf({ shell }: Pick<State, 'shell'>) {
  return { nowMs: Date.now(), windowMs: horizonWindowMs(shell().core.config) }
}

/** The commits of a busy bucket raise its horizon themselves, and so does the leader of a log. */
async function raiseIdleHorizon(state: State, record: RefRecord): Promise<void> {
  if (isHorizonIdle(record, clockOf(state))) await raiseHorizon(state, record)
}

export async function claimForks(state: State, { best, forks }: ActionOf<'claim-forks'>): Promise<void> {
  const shell = state.shell()
  let missing: number | undefined
  try {
    missing = await state.claims.holdForks(best, forks)
    if (missing > 0)
      shell.log('warn', `a fork of ${fromRefName(best.name)} lacks ${counted(missing, 'block')}`)
  } finally {
    shell.dispatch({ type: 'forks-claimed', id: best.id, complete: missing === 0 })
  }
}

export async function claimKnownForks({ shell, claims }: State): Promise<void> {
  const { id, claimer, core } = shell()
  for (const { entry } of [...core.refs.table.stored.values()]) {
    const forks = entry.forks.map(({ record }) => record)
    const best = entry.best?.record
    if (best && forks.length > 0 && (claimer.shared || best.owner === id)) await claims.holdForks(best, forks)
  }
}

/** Ends local claims of failed and superseded proposals. @throws the first failure, after all other refs */
export async function checkClaims(state: State): Promise<void> {
  await forEachDespiteFailures(await state.claims.due(), async (id) => {
    const { best, forks = [] } = (await finalEntry(state, id)) ?? {}
    if (best === undefined) return
    const forked = forks.map(({ record }) => record)
    const isCollector = isCollectorOf(state.shell(), best.record)
    const isDeferred = await state.claims.check(best.record, forked, { isCollector })
    if (isDeferred) await raiseIdleHorizon(state, best.record)
  })
}

/** Releases the fallbacks that are no longer needed. @throws the first failure, after all other refs */
export async function checkFallbacks(state: State): Promise<void> {
  await forEachDespiteFailures(await state.fallbacks.due(), async (id) => {
    const best = (await finalEntry(state, id))?.best?.record
    if (best !== undefined) await release(state, best, { expired: false })
  })
}

export function collectorsOf(state: State): CollectorOf {
  return (id) => {
    const best = bestRef(state.shell().core.refs, id)
    if (best !== undefined && best.root === undefined) return 'removed'
    return best !== undefined && isCollectorOf(state.shell(), best) ? 'here' : 'elsewhere'
  }
}

/** A ref's entry with a final record as its best. Undefined if it is unknown or has no quorum. */
export async function finalEntry(state: State, id: string, latest = false): Promise<RefEntry | undefined> {
  const { entry } = await ask<'ref-read-finished'>(state, { type: 'ref-read', id, latest })
  const { best, forks } = entry
  const record = best && (await finalRecord(state, best.record))
  if (best === undefined || record === undefined) return undefined
  // The receipts of an earlier record say nothing about a later one.
  return { ...entry, forks, best: record.hash === best.record.hash ? best : { record, receipts: new Map() } }
}
