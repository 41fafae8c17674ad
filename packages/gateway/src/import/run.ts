/**
 * Import of a bucket from another S3 server: count the source, plan what to delete, copy the settings and
 * every key's history, and then delete. The target is its checkpoint, so a repeated run resumes or catches
 * up.
 */
import { setMaxListeners } from 'node:events'
import type { ImportFinding, ImportProgress, ImportRequest } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import { type Buckets, createSemaphore, type Files } from '@cairn/node'
import { S3Error } from '../s3/errors.ts'
import { connect, SourceError } from './connection.ts'
import { customerKeyFor } from './customer-key.ts'
import type { Job } from './job.ts'
import { type History, historyOfOne, listHistories, listSource, PAGE_ENTRIES } from './listing.ts'
import { importFirstSettings, importLastSettings, readProtection } from './settings.ts'
import { HIDDEN_OBJECTS, handleStale, makePlan, type Plan, reportStale } from './stale.ts'
import { checkTarget, hasTarget, prepareTarget, withCopies } from './target.ts'
import { importKey } from './versions.ts'

/** Keys in progress. Their commits are shared, and their uploads divide a fixed amount of memory. */
const KEYS_AT_ONCE = 16
const WAITING_MAX = 64
/** Findings without a key that are remembered, so that each is reported once. */
const REMEMBERED_MAX = 100
const PROGRESS_MS = 250

/** One import runs at a time. That bounds memory, and a rerun begins only after a killed one has ended. */
const running = createSemaphore(1, { waitingMax: WAITING_MAX })

export interface ImportOptions {
  files: Files
  buckets: Buckets
  /** The target, which is created if necessary. */
  bucket: string
  signal: AbortSignal
  onProgress(progress: ImportProgress): void
  /** Called for one at a time. The import waits for it, so findings need no buffer. */
  onFinding(finding: ImportFinding): Promise<void>
  pageEntries?: number
  /** The delay before a request's second attempt, ms. */
  retryMs?: number
}

/** Resolves once everything has been tried; `findings` counts what failed. @throws CairnError otherwise */
export async function importBucket(request: ImportRequest, options: ImportOptions): Promise<ImportProgress> {
  const progress: ImportProgress = {
    phase: 'waiting',
    listed: 0,
    listedBytes: 0,
    finishedBytes: 0,
    receivedBytes: 0,
    copied: 0,
    updated: 0,
    unchanged: 0,
    failed: 0,
    findings: { omitted: 0, mismatch: 0, stale: 0, deleted: 0, notice: 0 }
  }
  const timer = setInterval(options.onProgress, PROGRESS_MS, progress)
  try {
    const release = await running.acquire(1, options.signal)
    await run(request, options, progress).finally(release)
    return progress
  } catch (error) {
    throw error instanceof SourceError || error instanceof S3Error ? unusableSource(error) : error
  } finally {
    clearInterval(timer)
  }
}

async function run(request: ImportRequest, options: ImportOptions, progress: ImportProgress): Promise<void> {
  const { files, buckets, bucket, pageEntries = PAGE_ENTRIES } = options
  const customerKey = customerKeyFor(request.source)
  const failure = new AbortController()
  const signal = AbortSignal.any([options.signal, failure.signal])
  setMaxListeners(0, signal) // one for each request in flight
  const connection = connect(request.source, signal, options.retryMs)
  const reported = createLru<string, true>({ max: REMEMBERED_MAX })
  let lastReport = Promise.resolve()
  const report = async (finding: ImportFinding): Promise<void> => {
    if (finding.key === undefined && reported.get(finding.message)) return
    if (finding.key === undefined) reported.set(finding.message, true)
    progress.findings[finding.kind]++
    lastReport = lastReport.then(() => options.onFinding(finding))
    await lastReport
  }
  try {
    progress.phase = 'listing'
    const protection = await readProtection({ connection, report })
    const job: Job = {
      files,
      buckets,
      bucket,
      connection,
      customerKey,
      pageEntries,
      signal,
      progress,
      report,
      sourceBucket: request.source.bucket,
      isVersioned: protection.versioning !== undefined,
      hasObjectLock: protection.objectLock !== undefined,
      force: request.force === true,
      verify: request.verify === true
    }
    for await (const { size } of listSource(job)) {
      progress.listed++
      progress.listedBytes += size
    }
    if (request.dryRun === true) return await dryRun(job, request)
    await prepareTarget(job, request)
    const plan = await planOf(job)
    await importFirstSettings(job, protection)
    progress.phase = 'copying'
    await importKeys(job, plan, failure)
    progress.phase = 'comparing'
    await handleStale(job, plan, request.delete === true)
    await importLastSettings(job, protection)
  } finally {
    connection.close()
  }
}

async function planOf(job: Job, isNewTarget = false): Promise<Plan> {
  const { connection, progress } = job
  progress.phase = 'comparing'
  const plan = isNewTarget ? { stale: [], unlisted: [] } : await makePlan(job)
  for (const { size } of plan.unlisted) {
    progress.listed++
    progress.listedBytes += size
  }
  if (plan.unlisted.length > 0 || (await connection.isMinio()))
    await job.report({ kind: 'notice', message: HIDDEN_OBJECTS })
  return plan
}

/** Counts the versions that the target lacks and has, and reports the plan. It writes nothing. */
async function dryRun(job: Job, request: ImportRequest): Promise<void> {
  const { progress } = job
  const isNewTarget = !(await hasTarget(job))
  if (!isNewTarget) await checkTarget(job, request)
  const plan = await planOf(job, isNewTarget)
  for (const versions of isNewTarget ? [] : [listSource(job), plan.unlisted])
    for await (const _ of withCopies(job, versions)) progress.unchanged++
  progress.copied = Math.max(0, progress.listed - progress.unchanged)
  await reportStale(job, plan, request.delete === true)
}

async function* historiesOf(job: Job, { unlisted }: Plan): AsyncGenerator<History, void> {
  yield* listHistories(job)
  for (const version of unlisted) yield historyOfOne(job, version)
}

/** The first fatal error stops all workers. */
async function importKeys(job: Job, plan: Plan, failure: AbortController): Promise<void> {
  const histories = historiesOf(job, plan)
  const work = async (): Promise<void> => {
    for await (const history of histories) await importKey(job, history)
  }
  await Promise.all(Array.from({ length: KEYS_AT_ONCE }, () => work().catch((error) => failure.abort(error))))
  job.signal.throwIfAborted()
}

function unusableSource(cause: SourceError | S3Error): CairnError {
  const message = `the source bucket cannot be read: ${cause.message}`
  if (cause instanceof SourceError && cause.status === 403) {
    const hint =
      "check the access key; it must be allowed to read the bucket's settings and list its versions"
    return new CairnError('FORBIDDEN', message, { cause, hint })
  }
  const hint = 'check that the endpoint is that of the S3 API and is healthy, then run the import again'
  return new CairnError('BAD_MESSAGE', message, { cause, hint })
}
