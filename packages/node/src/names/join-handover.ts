/**
 * The wait at the end of a node's first join. The directory of names and the S3 keys may so far depend on the
 * founder alone, so the node is not reported as ready before it has taken its share of both.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { keyOf } from '@cairn/blocks'
import {
  actingHolders,
  bestRef,
  directoryPhase,
  KEYS_BUCKET,
  needsReconfiguration,
  type RefRecord,
  refId,
  slotOf
} from '@cairn/core'
import { cidSet } from '../base/cid-set.ts'
import { asCairnError } from '../base/errors.ts'
import { blocksBelow, rootsOf } from '../claims/trees.ts'
import type { Shell } from '../shell/shell.ts'

type HandoverDeps = Pick<Shell, 'id' | 'crypto' | 'claimer' | 'core' | 'refs' | 'reads' | 'store' | 'usable'>

/** Limit of the wait, ms. Joining needs no quorum, and the handover continues in the background. */
const HANDOVER_MS = 15_000
const POLL_MS = 20

/** Returns a note for the operator if the handover is not complete. */
export async function awaitHandover(shell: HandoverDeps): Promise<string | undefined> {
  const limit = new AbortController()
  const timeout = delay(HANDOVER_MS, 'it is taking longer than usual', { signal: limit.signal })
  const done = handOver(shell, limit.signal).catch((error: unknown) => asCairnError(error).message)
  const problem = await Promise.race([done, timeout])
  limit.abort()
  if (problem === undefined) return undefined
  return `joined, but this node does not share the names and S3 keys yet (${problem}): check cairn status`
}

async function handOver(shell: HandoverDeps, signal: AbortSignal): Promise<string | undefined> {
  const { refs, holders } = shell.core
  const { roster } = refs
  if (roster === undefined) return undefined
  const until = async (holds: () => boolean | Promise<boolean>): Promise<void> => {
    for (; !(await holds()); shell.usable()) await delay(POLL_MS, undefined, { signal })
  }
  await until(() => !['unknown', 'changing'].includes(directoryPhase(refs, holders)))
  if (directoryPhase(refs, holders) === 'no-quorum') return 'the directory of names has no quorum'
  const keys = { owner: shell.claimer.id, name: KEYS_BUCKET }
  await shell.refs.get(keys)
  const record = bestRef(refs, refId(keys, shell.crypto.sha256))
  if (record?.root === undefined) return undefined
  if (needsReconfiguration({ holders, roster }, record, Math.max(record.replicas, refs.table.replicas))) {
    await shell.refs.set(KEYS_BUCKET, { root: 'same', settle: true }, shell.claimer)
  }
  await until(() => storesItsBlocks(shell, bestRef(refs, record.id) ?? record))
}

/** Whether repair has brought the blocks of which this node is a holder. */
async function storesItsBlocks(shell: HandoverDeps, record: RefRecord): Promise<boolean> {
  const { id, core, store } = shell
  for (const root of rootsOf({ ...record, history: [] })) {
    for await (const cid of blocksBelow(shell, root, cidSet())) {
      const key = keyOf(cid)
      const isHolder = actingHolders(core.holders, slotOf(key), record.replicas).includes(id)
      if (isHolder && (await store.heads([key])).includes(undefined)) return false
    }
  }
  return true
}
