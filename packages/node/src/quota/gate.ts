/**
 * Quota check of this node's own puts. Far below the quota, a running estimate admits them without a round
 * trip; only a fresh measurement refuses one. A refused upload keeps its blocks, so that a retry sends only
 * the rest. It gives up as many of them as a later put needs.
 */
import {
  CairnError,
  chargeOf,
  createLru,
  isNewcomerRefusal,
  type OwnerQuota,
  quotaExceeded,
  quotaText,
  sized
} from '@cairn/core'
import type { SizedBlock } from '../api/node.ts'
import { attempt } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { Quotas } from '../shell/people.ts'
import type { Shell } from '../shell/shell.ts'
import type { Uploads } from '../shell/uploads.ts'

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
/** The chunk size of a large file. It estimates how many blocks must be released for some bytes. */
const TYPICAL_BLOCK_BYTES = 1024 * 1024

interface Batch {
  upload: string
  blocks: readonly SizedBlock[]
  /** Bytes by which it may exceed the quota. */
  slack: number
  replicas: number | undefined
}

export function withQuotaGate(uploads: Uploads, quotas: Quotas, shell: Pick<Shell, 'log'>): Uploads {
  const serial = serialQueue()
  const ttl = { ms: REFUSED_MS, nowMs: () => performance.now() }
  const refused = createLru<string, Promise<never>>({ max: REFUSED_MAX, ttl })
  const running = new Map<Promise<unknown>, number>()
  /** The estimate of the usage is their sum. */
  let [sentBytes, offsetBytes] = [0, 0]
  let measuredMs = Number.NEGATIVE_INFINITY

  const isOutdated = () => performance.now() > measuredMs + ESTIMATE_MS
  const measure = async (report = quotas.report) => {
    measuredMs = performance.now()
    const storedBytes = [...running.values()].reduce((sum, bytes) => sum - bytes, sentBytes)
    const measured = await report()
    offsetBytes = (measured.quota.usedBytes ?? 0) - storedBytes
    return measured
  }
  /** Whether blocks fit, if necessary after refused uploads have given way. Returns the last measurement. */
  const tryToFit = async ({ upload, blocks, slack, replicas }: Batch) => {
    let least: number | undefined
    // A release frees nothing where a name or a retry claims the same blocks, so each is twice as large.
    for (let factor = 1; ; factor *= 2) {
      const { quota, isProvisional } = await measure(quotas.confirm)
      const free = quota.bytes + slack - (quota.usedBytes ?? 0)
      if (chargeOfAll(blocks) <= free) return { quota, isProvisional, fits: true }
      least ??= await quotas.leastCharge(blocks, replicas)
      if (least <= Math.max(0, free)) return { quota, isProvisional, fits: true }
      const count = factor * Math.ceil((least - free) / TYPICAL_BLOCK_BYTES)
      // A late batch of a refused upload must not displace the earlier ones.
      const mayRelease = least <= quota.bytes + slack && refused.peek(upload) === undefined
      const release = () => uploads.releaseRefused(count)
      if (!mayRelease || !(await attempt(shell, 'cannot release the blocks of a refused put', release)))
        return { quota, isProvisional, fits: false }
    }
  }
  const check = async (batch: Batch): Promise<void> => {
    await Promise.allSettled(running.keys())
    const { quota, fits } = await tryToFit(batch)
    if (!fits) throw new CairnError('QUOTA_EXCEEDED', `it would take you above ${sized(quota.bytes)}`)
  }
  /** A holder's account may be outdated, so its refusal is a quota error only if a measurement agrees. */
  const checkRefusal = async (error: unknown, batch: Batch): Promise<never> => {
    if (!CairnError.is(error, 'QUOTA_EXCEEDED') || isNewcomerRefusal(error.message)) throw error
    const { quota, isProvisional, fits } = await tryToFit(batch)
    const mayHaveSpace = quota.usedBytes === undefined ? isProvisional : quota.usedBytes < quota.bytes
    throw fits && mayHaveSpace ? outdatedRefusal(quota, error) : error
  }
  /** @param upload undefined if the claims are a name's, whose failed update ends them */
  const refuse = async (upload: string | undefined, { message }: CairnError): Promise<never> => {
    if (upload !== undefined) {
      await Promise.allSettled(running.keys()) // a tombstone must not overtake its block
      await uploads.refuse(upload)
    }
    throw quotaExceeded(`the data does not fit: ${message}`, (await measure()).quota)
  }
  const put: Uploads['put'] = async (upload, pending, options = {}) => {
    const blocks = pending.flatMap(({ cid, bytes }) => (bytes ? [{ cid, size: bytes.length }] : []))
    const charge = options.reserve === true ? 0 : chargeOfAll(blocks)
    const slack = options.claim === undefined ? 0 : COMMIT_SLACK_BYTES
    const batch = { upload, blocks, slack, replicas: options.replicas }
    const start = () => {
      const refusal = refused.get(upload)
      if (refusal !== undefined) return { outcome: refusal }
      const outcome = uploads.put(upload, pending, options).finally(() => running.delete(outcome))
      running.set(outcome, charge)
      sentBytes += charge
      return { outcome: outcome.catch((error: unknown) => checkRefusal(error, batch)) }
    }
    if (charge === 0) return await start().outcome
    const { outcome } = await serial(async () => {
      // After a refusal the quota is nearly full, which a node that has just started would not know.
      if (isOutdated() && (await uploads.hasRefused())) await measure()
      if (sentBytes + offsetBytes + charge > quotas.limits().bytes + slack) await check(batch)
      else if (isOutdated()) void attempt(shell, 'cannot measure the use of the quota', measure)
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

function outdatedRefusal(quota: OwnerQuota, cause: CairnError): CairnError {
  const message = 'blocks were not stored: their holders still count more than you use'
  return new CairnError('TOO_FEW_REPLICAS', `${message} (your quota: ${quotaText(quota)})`, {
    cause,
    hint: 'put again in a few minutes to resume: stored blocks are not sent twice'
  })
}

const chargeOfAll = (blocks: readonly SizedBlock[]) =>
  blocks.reduce((sum, { size }) => sum + chargeOf(size), 0)
