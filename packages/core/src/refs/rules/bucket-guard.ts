/**
 * Guard on the ref of a bucket with versioning, object lock or a quota. Only a commit that ran the bucket's
 * rules may move such a ref: any other root would drop its versions, its locks and its counters. The node
 * that signs a record checks this, and voters refuse a move that was signed without the check.
 */
import { equalBytes } from '../../base/bytes.ts'
import { CairnError } from '../../base/errors.ts'
import type { FieldChanges } from './fields.ts'
import { facetsOf } from './meaning.ts'
import {
  encodeFields,
  fieldNamesIn,
  haveSameFields,
  includesFields,
  isFieldKey,
  type Metadata,
  metadataEntries
} from './metadata.ts'
import { fromRefName } from './name.ts'
import { METADATA_MAX, type RefBody } from './record.ts'

const FEATURES: Readonly<Record<string, string>> = { quota: 'a quota', versioning: 'versioning' }

type GuardedFields = Pick<RefBody, 'name' | 'epoch' | 'sequence' | 'root' | 'lifetimeMs' | 'metadata'>

type ReplicatedFields = GuardedFields & Pick<RefBody, 'replicas'>

/** The fields that make a bucket guarded. */
const GUARD_FIELDS = ['rules', 'isCounted'] as const

/** True if only nodes may build this bucket's tree: they cannot tell whether a client's obeys the rules. */
export function isGuardedBucket(metadata: Metadata): boolean {
  const { bucket } = facetsOf(metadata)
  return GUARD_FIELDS.some((name) => bucket?.[name] !== undefined)
}

export function writtenByNodesOnly(name: string): CairnError {
  const message = `${fromRefName(name)} has versioning or a quota, so only a node can write to it`
  return new CairnError('WRONG_VERSION', message, {
    hint: 'write its objects by key, with the library or an S3 client'
  })
}

/**
 * Returns the record to sign. A removal drops the guard's fields, which the next use of the name would
 * inherit.
 * @param before the record that the update follows
 * @param isCommit the update has obeyed the bucket's rules
 * @throws CairnError OBJECT_LOCKED
 */
export function guardRefUpdate<T extends GuardedFields>(
  before: GuardedFields | undefined,
  next: T,
  isCommit: boolean
): T {
  const rules = rulesOf(before)
  if (!isCommit && !isHarmless(before, next)) throw refusal(next, rules)
  const isGuardField = ({ key }: { key: string }): boolean => isFieldKey(key, ...GUARD_FIELDS)
  const retained = next.root === undefined ? next.metadata.filter((one) => !isGuardField(one)) : next.metadata
  if (rules === undefined) return { ...next, metadata: retained }
  const others = retained.filter(({ key }) => !isFieldKey(key, 'checked'))
  // The guard's fields come first, so that only the user's metadata can be cut off.
  const checked = metadataEntries(encodeFields({ checked: next }))
  const metadata = [...checked, ...new Set([...others.filter(isGuardField), ...others])]
  return { ...next, metadata: metadata.slice(0, METADATA_MAX) }
}

/**
 * The record that points a ref at an existing bucket, with that bucket's fields. A lifetime would end its
 * versions and locks, so an inherited one is removed.
 * @throws CairnError OBJECT_LOCKED if a lifetime was requested
 */
export function withBucketFields<T extends GuardedFields>(
  next: T,
  fields: FieldChanges,
  requestedLifetimeMs = 0
): T {
  const { rules } = fields
  if (rules !== undefined && requestedLifetimeMs > 0)
    throw refusal(next, rules, 'such a bucket cannot have a lifetime; omit it')
  const others = next.metadata.filter(({ key }) => !isFieldKey(key, ...fieldNamesIn(fields)))
  const metadata = [...metadataEntries(encodeFields(fields)), ...others]
  return { ...next, lifetimeMs: rules ? 0 : next.lifetimeMs, metadata: metadata.slice(0, METADATA_MAX) }
}

/**
 * Fewer replicas and a recovery can both lose locked versions, so a restricted token may ask for neither.
 * @throws CairnError FORBIDDEN
 */
export function checkRestrictedUpdate(before: ReplicatedFields | undefined, next: ReplicatedFields): void {
  const rules = rulesOf(before)
  if (before === undefined || rules === undefined || Object.hasOwn(FEATURES, rules)) return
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
  return !includesFields(next.metadata, { checked: next }) && !isHarmless(before, next)
}

const rulesOf = (record: GuardedFields | undefined) => record?.root && facetsOf(record.metadata).bucket?.rules

/** An update may change voters, replicas and the user's metadata, and remove a bucket without object lock. */
function isHarmless(before: GuardedFields | undefined, next: GuardedFields): boolean {
  const rules = rulesOf(before)
  if (before?.root === undefined || rules === undefined) return true
  if (next.root === undefined) return Object.hasOwn(FEATURES, rules)
  const isStillGuarded = haveSameFields(next.metadata, before.metadata, ...GUARD_FIELDS)
  return isStillGuarded && next.lifetimeMs === 0 && equalBytes(next.root, before.root)
}

function refusal({ name, root }: GuardedFields, rules = '', hint?: string): CairnError {
  const feature = FEATURES[rules] ?? 'object lock'
  const message = `${fromRefName(name)} was not changed: it is a bucket with ${feature}`
  return new CairnError('OBJECT_LOCKED', message, {
    hint:
      hint ??
      (root === undefined
        ? 'delete its versions when their locks have ended, and then the bucket, with an S3 client'
        : 'write and delete its objects by key, or use another name')
  })
}
