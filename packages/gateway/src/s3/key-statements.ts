/** The statements of an access key: those of its policy, or else its limits, compiled. */
import { canonicalBucket } from './address.ts'
import type { Condition, Statement } from './evaluator.ts'
import {
  FOR_VERSION,
  IN_MINIO,
  PERMISSION_KINDS,
  type Permission,
  type PermissionKind,
  permissionsOf,
  READING
} from './permissions.ts'
import { parseKeyPolicy } from './policy-cache.ts'
import type { Access } from './signature-v4.ts'

/** The kinds that leave all stored data as it is. */
const ADDING: readonly PermissionKind[] = [...READING, 'create-bucket', 'write', 'lock']
/** The kinds that affect all objects of a bucket. */
const OWNING: readonly PermissionKind[] = ['bypass-retention', 'write-settings']

const compiled = new WeakMap<Access, readonly Statement[]>()

export function keyStatements(access: Access): readonly Statement[] {
  let statements = compiled.get(access)
  if (statements === undefined) {
    statements = access.policy === undefined ? [compileLimits(access)] : parseKeyPolicy(access.policy)
    compiled.set(access, statements)
  }
  return statements
}

/**
 * What a key's policy must allow besides the permission, so that the key may do no more than in MinIO. MinIO
 * refuses a policy that names an action which it lacks, so such a policy is IAM's, and means that action.
 */
export function alsoNeeded({ policy }: Access, permission: Permission): Permission | undefined {
  if (policy === undefined) return undefined
  if (permission === 's3:DeleteObjectVersion') return 's3:DeleteObject'
  const other = IN_MINIO[permission]
  if (other === undefined) return undefined
  const means = (action: string): boolean =>
    [action, FOR_VERSION[action as Permission]].some((one) => one?.toLowerCase() === permission.toLowerCase())
  const isNamed = parseKeyPolicy(policy).some(
    ({ effect, actions }) => effect === 'allow' && actions.some(means)
  )
  return isNamed ? undefined : other
}

function compileLimits({ buckets, readOnly, noDelete, objectsOnly, prefix = '' }: Access): Statement {
  const names = buckets && new Set(buckets.map(canonicalBucket))
  const kinds = (readOnly ? READING : noDelete ? ADDING : PERMISSION_KINDS).filter((kind) => {
    if (kind === 'list-buckets') return names === undefined
    // Applications create their own bucket at each start.
    if (kind === 'create-bucket') return !objectsOnly || names !== undefined
    return !OWNING.includes(kind) || !(objectsOnly || prefix !== '')
  })
  const mayReach = (bucket: string): boolean => names?.has(bucket) ?? true
  const listsInside: Condition = {
    holds(request) {
      const listed = request.conditionValue('s3:prefix')
      return typeof listed !== 'string' || listed.startsWith(prefix)
    }
  }
  return {
    effect: 'allow',
    permissions: new Set(permissionsOf(kinds)),
    hasPrincipal: () => true,
    hasResource: ({ bucket, key }) => mayReach(bucket) && (key === '' || key.startsWith(prefix)),
    mayReach,
    conditions: prefix === '' ? [] : [listsInside]
  }
}

/** What limits the key, for the message of a refusal. Empty for a key that may do everything. */
export function limitsOf({ buckets, readOnly, noDelete, objectsOnly, prefix, policy }: Access): string[] {
  return [
    policy !== undefined && 'has only the rights of its policy',
    buckets !== undefined && 'is limited to certain buckets',
    prefix !== undefined && `is limited to keys that begin with ${JSON.stringify(prefix)}`,
    readOnly && 'is read-only',
    noDelete && 'cannot delete or change objects or settings',
    objectsOnly && 'is limited to objects'
  ].filter((limit) => typeof limit === 'string')
}
