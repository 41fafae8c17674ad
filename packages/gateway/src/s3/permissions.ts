/** Permissions: the IAM actions that S3 operations need, and the names by which a policy refers to them. */
import { matchesWildcard } from './wildcard.ts'

/** The permissions by their kind. The limits of an access key allow whole kinds. */
const BY_KIND = {
  'list-buckets': ['s3:ListAllMyBuckets'],
  locate: ['s3:GetBucketLocation', 's3:HeadBucket'],
  'read-settings': [
    's3:GetAccelerateConfiguration',
    's3:GetBucketAcl',
    's3:GetBucketCORS',
    's3:GetBucketLogging',
    's3:GetBucketNotification',
    's3:GetBucketObjectLockConfiguration',
    's3:GetBucketOwnershipControls',
    's3:GetBucketPolicy',
    's3:GetBucketPolicyStatus',
    's3:GetBucketPublicAccessBlock',
    's3:GetBucketRequestPayment',
    's3:GetBucketTagging',
    's3:GetBucketVersioning',
    's3:GetBucketWebsite',
    's3:GetEncryptionConfiguration',
    's3:GetLifecycleConfiguration',
    's3:GetReplicationConfiguration'
  ],
  list: ['s3:ListBucket', 's3:ListBucketMultipartUploads', 's3:ListBucketVersions'],
  read: [
    's3:GetObject',
    's3:GetObjectAcl',
    's3:GetObjectAttributes',
    's3:GetObjectLegalHold',
    's3:GetObjectRetention',
    's3:GetObjectTagging',
    's3:GetObjectVersion',
    's3:GetObjectVersionAcl',
    's3:GetObjectVersionAttributes',
    's3:GetObjectVersionTagging',
    's3:ListMultipartUploadParts'
  ],
  'create-bucket': ['s3:CreateBucket'],
  write: ['s3:AbortMultipartUpload', 's3:PutObject'],
  lock: ['s3:PutObjectLegalHold', 's3:PutObjectRetention'],
  modify: [
    's3:DeleteObjectTagging',
    's3:DeleteObjectVersionTagging',
    's3:PutObjectAcl',
    's3:PutObjectTagging',
    's3:PutObjectVersionAcl',
    's3:PutObjectVersionTagging'
  ],
  delete: ['s3:DeleteObject', 's3:DeleteObjectVersion'],
  'bypass-retention': ['s3:BypassGovernanceRetention'],
  'write-settings': [
    's3:DeleteBucket',
    's3:DeleteBucketCORS',
    's3:DeleteBucketPolicy',
    's3:DeleteBucketWebsite',
    's3:PutBucketAcl',
    's3:PutBucketCORS',
    's3:PutBucketObjectLockConfiguration',
    's3:PutBucketPolicy',
    's3:PutBucketPublicAccessBlock',
    's3:PutBucketTagging',
    's3:PutBucketVersioning',
    's3:PutBucketWebsite',
    's3:PutEncryptionConfiguration',
    's3:PutLifecycleConfiguration'
  ]
} as const

export type PermissionKind = keyof typeof BY_KIND
export type Permission = (typeof BY_KIND)[PermissionKind][number]

export const PERMISSION_KINDS = Object.keys(BY_KIND) as readonly PermissionKind[]
export const permissionsOf = (kinds: readonly PermissionKind[]): Permission[] =>
  kinds.flatMap((kind) => BY_KIND[kind])
export const PERMISSIONS: readonly Permission[] = permissionsOf(PERMISSION_KINDS)

const KINDS = new Map(PERMISSION_KINDS.flatMap((kind) => BY_KIND[kind].map((one) => [one, kind] as const)))
export const kindOf = (permission: Permission): PermissionKind => KINDS.get(permission) as PermissionKind

/** The kinds that change nothing. */
export const READING: readonly PermissionKind[] = ['list-buckets', 'locate', 'read-settings', 'list', 'read']

const OF_OBJECTS = new Set(permissionsOf(['read', 'write', 'lock', 'modify', 'delete', 'bypass-retention']))

