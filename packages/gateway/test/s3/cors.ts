/** CORS rules and bucket tags, and the number of quorum reads that settings cost. */
// limit: 180 s
import type { CorsRule } from '@cairn/blocks'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkCors, readCors, writeCors } from '../../src/s3/cors-rules.ts'
import { documentOf, readXml } from '../../src/s3/xml.ts'
import { codeOf } from '../support/s3.ts'
import { Bucket, policyOf, refusalOf, SEEDED, withOwner } from '../support/s3-settings.ts'

const APP = 'https://app.example.org'
const CORSRules = [
  {
    ID: 'uploads',
    AllowedOrigins: ['https://*.example.org'],
    AllowedMethods: ['PUT', 'GET'],
    AllowedHeaders: ['Content-Type', 'x-amz-*'],
    ExposeHeaders: ['ETag'],
    MaxAgeSeconds: 60
  },
  { AllowedOrigins: ['*'], AllowedMethods: ['HEAD'] }
]

test(
  'the first matching rule answers a preflight, and errors carry its headers too',
  withOwner(async ({ owner, anonymous }) => {
    const preflight = async (origin: string, method: string, names = '', path = '/a') => {
      const headers = {
        origin,
        'access-control-request-method': method,
        'access-control-request-headers': names
      }
      const answer = await anonymous(path, { method: 'OPTIONS', headers })
      return `${answer.status} ${answer.headers.get('access-control-allow-origin')}`
    }
    assert.is(await preflight(APP, 'PUT'), '403 null')
    await owner.putBucketCors({ Bucket, CORSConfiguration: { CORSRules } })
    assert.equal((await owner.getBucketCors({ Bucket })).CORSRules, CORSRules)
    assert.is(await preflight(APP, 'PUT', 'content-type, X-Amz-Acl'), `200 ${APP}`)
    assert.is(await preflight('https://other.test', 'HEAD'), '200 *')
    assert.is(await preflight(APP, 'PUT', 'content-type, if-match'), '403 null')
    assert.is(await preflight(APP, 'DELETE'), '403 null')
    assert.is(await preflight(`${APP}.other.test`, 'PUT'), '403 null')
    assert.is(await preflight(APP, 'PUT', '', '-missing/a'), '403 null')
    const { status, headers } = await anonymous('/a', { headers: { origin: APP } })
    const names = ['access-control-allow-origin', 'access-control-expose-headers', 'vary']
    assert.equal([status, ...names.map((name) => headers.get(name))], [403, APP, 'ETag', 'origin'])
    await owner.deleteBucketCors({ Bucket })
    assert.is(await codeOf(owner.getBucketCors({ Bucket })), 'NoSuchCORSConfiguration')
    assert.is(await preflight(APP, 'PUT'), '403 null')
  })
)

test(
  'invalid and oversized settings are refused, and leave the stored ones as they are',
  withOwner(async ({ owner }) => {
    const TagSet = [{ Key: '__proto__', Value: ' <a> ' }]
    await owner.putBucketTagging({ Bucket, Tagging: { TagSet } })
    const cors = (rule: object) =>
      owner.putBucketCors({
        Bucket,
        CORSConfiguration: { CORSRules: [{ ...CORSRules[1], ...rule } as never] }
      })
    const origins = (count: number) => ({ AllowedOrigins: Array(count).fill(APP) })
    assert.is(await codeOf(cors({ AllowedOrigins: [`${APP}/`] })), 'InvalidRequest')
    assert.is(await codeOf(cors({ AllowedOrigins: ['*.*'] })), 'InvalidRequest')
    assert.is(await codeOf(cors({ AllowedMethods: ['PATCH'] })), 'InvalidRequest')
    assert.is(await codeOf(cors({ ExposeHeaders: ['a\nb'] })), 'InvalidRequest')
    assert.is(await codeOf(cors(origins(700))), 'MetadataTooLarge')
    assert.is(await codeOf(cors(origins(2_000))), 'EntityTooLarge')
    const twice = { TagSet: [...TagSet, ...TagSet] }
    assert.is(await codeOf(owner.putBucketTagging({ Bucket, Tagging: twice })), 'InvalidTag')
    assert.is(await codeOf(owner.getBucketCors({ Bucket })), 'NoSuchCORSConfiguration')
    assert.equal((await owner.getBucketTagging({ Bucket })).TagSet, TagSet)
    await owner.deleteBucketTagging({ Bucket })
    assert.is(await codeOf(owner.getBucketTagging({ Bucket })), 'NoSuchTagSet')
  })
)

test(
  'a read or write of an object makes one quorum read, with or without settings',
  withOwner(async ({ owner, anonymous, buckets }) => {
    let reads = 0
    for (const name of ['snapshot', 'encrypted', 'get', 'page'] as const) {
      const read = buckets[name] as (...all: unknown[]) => unknown
      Object.assign(buckets, { [name]: (...all: unknown[]) => ++reads && read(...all) })
    }
    const readsOf = async (request: () => Promise<unknown>): Promise<number> => {
      reads = 0
      await request()
      return reads
    }
    const put = () => owner.putObject({ Bucket, Key: 'a', Body: 'a', ACL: 'private' })
    assert.is(await readsOf(put), 1)
    assert.is(await readsOf(() => owner.headObject({ Bucket, Key: 'a' })), 1)
    await owner.putBucketCors({ Bucket, CORSConfiguration: { CORSRules } })
    const Policy = policyOf({ Action: 's3:GetObject', Resource: 'arn:aws:s3:::photos/*' })
    await owner.putBucketPolicy({ Bucket, Policy })
    assert.is(await readsOf(put), 1)
    const get = async () => assert.is((await anonymous('/a', { headers: { origin: APP } })).text, 'a')
    assert.is(await readsOf(get), 1)
  })
)

const words = fc.array(fc.stringMatching(/^[a-z<&*]{1,8}$/), { minLength: 1, maxLength: 3 })
const rule: fc.Arbitrary<CorsRule> = fc.record(
  {
    origins: words,
    methods: fc.subarray(['GET', 'PUT', 'PATCH']),
    id: fc.string(),
    allowedHeaders: words,
    exposeHeaders: words,
    maxAgeSeconds: fc.integer()
  },
  { requiredKeys: ['origins', 'methods'], noNullPrototype: true }
)

test('any rules survive XML, and a damaged document is read or refused, never a crash', () => {
  const property = fc.property(fc.array(rule), fc.nat(), fc.nat(40), (rules, at, length) => {
    const xml = documentOf('CORSConfiguration', ...writeCors(rules))
    assert.equal(readCors(readXml(Buffer.from(xml))), rules)
    const damaged = xml.slice(0, at % xml.length) + xml.slice((at % xml.length) + length)
    const code = refusalOf(() => checkCors(readCors(readXml(Buffer.from(damaged)))))
    assert.match(code, /^(none|MalformedXML|InvalidRequest)$/)
  })
  fc.assert(property, SEEDED)
})

test.run()
