/** Lifecycle rules in S3: their XML, the expiry header, and the abort of unfinished uploads. */
import type { LifecycleRule as SdkRule } from '@aws-sdk/client-s3'
import type { LifecycleRule } from '@cairn/blocks'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkLifecycle, readLifecycle, writeLifecycle } from '../../src/s3/lifecycle-rules.ts'
import { createUploadExpiry, PASSES_MAX } from '../../src/s3/multipart-state.ts'
import { documentOf, readXml } from '../../src/s3/xml.ts'
import { codeOf } from '../support/s3.ts'
import { Bucket, refusalOf, SEEDED, type TestBucket, withOwner } from '../support/s3-settings.ts'

const Status = 'Enabled'
const DAY_MS = 86_400_000
const setRules = ({ owner }: TestBucket, ...Rules: SdkRule[]) =>
  owner.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } })

test(
  'rules are returned as they were given, and responses name the earliest expiry',
  withOwner(async (s3) => {
    const { owner, buckets } = s3
    const And = { Prefix: 'logs/', Tags: [{ Key: 'tmp', Value: '1' }], ObjectSizeGreaterThan: 1 }
    const rules: SdkRule[] = [
      { ID: 'old', Status, Prefix: 'logs/', Expiration: { Days: 30 } },
      { ID: 'ü "', Status, Filter: { And }, Expiration: { Date: new Date('2001-01-01') } },
      { ID: 'off', Status: 'Disabled', Filter: {}, Expiration: { Days: 1 } }
    ]
    await setRules(s3, ...rules)
    assert.equal((await owner.getBucketLifecycleConfiguration({ Bucket })).Rules, rules)
    const { Expiration = '' } = await owner.putObject({ Bucket, Key: 'logs/a', Body: 'ab' })
    const atMs = Date.parse(/^expiry-date="(.*)", rule-id="old"$/.exec(Expiration)?.[1] ?? '')
    const days = (atMs - ((await buckets.get(Bucket, 'logs/a'))?.modifiedMs ?? 0)) / DAY_MS
    assert.ok(atMs % DAY_MS === 0 && days >= 30 && days < 31, Expiration)
    assert.is((await owner.headObject({ Bucket, Key: 'logs/a' })).Expiration, Expiration)
    const tagged = await owner.putObject({ Bucket, Key: 'logs/b', Body: 'ab', Tagging: 'tmp=1' })
    assert.is(tagged.Expiration, 'expiry-date="Mon, 01 Jan 2001 00:00:00 GMT", rule-id="%C3%BC%20%22"')
    assert.is(
      (await owner.copyObject({ Bucket, Key: 'a', CopySource: 'photos/logs/a' })).Expiration,
      undefined
    )
    await owner.deleteBucketLifecycle({ Bucket })
    assert.is((await owner.headObject({ Bucket, Key: 'logs/a' })).Expiration, undefined)
  })
)

test(
  'a rule that is ambiguous or cannot be carried out is refused',
  withOwner(async (s3) => {
    const Tag = { Key: 'a', Value: 'b' }
    const cases: [string, Partial<SdkRule>][] = [
      ['InvalidStorageClass', { Transitions: [{ Days: 1, StorageClass: 'GLACIER' }] }],
      ['InvalidStorageClass', { NoncurrentVersionTransitions: [{ NoncurrentDays: 1 }] }],
      ['InvalidArgument', { Expiration: { Days: 0 } }],
      ['InvalidArgument', { Expiration: {} }],
      ['InvalidArgument', { Expiration: { Date: new Date('2030-01-01T12:00Z') } }],
      ['InvalidArgument', { Filter: { Tag }, AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 } }],
      ['MalformedXML', { Filter: { Prefix: 'a', Tag } }],
      ['MalformedXML', { Prefix: 'a' }],
      ['MalformedXML', { Filter: undefined }],
      ['MalformedXML', { Filter: { And: {} } }]
    ]
    for (const [code, rule] of cases)
      assert.is(await codeOf(setRules(s3, { Status, Filter: {}, Expiration: { Days: 1 }, ...rule })), code)
    // If a misspelled filter were ignored, the rule would empty the bucket.
    for (const filter of ['<Filter><prefix>a</prefix></Filter>', '<Filter>a</Filter>', '<Filters/>']) {
      const rule = `<Rule>${filter}<Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>`
      const xml = Buffer.from(`<LifecycleConfiguration>${rule}</LifecycleConfiguration>`)
      assert.is(
        refusalOf(() => readLifecycle(readXml(xml))),
        'MalformedXML'
      )
    }
  })
)

