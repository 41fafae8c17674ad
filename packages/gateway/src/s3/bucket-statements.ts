/** The statements of a bucket: those of its policy and its ACLs, less its public access block. */
import type { BucketSettings } from '@cairn/blocks'
import { hasDeny } from '@cairn/blocks'
import { isPublicObject, PUBLIC_READ_WRITE } from './acl-header.ts'
import type { Condition, Statement } from './evaluator.ts'
import { permissionsMatching } from './permissions.ts'
import { parseBucketPolicy } from './policy-cache.ts'

const compiled = new WeakMap<BucketSettings, readonly Statement[]>()

function grantToAnyone(action: string, ...conditions: Condition[]): Statement {
  const always = () => true
  const permissions = new Set(permissionsMatching(action))
  return {
    effect: 'allow',
    permissions,
    hasPrincipal: always,
    hasResource: always,
    mayReach: always,
    conditions
  }
}

/** An ACL opens only the current version, so deleting or replacing a public object withdraws it. */
const PUBLIC_OBJECTS = grantToAnyone('s3:GetObject', {
  needs: 'object',
  holds: ({ object }) => object !== undefined && isPublicObject(object)
})
const PUBLIC_LISTING = grantToAnyone('s3:ListBucket')
const PUBLIC_WRITING = ['s3:PutObject', 's3:DeleteObject'].map((action) => grantToAnyone(action))

export function isWritableByAcl({ acl, publicAccessBlock }: BucketSettings): boolean {
  return acl === PUBLIC_READ_WRITE && !publicAccessBlock?.ignorePublicAcls
}

export function bucketStatements(settings: BucketSettings): readonly Statement[] {
  let statements = compiled.get(settings)
  if (statements === undefined) {
    const { acl, publicAccessBlock: block } = settings
    const acls = [
      PUBLIC_OBJECTS,
      ...(acl ? [PUBLIC_LISTING] : []),
      ...(isWritableByAcl(settings) ? PUBLIC_WRITING : [])
    ]
    statements = [...policyStatements(settings), ...(block?.ignorePublicAcls ? [] : acls)]
    compiled.set(settings, statements)
  }
  return statements
}

/** The statements that can matter to a request which its key allows. */
export function bucketDenials(settings: BucketSettings): readonly Statement[] {
  return hasDeny(settings) ? bucketStatements(settings).filter(({ effect }) => effect === 'deny') : []
}

function policyStatements({ policy, publicAccessBlock }: BucketSettings): readonly Statement[] {
  if (policy === undefined) return []
  const statements = parseBucketPolicy(policy)
  return publicAccessBlock?.restrictPublicBuckets ? statements.filter((one) => !isPublic(one)) : statements
}

/** As in AWS, a grant to certain networks is not public. */
export function isPublic({ effect, hasPrincipal, conditions }: Statement): boolean {
  return effect === 'allow' && hasPrincipal(undefined) && !conditions.some((one) => one.limitsAddress)
}

export function isPublicBucket(settings: BucketSettings): boolean {
  return bucketStatements(settings).some((statement) => statement !== PUBLIC_OBJECTS && isPublic(statement))
}
