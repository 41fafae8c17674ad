/** Lifecycle rules of a bucket: validation, XML, and the header that announces an object's expiry. */
import { type BucketSettings, expiryOf, type LifecycleRule } from '@cairn/blocks'
import { omitUndefined } from '@cairn/core'
import type { StoredObject } from '@cairn/node'
import { encode } from './address.ts'
import { S3Error } from './errors.ts'
import { headerOf, type S3Request } from './request.ts'
import { checkTags, readTag, tagElements } from './tags.ts'
import { element, maybe, type Xml, type XmlElement } from './xml.ts'
import { type Fields, fieldsOf, malformed, rootFields } from './xml-fields.ts'

/** S3's own limits. */
const ID_LENGTH_MAX = 255
const TAGS_MAX = 10
const NONCURRENT_VERSIONS_MAX = 100
/** A thousand years, so that every expiry is a valid date. */
const DAYS_MAX = 365_000
/** The age of an upload is a count of hours with five digits. */
const ABORT_DAYS_MAX = 3_650
const MINIMUM_SIZE_HEADER = 'x-amz-transition-default-minimum-object-size'
const MINIMUM_SIZE_DEFAULT = 'all_storage_classes_128K'
const DAY_MS = 86_400_000
const YEAR_10000_MS = Date.UTC(10_000, 0)

/** @throws S3Error InvalidArgument, InvalidTag */
export function checkLifecycle(rules: readonly LifecycleRule[]): void {
  if (rules.length === 0) throw new S3Error('InvalidArgument', 'A lifecycle configuration needs a rule.')
  const ids = new Set<string>()
  for (const rule of rules) {
    const why = ids.has(rule.id) ? 'Another rule has the same ID.' : (badFilter(rule) ?? badAction(rule))
    if (why !== undefined)
      throw new S3Error(
        'InvalidArgument',
        `The rule ${JSON.stringify(rule.id.slice(0, 100))} is invalid. ${why}`
      )
    checkTags(Object.entries(rule.tags ?? {}), TAGS_MAX)
    ids.add(rule.id)
  }
}

function badFilter(rule: LifecycleRule): string | undefined {
  const { id, prefix = '', tags = {}, largerThan, smallerThan } = rule
  const hasTags = Object.keys(tags).length > 0
  const isBeyondPrefix = hasTags || (largerThan ?? smallerThan) !== undefined
  if (id === '' || id.length > ID_LENGTH_MAX) return `An ID has 1 to ${ID_LENGTH_MAX} characters.`
  if (prefix.includes('\0') || !prefix.isWellFormed()) return 'Its prefix cannot begin any key.'
  if ((largerThan ?? 0) < 0 || (largerThan ?? 0) >= (smallerThan ?? Number.POSITIVE_INFINITY))
    return 'Its sizes select no object.'
  if (isBeyondPrefix && rule.hasLegacyPrefix) return 'A Prefix outside the Filter must be the only filter.'
  if (isBeyondPrefix && (rule.abortUploadDays !== undefined || rule.expireDeleteMarkers))
    return 'Unfinished uploads and delete markers can be selected only by prefix.'
  return undefined
}

function badAction(rule: LifecycleRule): string | undefined {
  const { expireDays, expireAtMs, expireDeleteMarkers, noncurrentDays, noncurrentKept, abortUploadDays } =
    rule
  const counts = [
    ['Days', expireDays, DAYS_MAX],
    ['NoncurrentDays', noncurrentDays, DAYS_MAX],
    ['NewerNoncurrentVersions', noncurrentKept, NONCURRENT_VERSIONS_MAX],
    ['DaysAfterInitiation', abortUploadDays, ABORT_DAYS_MAX]
  ] as const
  for (const [name, count = 1, max] of counts)
    if (count < 1 || count > max) return `${name} must be from 1 to ${max}.`
  if (expireAtMs === undefined)
    return (expireDeleteMarkers ?? counts.find(([, count]) => count !== undefined)) === undefined
      ? 'It has no action.'
      : undefined
  if (expireDays !== undefined) return 'It can have Days or a Date, but not both.'
  const isMidnight = expireAtMs % DAY_MS === 0 && expireAtMs >= 0 && expireAtMs < YEAR_10000_MS
  return isMidnight ? undefined : 'Its Date must be a midnight in UTC, such as 2030-01-01T00:00:00Z.'
}

/** @throws S3Error MalformedXML, InvalidStorageClass */
export function readLifecycle(root: XmlElement): LifecycleRule[] {
  const rules = rootFields(root, 'LifecycleConfiguration', ['Rule']).all('Rule').map(readRule)
  const ids = new Set(rules.map(({ id }) => id))
  let number = 0
  const freeId = (): string => (ids.has(`rule-${++number}`) ? freeId() : `rule-${number}`)
  return rules.map((rule) => (rule.id === '' ? { ...rule, id: freeId() } : rule))
}

