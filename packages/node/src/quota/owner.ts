/** An owner's side of the quota: asks holders for its usage, and finds what further blocks would cost. */
import { keyOf } from '@cairn/blocks'
import { chargeOf, estimateUsage, slotShares } from '@cairn/core'
import type { SizedBlock } from '../api/node.ts'
import { INQUIRY_KEYS, inquire, type QueryDeps, queryNodes, type RpcQuery } from '../shell/queries.ts'

/** The holders that are asked: those with the most slots. In a smaller network the usage is exact. */
const HOLDERS_MAX = 16

/** A holder's answer, and the fraction of all slots that it holds. */
interface Report<Answer> {
  answer: Answer
  share: number
}

/** The answers of the holders that have counted their blocks. @param own this node's answer */
export async function askHolders<Answer extends { isCounted: boolean }>(
  shell: QueryDeps,
  query: RpcQuery<Record<never, never>, Answer>,
  own: Promise<Answer>
): Promise<Report<Answer>[]> {
  const { id, core } = shell
  const sample = [...slotShares(core.holders, core.config.replicas)]
    .filter(([holder]) => core.holders.seating?.members.has(holder) !== false)
    .sort(([, a], [, b]) => b - a)
    .slice(0, HOLDERS_MAX)
  const others = sample.map(([holder]) => holder).filter((holder) => holder !== id)
  const [{ answers }, here] = await Promise.all([queryNodes(shell, query, {}, others), own])
  answers.set(id, here)
  return sample.flatMap(([holder, share]) => {
    const answer = answers.get(holder)
    return answer?.isCounted ? [{ answer, share }] : []
  })
}

export function usageIn<Answer>(
  reports: readonly Report<Answer>[],
  bytesOf: (answer: Answer) => number
): number | undefined {
  return estimateUsage(reports.map(({ answer, share }) => ({ bytes: bytesOf(answer), share })))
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
