/**
 * Only a node with its key can end a pooled claim, and that node may have lost its list of crowded blocks.
 * So the holders' sweeps remind it of the pooled claims on blocks that no record retains.
 */
import { type BlockKey, blockKeyCodec, CLAIMANT_BYTES, hex, list, struct } from '@cairn/core'
import { NO_CONTENT, onlineNodes, queryNodes, serveQuery } from '../shell/queries.ts'
import { ownPools, type PoolReviewDeps } from './pool-review.ts'

/** Keys of one request, at 35 bytes each. */
const KEYS_MAX = 4_096

const REMINDER = {
  subject: 'unreached-pools',
  request: struct({ claimant: hex(CLAIMANT_BYTES), keys: list(blockKeyCodec, KEYS_MAX) }),
  response: NO_CONTENT
}

export function servePoolReminders(shell: PoolReviewDeps): void {
  serveQuery(shell, REMINDER, ({ claimant, keys }) => {
    reviewIfOwn(shell, claimant, keys)
    return {}
  })
}

/** A node that is offline or silent is reminded by a later sweep. @param pooled the blocks, by claimant */
export async function remindOwners(
  shell: PoolReviewDeps,
  pooled: ReadonlyMap<string, readonly BlockKey[]>
): Promise<void> {
  const others = onlineNodes(shell).filter((id) => id !== shell.id)
  for (const [claimant, keys] of pooled) {
    reviewIfOwn(shell, claimant, keys)
    for (let at = 0; at < keys.length; at += KEYS_MAX)
      await queryNodes(shell, REMINDER, { claimant, keys: keys.slice(at, at + KEYS_MAX) }, others)
  }
}

function reviewIfOwn(shell: PoolReviewDeps, claimant: string, keys: readonly BlockKey[]): void {
  if (ownPools(shell).has(claimant)) shell.uploads.crowded.add(keys)
}
