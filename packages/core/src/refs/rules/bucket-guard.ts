/**
 * Guard on the ref of a bucket with versioning, object lock or a quota. Only a commit that ran the bucket's
 * rules may move such a ref: any other root would drop its versions, its locks and its counters. The node
 * that signs a record checks this, and voters refuse a move that was signed without the check.
 */
import { equalBytes } from '../../base/bytes.ts'
import { CairnError } from '../../base/errors.ts'
import { fromRefName } from './name.ts'
import { METADATA_MAX, type RefBody } from './record.ts'

/** Metadata key of such a bucket. Its value names the strictest feature in use. */
export const RULES_MARK = 'bucket.rules'
export type RulesMark = 'quota' | 'versioning' | 'lock'
/** Metadata key of an encrypted bucket with usage counters, which a commit built by a client would skip. */
export const COUNTED_MARK = 'bucket.counted'
/** Metadata key of a bucket that was created unencrypted. It tells so when all its blocks are lost. */
export const PLAIN_MARK = 'bucket.plain'

/** Metadata key with the epoch and sequence of the last checked record. */
const CHECKED_MARK = 'bucket.checked'

const FEATURES: Readonly<Record<string, string>> = { quota: 'a quota', versioning: 'versioning' }

type GuardedFields = Pick<RefBody, 'name' | 'epoch' | 'sequence' | 'root' | 'lifetimeMs' | 'metadata'>

type ReplicatedFields = GuardedFields & Pick<RefBody, 'replicas'>

const markOf = ({ metadata }: GuardedFields, mark: string) => metadata.find(({ key }) => key === mark)?.value

const MARKS: readonly string[] = [RULES_MARK, COUNTED_MARK]

/** True if only nodes may build this bucket's tree: they cannot tell whether a client's obeys the rules. */
export const isMarked = (metadata: Readonly<Record<string, string>>): boolean =>
  MARKS.some((key) => key in metadata)

export function writtenByNodesOnly(name: string): CairnError {
  const message = `${fromRefName(name)} has versioning or a quota, so only a node can write to it`
  return new CairnError('WRONG_VERSION', message, {
    hint: 'write its objects by key, with the library or an S3 client'
  })
}

/**
 * Returns the record to sign. A removal drops the marks, which the next use of the name would inherit.
 * @param before the record that the update follows
 * @param isCommit the update has obeyed the bucket's rules
 * @throws CairnError OBJECT_LOCKED
 */
export function guardRefUpdate<T extends GuardedFields>(
  before: GuardedFields | undefined,
  next: T,
  isCommit: boolean
): T {
  const mark = rulesOf(before)
  if (!isCommit && !isHarmless(before, next)) throw refusal(next, mark)
  const retained =
    next.root === undefined ? next.metadata.filter(({ key }) => !MARKS.includes(key)) : next.metadata
  if (mark === undefined) return { ...next, metadata: retained }
  const others = retained.filter(({ key }) => key !== CHECKED_MARK)
  // The marks come first, so that only the user's metadata can be cut off.
  const marks = others.filter(({ key }) => MARKS.includes(key))
  const metadata = [{ key: CHECKED_MARK, value: rankOf(next) }, ...new Set([...marks, ...others])]
  return { ...next, metadata: metadata.slice(0, METADATA_MAX) }
}

/**
 * The record that points a ref at an existing bucket, with that bucket's marks. A lifetime would end its
 * versions and locks, so an inherited one is removed.
 * @param marks an undefined value removes its key
 * @throws CairnError OBJECT_LOCKED if a lifetime was requested
 */
export function withBucketMarks<T extends GuardedFields>(
  next: T,
  marks: Readonly<Record<string, string | undefined>>,
  requestedLifetimeMs = 0
): T {
  const mark = marks[RULES_MARK]
  if (mark !== undefined && requestedLifetimeMs > 0)
    throw refusal(next, mark, 'such a bucket cannot have a lifetime; omit it')
  const set = Object.entries(marks).flatMap(([key, value]) => (value === undefined ? [] : { key, value }))
  const metadata = [...set, ...next.metadata.filter(({ key }) => !Object.hasOwn(marks, key))]
  return { ...next, lifetimeMs: mark ? 0 : next.lifetimeMs, metadata: metadata.slice(0, METADATA_MAX) }
}

/**
 * Fewer replicas and a recovery can both lose locked versions, so a restricted token may ask for neither.
 * @throws CairnError FORBIDDEN
 */
export function checkRestrictedUpdate(before: ReplicatedFields | undefined, next: ReplicatedFields): void {
  const mark = rulesOf(before)
  if (before === undefined || mark === undefined || Object.hasOwn(FEATURES, mark)) return
  if (next.replicas >= before.replicas && next.epoch === before.epoch) return
  throw new CairnError(
    'FORBIDDEN',
    `${fromRefName(next.name)} was not changed: a restricted token cannot recover a bucket with object ` +
      'lock, or lower its replicas',
    { hint: 'use the full-access token, in the file `token` of the data directory' }
  )
}

/** True if the record was signed without the guard, which would refuse it. */
export function skipsGuard(before: GuardedFields | undefined, next: GuardedFields): boolean {
  return markOf(next, CHECKED_MARK) !== rankOf(next) && !isHarmless(before, next)
}

const rankOf = ({ epoch, sequence }: GuardedFields): string => `${epoch}.${sequence}`
const rulesOf = (record: GuardedFields | undefined) => record?.root && markOf(record, RULES_MARK)

/** An update may change voters, replicas and the user's metadata, and remove a bucket without object lock. */
function isHarmless(before: GuardedFields | undefined, next: GuardedFields): boolean {
  const mark = rulesOf(before)
  if (before?.root === undefined || mark === undefined) return true
  if (next.root === undefined) return Object.hasOwn(FEATURES, mark)
  const hasMarks = MARKS.every((key) => markOf(next, key) === markOf(before, key))
  return hasMarks && next.lifetimeMs === 0 && equalBytes(next.root, before.root)
}

function refusal({ name, root }: GuardedFields, mark = '', hint?: string): CairnError {
  const feature = FEATURES[mark] ?? 'object lock'
  const message = `${fromRefName(name)} was not changed: it is a bucket with ${feature}`
  return new CairnError('OBJECT_LOCKED', message, {
    hint:
      hint ??
      (root === undefined
        ? 'delete its versions when their locks have ended, and then the bucket, with an S3 client'
        : 'write and delete its objects by key, or use another name')
  })
}
