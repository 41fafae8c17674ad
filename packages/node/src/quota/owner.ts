/** An owner's side of the quota: asks holders for its usage, and finds what further blocks would cost. */
import { keyOf } from '@cairn/blocks'
import {
  bool,
  chargeOf,
  estimateUsage,
  eventualQuota,
  type OwnerQuota,
  quotaOf,
  type SeatRules,
  slotShares,
  struct,
  varint
} from '@cairn/core'
import type { SizedBlock } from '../api/node.ts'
import {
  INQUIRY_KEYS,
  inquire,
  NO_CONTENT,
  type QueryDeps,
  queryNodes,
  serveQuery
} from '../shell/queries.ts'
import type { HolderQuotas } from './holder.ts'

/** The holders that are asked: those with the most slots. In a smaller network the usage is exact. */
const HOLDERS_MAX = 16

const CHARGED = {
  subject: 'charged-bytes',
  request: NO_CONTENT,
  response: struct({ isCounted: bool, bytes: varint })
}

/** A node learns only its own account. */
export function serveCharges(shell: Pick<QueryDeps, 'rpcHandlers'>, holder: HolderQuotas): void {
  serveQuery(shell, CHARGED, async (_, from) => {
    const bytes = await holder.chargedTo(from)
    return { isCounted: bytes !== undefined, bytes: bytes ?? 0 }
  })
}

/** The quota without its usage. */
export function quotaLimits({ id, core }: Pick<QueryDeps, 'id' | 'core'>, rules: SeatRules): OwnerQuota {
  const { seating } = core.holders
  const { replicas } = core.config
  return {
    bytes: seating === undefined ? rules.newcomerBytes : quotaOf({ rules, seating, replicas }, id),
    eventualBytes: eventualQuota({ rules, replicas, capacity: core.placementRecord.capacity })
  }
}

export async function measureUsage(shell: QueryDeps, here: HolderQuotas): Promise<number | undefined> {
  const { id, core } = shell
  const sample = [...slotShares(core.holders, core.config.replicas)]
    .filter(([holder]) => core.holders.seating?.members.has(holder))
    .sort(([, a], [, b]) => b - a)
    .slice(0, HOLDERS_MAX)
  const others = sample.map(([holder]) => holder).filter((holder) => holder !== id)
  const [{ answers }, own] = await Promise.all([queryNodes(shell, CHARGED, {}, others), here.chargedTo(id)])
  if (own !== undefined) answers.set(id, { isCounted: true, bytes: own })
  return estimateUsage(
    sample.flatMap(([holder, share]) => {
      const answer = answers.get(holder)
      return answer?.isCounted ? [{ bytes: answer.bytes, share }] : []
    })
  )
}

/** The least that these blocks add to the usage. One that some node has may be paid for already. */
export async function leastCharge(
  shell: QueryDeps,
  blocks: readonly SizedBlock[],
  replicas = shell.core.config.replicas
): Promise<number> {
  const sizes = new Map(blocks.map(({ cid, size }) => [keyOf(cid), size]))
  let bytes = 0
  for (const left = [...sizes.keys()]; left.length > 0; ) {
    const keys = left.splice(0, INQUIRY_KEYS)
    const { holders } = await inquire(shell, keys)
    for (const key of keys) if (!holders.get(key)?.length) bytes += chargeOf(sizes.get(key) as number)
  }
  return Math.round(bytes * Math.min(1, replicas / shell.core.config.replicas))
}
