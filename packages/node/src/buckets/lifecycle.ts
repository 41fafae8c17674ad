/**
 * Lifecycle pass. Every node that can open a bucket may make a pass over it; the one whose conditional write
 * advances the bucket's lifecycle entry does. Deletes take the commit path, so a changed or locked version is
 * spared.
 */
import {
  type ExpiryChange,
  expiringPrefix,
  expiryChange,
  LIFECYCLE_KEY,
  LIFECYCLE_PASS_MS,
  listVersions,
  nextLifecyclePass,
  type ObjectVersion,
  SETTINGS_KEY,
  type StoredObject
} from '@cairn/blocks'
import { type AgreedTime, CairnError, omitUndefined } from '@cairn/core'
import type { Buckets, OpenBucket } from '../api/buckets.ts'
import { asCairnError } from '../base/errors.ts'
import { hasStopped } from './flatten.ts'

/** Deletes in flight. They share commits. */
const DELETES_MAX = 200
/** Versions that are evaluated on one snapshot, and so by rules that may have changed since. */
const VERSIONS_PER_SNAPSHOT = 1_000
/** Keys that the report of a pass lists. */
const EXAMPLES_MAX = 20
/** Time that one pass spends on a bucket, ms. The next one continues where it stopped. */
const BUCKET_MS_MAX = LIFECYCLE_PASS_MS / 6

export interface LifecycleDeps {
  readonly buckets: Pick<Buckets, 'snapshot' | 'change'>
  /** The buckets that have rules, as far as this node knows. */
  names(): Promise<string[]>
  /** @throws CairnError CLOCK_UNCONFIRMED */
  agreedTime(): Promise<AgreedTime>
  /** False for the only node of a network, and among strangers. */
  hasTrustedPeers(): boolean
  /** @throws once the node is stopping */
  usable(): void
  log(level: 'info' | 'warn', text: string): void
}

/** Makes a pass at intervals until the node stops. @param during tracks work for shutdown */
export function startLifecyclePasses(
  deps: LifecycleDeps,
  during: (work: Promise<void>) => Promise<void>
): void {
  const pass = async (): Promise<void> => {
    try {
      await during(applyLifecycleRules(deps))
    } catch (error) {
      if (hasStopped(deps)) return
      deps.log('warn', `cannot apply lifecycle rules: ${asCairnError(error).message}`)
    }
    if (!hasStopped(deps)) timer.refresh()
  }
  const timer = setTimeout(pass, LIFECYCLE_PASS_MS).unref()
}

/** Makes a pass over all buckets that are due. A bucket that fails waits for the next pass. */
export async function applyLifecycleRules(deps: LifecycleDeps, bucketMsMax = BUCKET_MS_MAX): Promise<void> {
  for (const name of await deps.names()) {
    deps.usable()
    const deleted: Deleted = { count: 0, examples: [] }
    try {
      await applyToBucket(deps, name, { untilMs: performance.now() + bucketMsMax, deleted })
    } catch (error) {
      if (!CairnError.is(error)) throw error
      deps.usable()
      // The bucket is gone, is another node's to decrypt, or another node is making its pass.
      if (['NOT_FOUND', 'WRONG_SECRET', 'PRECONDITION_FAILED'].includes(error.code)) continue
      deps.log('warn', `cannot apply the lifecycle rules of ${name}: ${error.message}`)
    } finally {
      if (deleted.count > 0) deps.log('info', reportOf(name, deleted))
    }
  }
}

/** What a pass has deleted in one bucket so far. It is reported also if the pass fails. */
interface Deleted {
  count: number
  readonly examples: ExpiryChange[]
}

function reportOf(name: string, { count, examples }: Deleted): string {
  const listed = examples.map(
    ({ key, versionId }) => JSON.stringify(key) + (versionId ? ` (${versionId})` : '')
  )
  const rest = count > listed.length ? ` and ${count - listed.length} more` : ''
  return `lifecycle rules expired ${count} objects or versions in ${name}: ${listed.join(', ')}${rest}`
}