test(
  'a rule shortens or extends the seven days of an unfinished upload',
  withOwner(async (s3) => {
    const abort = (Prefix: string, DaysAfterInitiation: number): SdkRule => {
      return { Status, Filter: { Prefix }, AbortIncompleteMultipartUpload: { DaysAfterInitiation } }
    }
    await setRules(s3, abort('short', 1), abort('long', 8))
    for (const Key of ['short', 'long', 'other']) await s3.owner.createMultipartUpload({ Bucket, Key })
    const abortedAt: number[] = []
    let hours = 0
    const pass = createUploadExpiry(s3.buckets, () => abortedAt.push(hours))
    for (; hours < 200; hours++) await pass()
    assert.equal(abortedAt, [24, PASSES_MAX, 8 * 24])
  })
)

const count = fc.integer({ min: -1, max: 200 })
const rule: fc.Arbitrary<LifecycleRule> = fc.record(
  {
    id: fc.string({ minLength: 1 }),
    enabled: fc.boolean(),
    prefix: fc.string(),
    tags: fc.dictionary(fc.stringMatching(/^[a-z <]{1,3}$/), fc.string(), {
      minKeys: 1,
      maxKeys: 3,
      noNullPrototype: true
    }),
    largerThan: count,
    smallerThan: count,
    expireDays: count,
    expireAtMs: fc.nat(40_000).map((days) => days * DAY_MS),
    expireDeleteMarkers: fc.boolean(),
    noncurrentDays: count,
    noncurrentKept: count,
    abortUploadDays: count
  },
  { requiredKeys: ['id', 'enabled'], noNullPrototype: true }
)

test('any rules survive XML, and a damaged document is read or refused, never a crash', () => {
  const property = fc.property(
    fc.array(rule, { maxLength: 3 }),
    fc.nat(),
    fc.nat(40),
    (rules, at, length) => {
      const xml = documentOf('LifecycleConfiguration', ...writeLifecycle(rules))
      assert.equal(readLifecycle(readXml(Buffer.from(xml))), rules)
      const damaged = xml.slice(0, at % xml.length) + xml.slice((at % xml.length) + length)
      const code = refusalOf(() => checkLifecycle(readLifecycle(readXml(Buffer.from(damaged)))))
      assert.match(code, /^(none|MalformedXML|InvalidArgument|InvalidTag)$/)
    }
  )
  fc.assert(property, SEEDED)
})

test(
  "the minimum size for transitions is returned as it was put, which Terraform's provider waits for",
  withOwner(async ({ owner }) => {
    const LifecycleConfiguration: { Rules: SdkRule[] } = {
      Rules: [{ Status, Filter: {}, Expiration: { Days: 1 } }]
    }
    for (const size of ['varies_by_storage_class', undefined, 'all_storage_classes_128K'] as const) {
      const request = { Bucket, LifecycleConfiguration, TransitionDefaultMinimumObjectSize: size }
      const responses = [
        await owner.putBucketLifecycleConfiguration(request),
        await owner.getBucketLifecycleConfiguration({ Bucket })
      ]
      for (const response of responses)
        assert.is(response.TransitionDefaultMinimumObjectSize, size ?? 'all_storage_classes_128K')
    }
  })
)

test.run()
