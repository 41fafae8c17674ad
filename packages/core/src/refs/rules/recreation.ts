/**
 * Re-creation of a name that was removed or has expired. Its records continue those of the former name, so it
 * inherits what consensus needs: the sequence, the voters, the history, and the lists of recoveries and
 * resolved forks. Everything else is as in a first record.
 *
 * The signer applies this to a draft. It cannot be part of `draftRef`, because a client with its own key
 * verifies a draft by repeating it, and the node and the client may be of different Cairn versions.
 */
import { DEFAULT_EARLIER_STATES, type RefWant } from './draft.ts'
import { LINEAGE_PREFIX, metadataAfter } from './promotion.ts'
import { HISTORY_MAX, type RefBody, type RefPast } from './record.ts'

export interface Recreation {
  readonly want: RefWant
  /** The last record of the former name. If it has a root, it has expired. */
  readonly former: RefBody
  /** The default replication factor. */
  readonly replicas: number
}

/** Whether an update would create a name that does not exist. The others only continue its records. */
export function mayCreateName({ root, recover }: RefWant): boolean {
  return root !== undefined && root !== 'same' && recover !== true
}

export function recreatedBody(draft: RefBody, { want, former, replicas }: Recreation): RefBody {
  const withoutOrigin = draft.metadata.filter(({ key }) => !key.startsWith(LINEAGE_PREFIX))
  return {
    ...draft,
    replicas: want.replicas ?? replicas,
    lifetimeMs: want.lifetimeMs ?? 0,
    keep: want.keep ?? DEFAULT_EARLIER_STATES,
    history: former.root === undefined ? draft.history : withRemoval(draft.history, former.sequence),
    metadata: metadataAfter(withoutOrigin, { metadata: want.metadata ?? [] })
  }
}

/** An expiry has no record. It enters the history as a removal, so that no root before it is retained. */
function withRemoval(history: readonly RefPast[], sequence: number): RefPast[] {
  const later = history.filter((past) => past.sequence > sequence)
  return [...later, { sequence, root: undefined }, ...history.slice(later.length)].slice(0, HISTORY_MAX)
}