async function applyToBucket(
  deps: LifecycleDeps,
  name: string,
  { untilMs, deleted }: { untilMs: number; deleted: Deleted }
): Promise<void> {
  const { buckets } = deps
  const snapshot = await buckets.snapshot(name)
  const [settings, last] = [await snapshot.get(SETTINGS_KEY), await snapshot.get(LIFECYCLE_KEY)]
  const { lifecycle = [] } = await snapshot.settings()
  if (settings === undefined || expiringPrefix(lifecycle) === undefined) return
  const stored = { clockMs: last?.modifiedMs, settingsMs: settings.modifiedMs }
  const times = nextLifecyclePass(stored, await deps.agreedTime(), deps.hasTrustedPeers())
  if (times === undefined) return
  const record = async (before: Pick<StoredObject, 'etag'> | undefined, after: string | undefined) => {
    const etag = times.clockMs.toString(16).padStart(32, '0')
    // The settings entry has the empty file, encrypted if the bucket is.
    const object = {
      cid: settings.cid,
      size: 0,
      etag,
      modifiedMs: times.clockMs,
      metadata: omitUndefined({ after })
    }
    const condition = before === undefined ? { ifNoneMatch: '*' } : { ifMatch: before.etag }
    await buckets.change(name, [{ key: LIFECYCLE_KEY, object, ...condition }])
    return object
  }
  const start = last?.metadata?.after
  const claim = await record(last, start)
  let after = start
  do {
    deps.usable()
    const step = expiredAfter(await buckets.snapshot(name), after, times.judgeMs)
    let next = await step.next()
    for (; next.done !== true; next = await step.next()) await deleteAll(deps, name, next.value, deleted)
    after = next.value
  } while (after !== undefined && performance.now() < untilMs)
  if (after !== start) await record(claim, after)
}

/** Yields batches of deletes for some whole keys. Returns the last of them, or undefined at the end. */
async function* expiredAfter(
  snapshot: OpenBucket,
  after: string | undefined,
  nowMs: number
): AsyncGenerator<readonly ExpiryChange[], string | undefined> {
  const { lifecycle: rules = [] } = await snapshot.settings()
  const prefix = expiringPrefix(rules)
  const { sinceMs = 0, skipUnexpired = async () => after ?? '' } = snapshot
  const start = await skipUnexpired({ rules, sinceMs, nowMs, after })
  if (prefix === undefined || start === undefined) return undefined
  const versions = listVersions(snapshot, { prefix, after: { key: start } })
  const read = async () => (await versions.next()).value as ObjectVersion | undefined
  const batch: ExpiryChange[] = []
  let position: { replacedMs: number | undefined; newer: number } = { replacedMs: undefined, newer: 0 }
  for (let version = await read(), examined = 1; version !== undefined; examined++) {
    const next = await read()
    const hasOlder = next?.key === version.key
    const change = expiryChange(rules, version, { ...position, hasOlder, sinceMs }, nowMs)
    if (change !== undefined) batch.push(change)
    const isEnd = next === undefined || (!hasOlder && examined >= VERSIONS_PER_SNAPSHOT)
    if (isEnd || batch.length >= DELETES_MAX) yield batch.splice(0)
    if (isEnd) return next && version.key
    const newer = position.newer + Number(!version.isLatest && !version.deleteMarker)
    position = hasOlder ? { replacedMs: version.modifiedMs, newer } : { replacedMs: undefined, newer: 0 }
    version = next
  }
  return undefined
}

async function deleteAll(
  deps: LifecycleDeps,
  name: string,
  changes: readonly ExpiryChange[],
  deleted: Deleted
): Promise<void> {
  deps.usable()
  const deleteOne = async (change: ExpiryChange): Promise<void> => {
    await deps.buckets.change(name, [change])
    if (++deleted.count <= EXAMPLES_MAX) deleted.examples.push(change)
  }
  for (const outcome of await Promise.allSettled(changes.map(deleteOne))) {
    if (outcome.status === 'fulfilled') continue
    const error: unknown = outcome.reason
    if (!CairnError.is(error, 'PRECONDITION_FAILED') && !CairnError.is(error, 'OBJECT_LOCKED')) throw error
  }
}