function readRule(rule: XmlElement): LifecycleRule {
  if (rule.children.some(({ name }) => name.endsWith('Transition')))
    throw new S3Error('InvalidStorageClass', 'The only storage class is STANDARD: remove the transitions.')
  const actions = ['Expiration', 'NoncurrentVersionExpiration', 'AbortIncompleteMultipartUpload'] as const
  const fields = fieldsOf(rule, ['ID', 'Status', 'Prefix', 'Filter', ...actions])
  const within = <const Name extends string>(action: (typeof actions)[number], names: Name[]) =>
    fieldsOf(fields.one(action) ?? { name: action, text: '', children: [] }, names)
  const expiration = within('Expiration', ['Days', 'Date', 'ExpiredObjectDeleteMarker'])
  const noncurrent = within('NoncurrentVersionExpiration', ['NoncurrentDays', 'NewerNoncurrentVersions'])
  const status = fields.text('Status')?.trim()
  if (status !== 'Enabled' && status !== 'Disabled') malformed("A rule's Status must be Enabled or Disabled.")
  const [prefix, filter] = [fields.text('Prefix'), fields.one('Filter')]
  if (prefix !== undefined && filter !== undefined)
    malformed('A rule has a Prefix or a Filter, but not both.')
  if (prefix === undefined && filter === undefined)
    malformed('A rule needs a Filter. To select the whole bucket, give an empty one.')
  return {
    id: fields.text('ID') ?? '',
    enabled: status === 'Enabled',
    ...(prefix !== undefined && { prefix, hasLegacyPrefix: true }),
    ...(filter && readFilter(filter)),
    ...omitUndefined({
      expireDays: expiration.integer('Days'),
      expireAtMs: dateOf(expiration.text('Date')?.trim()),
      expireDeleteMarkers: expiration.boolean('ExpiredObjectDeleteMarker'),
      noncurrentDays: noncurrent.integer('NoncurrentDays'),
      noncurrentKept: noncurrent.integer('NewerNoncurrentVersions'),
      abortUploadDays: within('AbortIncompleteMultipartUpload', ['DaysAfterInitiation']).integer(
        'DaysAfterInitiation'
      )
    })
  }
}

const FILTERS = ['Prefix', 'Tag', 'ObjectSizeGreaterThan', 'ObjectSizeLessThan'] as const

function readFilter(filter: XmlElement): Partial<LifecycleRule> {
  const outer = fieldsOf(filter, [...FILTERS, 'And'])
  if (filter.children.length > 1) malformed('A Filter with several conditions needs an And around them.')
  const and = outer.one('And')
  if (and?.children.length === 0) malformed('An And needs conditions. To select the whole bucket, omit it.')
  const fields: Fields<(typeof FILTERS)[number]> = and === undefined ? outer : fieldsOf(and, FILTERS)
  const tags = fields.all('Tag').map(readTag)
  return omitUndefined({
    prefix: fields.text('Prefix'),
    tags: tags.length === 0 ? undefined : checkTags(tags, TAGS_MAX),
    largerThan: fields.integer('ObjectSizeGreaterThan'),
    smallerThan: fields.integer('ObjectSizeLessThan')
  })
}

function dateOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const ms = /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d))?$/.test(text) ? Date.parse(text) : Number.NaN
  return Number.isNaN(ms) ? malformed('A Date must have the form 2030-01-01T00:00:00Z.') : ms
}

/** The value has no effect without transitions, but Terraform's AWS provider polls until GET returns it. */
export function readMinimumSize(request: S3Request): 'varies_by_storage_class' | null {
  const value = headerOf(request, MINIMUM_SIZE_HEADER) ?? MINIMUM_SIZE_DEFAULT
  if (value === MINIMUM_SIZE_DEFAULT) return null
  if (value === 'varies_by_storage_class') return value
  throw new S3Error(
    'InvalidArgument',
    `${MINIMUM_SIZE_HEADER} must be ${MINIMUM_SIZE_DEFAULT} or varies_by_storage_class.`
  )
}

export function minimumSizeHeaders({ transitionMinimumSize }: BucketSettings): Record<string, string> {
  return { [MINIMUM_SIZE_HEADER]: transitionMinimumSize ?? MINIMUM_SIZE_DEFAULT }
}

/** The contents of a LifecycleConfiguration document. */
export function writeLifecycle(rules: readonly LifecycleRule[]): Xml[] {
  const group = (name: string, ...children: (Xml | undefined)[]) =>
    children.some(Boolean) ? element(name, ...children) : undefined
  return rules.map((rule) =>
    element(
      'Rule',
      element('ID', rule.id),
      writeFilter(rule),
      element('Status', rule.enabled ? 'Enabled' : 'Disabled'),
      group(
        'Expiration',
        maybe('Days', rule.expireDays),
        maybe('Date', rule.expireAtMs === undefined ? undefined : new Date(rule.expireAtMs).toISOString()),
        maybe('ExpiredObjectDeleteMarker', rule.expireDeleteMarkers)
      ),
      group(
        'NoncurrentVersionExpiration',
        maybe('NoncurrentDays', rule.noncurrentDays),
        maybe('NewerNoncurrentVersions', rule.noncurrentKept)
      ),
      group('AbortIncompleteMultipartUpload', maybe('DaysAfterInitiation', rule.abortUploadDays))
    )
  )
}

function writeFilter({ prefix, hasLegacyPrefix, tags = {}, largerThan, smallerThan }: LifecycleRule): Xml {
  if (hasLegacyPrefix) return element('Prefix', prefix)
  const parts = [
    maybe('Prefix', prefix),
    ...tagElements(tags),
    maybe('ObjectSizeGreaterThan', largerThan),
    maybe('ObjectSizeLessThan', smallerThan)
  ].filter(Boolean)
  return element('Filter', parts.length > 1 ? element('And', ...parts) : parts[0])
}

/**
 * Returns the function that sets `x-amz-expiration` for the current object. A write calls this before it
 * reads its body, while the snapshot is fresh.
 */
export async function expirationReporter(
  request: S3Request
): Promise<(object: Omit<StoredObject, 'key'>) => void> {
  const { key, res } = request
  const snapshot = await request.snapshot()
  const { lifecycle } = await snapshot.settings()
  return (object) => {
    const expiry = lifecycle && expiryOf(lifecycle, { ...object, key }, snapshot.sinceMs)
    if (expiry === undefined || res.headersSent) return
    const date = new Date(expiry.atMs).toUTCString()
    res.setHeader('x-amz-expiration', `expiry-date="${date}", rule-id="${encode(expiry.ruleId)}"`)
  }
}
