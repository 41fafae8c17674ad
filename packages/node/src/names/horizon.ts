/** The empty commits that raise a name's collection horizon (`refs/rules/horizon.ts` in the core). */
import { runTask } from '@cairn/blocks'
import {
  CairnError,
  claimSequence,
  horizonWindowMs,
  isAboveHorizon,
  metadataByKey,
  type RefRecord,
  withRaisedHorizon
} from '@cairn/core'
import type { UploadTarget } from '../api/files.ts'
import type { RefRequest } from '../api/refs.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { RefName } from '../shell/reads.ts'
import { hasOpenLog } from './log-headers.ts'
import { readLatest } from './ref-reads.ts'
import type { RefsState } from './ref-state.ts'

/** See `NodeRefs.raiseHorizon`. */
export async function raiseHorizon(
  state: RefsState,
  record: RefRecord,
  sequence = claimSequence(record)
): Promise<void> {
  const { refs, core } = state.shell
  if (hasOpenLog(state.shell, record))
    return await runTask((await refs.logs.attached).checkpoint(record.name, sequence))
  const entries = metadataByKey(record.metadata)
  const windowMs = horizonWindowMs(core.config)
  const metadata = withRaisedHorizon(record, entries, { nowMs: Date.now(), windowMs, sequence })
  const root = record.root && 'same'
  await commitEmpty(state, record, { root, metadata, ifSequence: record.sequence })
}

/** See `NodeRefs.fenceUpload`. */
export async function fenceUpload(
  state: RefsState,
  { name, sequence }: Pick<UploadTarget, 'name' | 'sequence'>
): Promise<void> {
  const ref = { owner: state.shell.claimer.id, name }
  const record = await readLatest(state, ref, ({ best }) => best?.record)
  if (record === undefined) await commitEmpty(state, ref, { root: undefined, ifSequence: 0 })
  else if (isAboveHorizon(record, sequence)) await raiseHorizon(state, record, sequence)
}

async function commitEmpty(
  { shell }: RefsState,
  { owner, name }: RefName,
  request: RefRequest
): Promise<void> {
  const by = ownKey(shell, owner)
  if (by === undefined) return
  try {
    await shell.refs.set(name, { ...request, settle: true, isMaintenance: true }, by, { claimGroup: true })
  } catch (error) {
    if (!CairnError.is(error, 'REF_STALE') && !CairnError.is(error, 'REF_CONFLICT')) throw error
  }
}
