/**
 * Quota check of this node's own puts. Far below the quota, a running estimate admits them without a round
 * trip; only a fresh measurement refuses one. A refused upload is discarded before its caller learns of it.
 */
import { CairnError, chargeOf, createLru, freeQuota, quotaExceeded, sized } from '@cairn/core'
import type { SizedBlock } from '../api/node.ts'
import { attempt } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { Shell } from '../shell/shell.ts'
import type { Quotas, Uploads } from '../shell/subsystems.ts'

/** Age at which the estimate is renewed beside a put, ms. A guess. */
const ESTIMATE_MS = 30_000
/** Batches of a refused upload that were already on their way get the same error for this long, ms. */
const REFUSED_MS = 60_000
const REFUSED_MAX = 256
/**
 * Commits of names may exceed the quota by this much, because a delete from a bucket writes blocks too. Every
 * holder tolerates more.
 */
const COMMIT_SLACK_BYTES = 4 * 1024 * 1024

export function withQuotaGate(uploads: Uploads, quotas: Quotas, shell: Pick<Shell, 'log'>): Uploads {
  const serial = serialQueue()
  const ttl = { ms: REFUSED_MS, nowMs: () => performance.now() }
  const refused = createLru<string, Promise<never>>({ max: REFUSED_MAX, ttl })
  const running = new Map<Promise<unknown>, number>()
  /** The estimate of the usage is their sum. */
  let [sentBytes, offsetBytes] = [0, 0]
  let measuredMs = Number.NEGATIVE_INFINITY

  const measure = async () => {
    measuredMs = performance.now()
    const storedBytes = [...running.values()].reduce((sum, bytes) => sum - bytes, sentBytes)
    const quota = await quotas.measure()
    offsetBytes = (quota.usedBytes ?? 0) - storedBytes
    return quota
  }
  const check = async (blocks: readonly SizedBlock[], slack: number, replicas?: number): Promise<void> => {
    await Promise.allSettled(running.keys())
    const quota = await measure()
    const free = freeQuota({ ...quota, bytes: quota.bytes + slack })
    if (chargeOfAll(blocks) <= free || (await quotas.leastCharge(blocks, replicas)) <= free) return
    throw new CairnError('QUOTA_EXCEEDED', `it would take you above ${sized(quota.bytes)}`)
  }
  /** @param upload undefined if the claims are a name's, whose failed update ends them */
  const refuse = async (upload: string | undefined, { message }: CairnError): Promise<never> => {
    if (upload !== undefined) {
      await Promise.allSettled(running.keys()) // a tombstone must not overtake its block
      await uploads.discard(upload)
      await attempt(shell, 'the blocks of a refused put are released later', uploads.sweep)
    }
    throw quotaExceeded(`the data does not fit: ${message}`, await measure())
  }
  const put: Uploads['put'] = async (upload, pending, options = {}) => {
    const blocks = pending.flatMap(({ cid, bytes }) => (bytes ? [{ cid, size: bytes.length }] : []))
    const charge = options.reserve === true ? 0 : chargeOfAll(blocks)
    const start = () => {
      const refusal = refused.get(upload)
      if (refusal !== undefined) return { outcome: refusal }
      const outcome = uploads.put(upload, pending, options).finally(() => running.delete(outcome))
      running.set(outcome, charge)
      sentBytes += charge
      return { outcome }
    }
    if (charge === 0) return await start().outcome
    const slack = options.claim === undefined ? 0 : COMMIT_SLACK_BYTES
    const { outcome } = await serial(async () => {
      if (sentBytes + offsetBytes + charge > quotas.limits().bytes + slack)
        await check(blocks, slack, options.replicas)
      else if (performance.now() > measuredMs + ESTIMATE_MS)
        void attempt(shell, 'cannot measure the use of the quota', measure)
      return start()
    })
    return await outcome
  }
  return {
    ...uploads,
    put: (upload, blocks, options) =>
      put(upload, blocks, options).catch((error: unknown) => {
        if (!CairnError.is(error, 'QUOTA_EXCEEDED')) throw error
        if (options?.claim !== undefined) return refuse(undefined, error)
        const refusal = refused.get(upload) ?? refuse(upload, error)
        if (refused.peek(upload) === undefined) refused.set(upload, refusal)
        return refusal
      })
  }
}

const chargeOfAll = (blocks: readonly SizedBlock[]) =>
  blocks.reduce((sum, { size }) => sum + chargeOf(size), 0)