/** Whether its resource is an object, and not a bucket. */
export const isForObjects = (permission: Permission): boolean => OF_OBJECTS.has(permission)

type Related = Readonly<Partial<Record<Permission, Permission>>>

/** A request that names a version needs the second permission instead of the first. */
export const FOR_VERSION: Related = {
  's3:DeleteObject': 's3:DeleteObjectVersion',
  's3:DeleteObjectTagging': 's3:DeleteObjectVersionTagging',
  's3:GetObject': 's3:GetObjectVersion',
  's3:GetObjectAcl': 's3:GetObjectVersionAcl',
  's3:GetObjectAttributes': 's3:GetObjectVersionAttributes',
  's3:GetObjectTagging': 's3:GetObjectVersionTagging',
  's3:ListBucket': 's3:ListBucketVersions',
  's3:PutObjectAcl': 's3:PutObjectVersionAcl',
  's3:PutObjectTagging': 's3:PutObjectVersionTagging'
}

/** The first permission includes the second, which most policies do not name. */
const INCLUDED: Related = {
  's3:GetObject': 's3:GetObjectAttributes',
  's3:GetObjectVersion': 's3:GetObjectVersionAttributes',
  's3:ListBucket': 's3:HeadBucket',
  's3:PutBucketCORS': 's3:DeleteBucketCORS'
}

/** MinIO has no action for the first permission, and demands the second, on the bucket, in its place. */
export const IN_MINIO: Related = {
  's3:GetAccelerateConfiguration': 's3:GetBucketPolicy',
  's3:GetBucketAcl': 's3:GetBucketPolicy',
  's3:GetBucketLogging': 's3:GetBucketPolicy',
  's3:GetBucketRequestPayment': 's3:GetBucketPolicy',
  's3:GetBucketWebsite': 's3:GetBucketPolicy',
  's3:GetObjectAcl': 's3:GetBucketPolicy',
  's3:GetObjectVersionAcl': 's3:GetBucketPolicy',
  's3:PutBucketAcl': 's3:PutBucketPolicy',
  's3:PutObjectAcl': 's3:PutBucketPolicy',
  's3:PutObjectVersionAcl': 's3:PutBucketPolicy',
  // MinIO lacks these operations. Each can publish a bucket, which there only a policy does.
  's3:PutBucketPublicAccessBlock': 's3:PutBucketPolicy',
  's3:PutBucketWebsite': 's3:PutBucketPolicy'
}

/** Actions of AWS and MinIO for operations that Cairn refuses. Allowing or denying them has no effect. */
const WITHOUT_OPERATION = `ForceDeleteBucket GetAnalyticsConfiguration GetIntelligentTieringConfiguration
  GetInventoryConfiguration GetMetricsConfiguration GetObjectTorrent GetObjectVersionForReplication
  GetObjectVersionTorrent ListenBucketNotification ListenNotification ObjectOwnerOverrideToBucketOwner
  PutAccelerateConfiguration PutAnalyticsConfiguration PutBucketLogging PutBucketNotification
  PutBucketOwnershipControls PutBucketRequestPayment PutIntelligentTieringConfiguration
  PutInventoryConfiguration PutMetricsConfiguration PutObjectFanOut PutReplicationConfiguration
  ReplicateDelete ReplicateObject ReplicateTags ResetBucketReplicationState RestoreObject`
  .split(/\s+/)
  .map((name) => `s3:${name}`)
const OTHER_SERVICE = /^(admin|iam|kms|sts):/i

/** The permissions that an action of a policy covers. Undefined if it matches nothing, as a typo does. */
export function permissionsMatching(action: string): Permission[] | undefined {
  const matches = (name: string): boolean => matchesWildcard(action.toLowerCase(), name.toLowerCase())
  const found = PERMISSIONS.filter(matches)
  if (found.length > 0) return withRelated(found, INCLUDED)
  return OTHER_SERVICE.test(action) || WITHOUT_OPERATION.some(matches) ? [] : undefined
}

export function withRelated(permissions: readonly Permission[], related: Related): Permission[] {
  return permissions.flatMap((one) => [one, related[one] ?? []].flat())
}
