/**
 * Local writes of pushed, repaired and uploaded blocks. A block is reported as held only once it is durable.
 */

import { type BlockKey, FULL_PREFIX, isCrowded, isDeleting, type Register } from '@cairn/core'
import type { Entry } from '@cairn/store'
import { asCairnError } from '../base/errors.ts'
import type { Answer } from '../net/bulk-server.ts'
import type { Shell } from '../shell/shell.ts'
import { withReserve } from './delete-reserve.ts'

type StoringDeps = Pick<Shell, 'core' | 'store' | 'dispatch' | 'log'>

/** The reason in the answer `held` for a crowded block. `OLDEST_RELEASE` ignores it. */
export const CROWDED = 'crowded'

/** Stores entries with distinct keys. Returns their outcomes in order, once they are durable. */
export async function storeEntries(shell: StoringDeps, entries: readonly Entry[]): Promise<Answer> {
  const absent = new Set<BlockKey>()
  try {
    if (entries.length > 0) await shell.store.put(withReserve(shell, entries), absent)
    return { items: entries.map(({ key }) => ({ key, outcome: absent.has(key) ? 'absent' : 'held' })) }
  } catch (error) {
    const { code, message } = asCairnError(error)
    if (code === 'DISK_FAILED' || code === 'READ_ONLY') shell.log('error', message)
    const refused = code === 'BLOCK_CORRUPT' || code === 'BLOCK_TOO_LARGE' || code === 'BAD_CID'
    const outcome = code === 'FULL' ? 'full' : refused ? 'refused' : 'failed'
    const reason = outcome === 'full' ? `${FULL_PREFIX}${message}` : message
    return {
      items: entries.map(({ key }) =>
        absent.has(key) ? { key, outcome: 'absent' } : { key, outcome, reason }
      )
    }
  }
}

/** The same for blocks that were put here or pushed by others. Repair need not fetch them any more. */
export async function storeWrittenEntries(shell: StoringDeps, entries: readonly Entry[]): Promise<Answer> {
  // A replica that is being deleted gets no receipt, so that the sender tries the next node.
  const storable = entries.filter(({ key }) => !isDeleting(shell.core, key))
  const answer = await storeAndReportCrowds(shell, storable)
  const held = answer.items.filter(({ outcome }) => outcome === 'held')
  shell.dispatch({ type: 'stored', keys: held.map(({ key }) => key) })
  if (storable.length === entries.length) return answer
  const byKey = new Map(answer.items.map((item) => [item.key, item]))
  const going = { outcome: 'failed' as const, reason: 'this replica is being deleted' }
  return { items: entries.map(({ key }) => byKey.get(key) ?? { key, ...going }) }
}

async function storeAndReportCrowds(shell: StoringDeps, entries: readonly Entry[]): Promise<Answer> {
  const crowded = new Set<BlockKey>()
  const onEarlierClaims = (key: BlockKey, claims: readonly Register[]): void => {
    if (isCrowded(claims, shell.core.config.crowdedClaims)) crowded.add(key)
  }
  const watched = entries.map((entry) => ({ ...entry, onEarlierClaims }))
  const { items } = await storeEntries(shell, watched)
  return {
    items: items.map((item) =>
      item.outcome === 'held' && crowded.has(item.key) ? { ...item, reason: CROWDED } : item
    )
  }
}
