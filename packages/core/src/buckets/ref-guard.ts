/**
 * Guard on the ref of a bucket with versioning, object lock or a quota. Only a commit that ran the bucket's
 * rules may move such a ref: any other root would drop its versions, its locks and its counters.
 */
import { equalBytes } from '../base/bytes.ts'
import { CairnError } from '../base/errors.ts'
import { fromRefName } from '../refs/rules/name.ts'
import type { RefBody } from '../refs/rules/record.ts'

/** Metadata key of such a bucket. Its value names the strictest feature in use. */
export const RULES_MARK = 'bucket.rules'
export type RulesMark = 'quota' | 'versioning' | 'lock'
/** Metadata key of an encrypted bucket with usage counters, which a commit built by a client would skip. */
export const COUNTED_MARK = 'bucket.counted'

const FEATURES: Readonly<Record<string, string>> = { quota: 'a quota', versioning: 'versioning' }

type Terms = Pick<RefBody, 'name' | 'root' | 'lifetimeMs' | 'metadata'>

const markOf = ({ metadata }: Terms, mark: string) => metadata.find(({ key }) => key === mark)?.value

const MARKS: readonly string[] = [RULES_MARK, COUNTED_MARK]

/** True if only nodes may build this bucket's tree: they cannot tell whether a client's obeys the rules. */
export const isMarked = (metadata: Readonly<Record<string, string>>): boolean =>
  MARKS.some((key) => key in metadata)

export function writtenByNodesOnly(name: string): CairnError {
  const message = `${fromRefName(name)} has versioning or a quota, so only a node can write to it`
  return new CairnError('WRONG_VERSION', message, { hint: 'upgrade the library to 0.2.0 or later' })
}

/**
 * Returns the record to sign. A removal drops the marks, which the next use of the name would inherit.
 * @param before the record that the update follows
 * @param isCommit the update has obeyed the bucket's rules
 * @throws CairnError OBJECT_LOCKED
 */
export function guardRefUpdate<T extends Terms>(before: Terms | undefined, next: T, isCommit: boolean): T {
  if (!isCommit) checkUpdate(before, next)
  if (next.root !== undefined) return next
  return { ...next, metadata: next.metadata.filter(({ key }) => !MARKS.includes(key)) }
}

/** An update may change voters, replicas and the user's metadata, and remove a bucket without object lock. */
function checkUpdate(before: Terms | undefined, next: Terms): void {
  const mark = before && markOf(before, RULES_MARK)
  if (before?.root === undefined || mark === undefined) return
  const feature = FEATURES[mark]
  if (next.root === undefined && feature !== undefined) return
  const isSame =
    next.root !== undefined &&
    equalBytes(next.root, before.root) &&
    next.lifetimeMs === 0 &&
    MARKS.every((key) => markOf(next, key) === markOf(before, key))
  if (isSame) return
  const message = `${fromRefName(next.name)} was not changed: it is a bucket with ${feature ?? 'object lock'}`
  throw new CairnError('OBJECT_LOCKED', message, {
    hint:
      next.root === undefined
        ? 'delete its versions when their locks have ended, and then the bucket, with an S3 client'
        : 'write and delete its objects by key, or use another name'
  })
}
