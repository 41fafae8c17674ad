/**
 * Bucket settings: one JSON document in the attributes of an internal entry. It is read from the same root as
 * the objects and changed by a conditional write, so it needs no consensus or encryption of its own.
 */
import { CairnError, createLru, isError, toHex, toUtf8 } from '@cairn/core'
import { cidOf } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { hasBindingSettings } from './binding-settings.ts'
import { HIDDEN } from './keys.ts'
import type { ObjectAttributes } from './object.ts'

/** An absent field means that the feature is off. */
export interface BucketSettings {
  /** Once set, it can only change between these two. */
  readonly versioning?: 'enabled' | 'suspended'
  readonly objectLock?: ObjectLockSetting
  readonly quota?: BucketQuota
  /** The first rule that matches a request applies. */
  readonly cors?: readonly CorsRule[]
  /** An S3 bucket policy, as the JSON text that was given. */
  readonly policy?: string
  /**
   * As in S3, both let anyone list the bucket, and the second also upload and delete. Objects are made
   * readable by their own ACL or by `policy`.
   */
  readonly acl?: 'public-read' | 'public-read-write'
  readonly publicAccessBlock?: PublicAccessBlock
  readonly tags?: Readonly<Record<string, string>>
  readonly lifecycle?: readonly LifecycleRule[]
  /** Only returned to S3 clients, because there are no transitions. */
  readonly transitionMinimumSize?: 'varies_by_storage_class'
  /** As in MinIO, S3 clients may write `/KEY` for `KEY`. No stored key then begins with a slash. */
  readonly dropsLeadingSlashes?: true
  readonly website?: WebsiteSetting
  /** Further host names of the website. S3 clients cannot change them. */
  readonly websiteDomains?: readonly string[]
  /** S3 encrypts new objects with the owner's key, unless they bring their own. */
  readonly defaultEncryption?: 'AES256'
  /** The endpoint that `cairn import` copied the bucket from. No API shows or changes it. */
  readonly importedFrom?: string
}

export interface ObjectLockSetting {
  /** Applies to new versions that name no retention. It has either `days` or `years`. */
  readonly defaultRetention?: {
    readonly mode: 'governance' | 'compliance'
    readonly days?: number
    readonly years?: number
  }
}

/** A website shows only the objects that a policy or an ACL makes public. */
export interface WebsiteSetting {
  /** The name of the object that answers for its folder. */
  readonly indexDocument: string
  /** The key of the object that is sent with status 403 and 404. */
  readonly errorDocument?: string
}

export interface BucketQuota {
  readonly bytes?: number
  readonly objects?: number
}

/** An origin or an allowed header may contain one `*`. */
export interface CorsRule {
  readonly id?: string
  readonly origins: readonly string[]
  readonly methods: readonly string[]
  readonly allowedHeaders?: readonly string[]
  readonly exposeHeaders?: readonly string[]
  readonly maxAgeSeconds?: number
}

/** The `block` fields refuse new public settings. The other two disable existing ones. */
export interface PublicAccessBlock {
  readonly blockPublicAcls: boolean
  readonly ignorePublicAcls: boolean
  readonly blockPublicPolicy: boolean
  readonly restrictPublicBuckets: boolean
}

/** A rule selects the objects that match all of its filters: `prefix`, `tags` and the two sizes. */
export interface LifecycleRule {
  readonly id: string
  readonly enabled: boolean
  readonly prefix?: string
  /** The prefix was given outside a Filter, as in S3's older XML, and is returned that way. */
  readonly hasLegacyPrefix?: boolean
  readonly tags?: Readonly<Record<string, string>>
  /** Exclusive bounds, bytes. */
  readonly largerThan?: number
  readonly smallerThan?: number
  /** Current objects expire this many days after their put, or from this midnight (UTC, ms since 1970). */
  readonly expireDays?: number
  readonly expireAtMs?: number
  /** Removes delete markers that have no versions behind them. */
  readonly expireDeleteMarkers?: boolean
  /** Versions expire this many days after they were replaced, except for the newest `noncurrentKept`. */
  readonly noncurrentDays?: number
  readonly noncurrentKept?: number
  /** Unfinished uploads are aborted this many days after they began. */
  readonly abortUploadDays?: number
}

export const SETTINGS_KEY = `${HIDDEN}settings`
/** Size limit of the JSON document, bytes. It must fit into an entry's attributes. */
const SETTINGS_BYTES_MAX = 16_000

/**
 * A document has the lowest version that describes it, because older nodes refuse the bucket otherwise.
 * Version 2 adds `dropsLeadingSlashes`, which they must not ignore, and version 3 the binding settings.
 */
const VERSIONS = ['1', '2', '3']
const NONE: BucketSettings = Object.freeze({})
/** Parsed documents by their text, bounded by its length. */
const parsed = createLru<string, { settings: BucketSettings; length: number }>({
  max: 1024 * 1024,
  weigh: ({ length }) => length
})

/**
 * The attributes of the settings entry. Its ETag is a hash of the document, for compare-and-swap.
 * @throws CairnError TOO_LARGE
 */
export function encodeSettings(settings: BucketSettings, nowMs: number): ObjectAttributes {
  const json = JSON.stringify(settings)
  const bytes = toUtf8(json)
  if (bytes.length > SETTINGS_BYTES_MAX) {
    const message = `the bucket's settings would have ${bytes.length} bytes`
    throw new CairnError('TOO_LARGE', `${message}, and the limit is ${SETTINGS_BYTES_MAX}`, {
      hint: 'use fewer rules, or several buckets'
    })
  }
  const etag = toHex(cidOf(bytes).multihash.digest.subarray(0, 16))
  const version = hasBindingSettings(settings) ? '3' : settings.dropsLeadingSlashes ? '2' : '1'
  return { etag, modifiedMs: nowMs, metadata: { json, version } }
}

/**
 * The settings in the entry at `SETTINGS_KEY`. The result is shared between callers.
 * @throws CairnError BAD_DAG
 */
export function decodeSettings(entry: Pick<ObjectAttributes, 'metadata'> | undefined): BucketSettings {
  if (entry === undefined) return NONE
  const { json = '', version } = entry.metadata ?? {}
  if (version === undefined || !VERSIONS.includes(version)) {
    throw new CairnError('BAD_DAG', `the bucket's settings have the unknown format version ${version}`, {
      hint: 'upgrade this node'
    })
  }
  const known = parsed.get(json) ?? { settings: parse(json), length: json.length }
  parsed.set(json, known)
  return known.settings
}

function parse(json: string): BucketSettings {
  try {
    if (json.startsWith('{')) return JSON.parse(json)
  } catch (error) {
    if (!isError(error, 'SyntaxError')) throw error
  }
  return badDag('bucket settings that are not a JSON object')
}
