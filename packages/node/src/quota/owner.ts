/** An owner's side of the quota: its usage by the holders' reports, and what further blocks would cost. */
import { setTimeout as delay } from 'node:timers/promises'
import { keyOf } from '@cairn/blocks'
import { chargeOf, estimateUsage } from '@cairn/core'
import type { SizedBlock } from '../api/node.ts'
import type { QuotaReport } from '../shell/people.ts'
import { INQUIRY_KEYS, inquire, type QueryDeps } from '../shell/queries.ts'
import type { Report } from './account-query.ts'

/** The wait for returning holders before a refusal, and its polling interval, ms. A few rounds. */
const CONFIRM_WAIT_MS = 8_000
const CONFIRM_POLL_MS = 1_000

/** Repeats a report while it is provisional, because a few holders are only a sample of the usage. */
export async function confirmedReport(report: () => Promise<QuotaReport>): Promise<QuotaReport> {
  for (const untilMs = performance.now() + CONFIRM_WAIT_MS; ; await delay(CONFIRM_POLL_MS)) {
    const latest = await report()
    if (!latest.isProvisional || performance.now() >= untilMs) return latest
  }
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
  for (const left = [...sizes.keys()]; left.length > 0;) {
    const keys = left.splice(0, INQUIRY_KEYS)
    const { holders } = await inquire(shell, keys)
    for (const key of keys) if (!holders.get(key)?.length) bytes += chargeOf(sizes.get(key) as number)
  }
  return Math.round(bytes * Math.min(1, replicas / shell.core.config.replicas))
}
