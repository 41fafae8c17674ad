/** Uploads by POST form: signatures, policy conditions, and the two parsers. */
// limit: 180 s
import { createHmac, randomBytes } from 'node:crypto'
import { connect } from 'node:net'
import * as fc from 'fast-check'
import { Client } from 'minio'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { S3Error } from '../../src/s3/errors.ts'
import { withForm } from '../../src/s3/post-form.ts'
import { parsePostPolicy } from '../../src/s3/post-policy.ts'
import { KEY, SECRET } from '../support/s3.ts'
import { Bucket, refusalOf, SEEDED, withOwner } from '../support/s3-settings.ts'

const base64 = (json: unknown): string => Buffer.from(JSON.stringify(json)).toString('base64')

/** The fields of a Version 2 signature. */
function signed(conditions: unknown[], { id = KEY, expiration = '2999-01-01T00:00:00Z' } = {}) {
  const policy = base64({ expiration, conditions: [{ bucket: Bucket }, ...conditions] })
  return { AWSAccessKeyId: id, policy, signature: createHmac('sha1', SECRET).update(policy).digest('base64') }
}

function formOf(fields: Record<string, string>, content: Uint8Array<ArrayBuffer> | string = 'abc') {
  const body = new FormData()
  for (const [name, value] of Object.entries(fields)) body.append(name, value)
  body.append('file', new Blob([content], { type: 'text/html' }), 'Größe $&.txt')
  return { method: 'POST', body }
}

const codeIn = ({ text }: { text: string }): string => /<Code>(\w+)/.exec(text)?.[1] ?? 'none'

test(
  "a form that MinIO's client signs with Version 4 stores the file, its type and its metadata",
  withOwner(async ({ owner, anonymous, serving }) => {
    const port = Number(new URL(serving.url).port)
    const at = { endPoint: '127.0.0.1', port, useSSL: false, region: 'cairn' }
    const minio = new Client({ ...at, accessKey: KEY, secretKey: SECRET })
    const policy = minio.newPostPolicy()
    policy.setBucket(Bucket)
    policy.setKeyStartsWith('in/')
    policy.setContentType('image/png')
    policy.setUserMetaData({ by: 'ann' })
    const { formData } = await minio.presignedPostPolicy(policy)
    const content = randomBytes(3_000_000)
    const form = formOf({ ...formData, key: `in/\${filename}` }, content)
    // The policy does not cover headers or the query, so they have no effect.
    const headers = { 'x-amz-acl': 'public-read', 'cache-control': 'max-age=9' }
    assert.is((await anonymous('?x-amz-meta-more=1', { ...form, headers })).status, 204)
    const got = await owner.getObject({ Bucket, Key: 'in/Größe $&.txt' })
    assert.ok(content.equals((await got.Body?.transformToByteArray()) as Uint8Array))
    assert.equal([got.ContentType, got.Metadata, got.CacheControl], ['image/png', { by: 'ann' }, undefined])
    assert.is((await anonymous(encodeURI('/in/Größe $&.txt'))).status, 403)
    const forged = { ...formData, policy: signed([]).policy }
    assert.is(codeIn(await anonymous('', formOf(forged))), 'SignatureDoesNotMatch')
  })
)

test(
  'a form that breaks its policy or the limits of its key stores nothing',
  withOwner(async ({ anonymous, buckets, files }) => {
    const anyKey = ['starts-with', '$key', '']
    const any = (name: string) => signed([anyKey, ['starts-with', `$${name}`, '']])
    const images = signed([anyKey, ['starts-with', '$Content-Type', 'image/']])
    const cases: [code: string, fields: Record<string, string>][] = [
      ['AccessDenied', {}],
      ['AccessDenied', signed([])],
      ['AccessDenied', signed([['starts-with', '$key', 'in/']])],
      ['AccessDenied', { ...signed([anyKey, { bucket: 'other' }]), bucket: 'other' }],
      ['AccessDenied', { ...signed([anyKey]), acl: 'public-read' }],
      ['AccessDenied', images],
      ['AccessDenied', { ...images, 'Content-Type': 'image/png,text/html' }],
      ['AccessDenied', { ...images, 'Content-Type': 'image/png;a=b,c, text/html' }],
      ['AccessDenied', signed([anyKey], { expiration: '2020-01-01T00:00:00Z' })],
      ['AccessDenied', signed([anyKey], { id: 'READER' })],
      ['AccessDenied', signed([anyKey], { id: 'LOGS' })],
      ['InvalidAccessKeyId', signed([anyKey], { id: 'UNKNOWN' })],
      ['SignatureDoesNotMatch', { ...signed([anyKey]), signature: 'AAAA' }],
      ['InvalidPolicyDocument', signed([anyKey, ['ends-with', '$key', 'a']])],
      ['InvalidArgument', { ...signed([anyKey]), key: '\0settings' }],
      ['MalformedPOSTRequest', { ...signed([anyKey]), KEY: 'b' }],
      ['MaxPostPreDataLengthExceededError', { ...signed([anyKey]), 'x-ignore-a': 'a'.repeat(30_000) }],
      ['EntityTooLarge', signed([anyKey, ['content-length-range', 0, 2]])],
      ['EntityTooSmall', signed([anyKey, ['content-length-range', '4', '9']])],
      ['BadDigest', { ...signed([anyKey]), 'x-amz-checksum-crc32': 'AAAAAA==' }],
      [
        'NotImplemented',
        { ...any('x-amz-server-side-encryption'), 'x-amz-server-side-encryption': 'aws:kms' }
      ],
      ['NotImplemented', { ...any('x-amz-copy-source'), 'x-amz-copy-source': 'photos/b' }]
    ]
    for (const [i, [code, fields]] of cases.entries())
      assert.is(codeIn(await anonymous('', formOf({ key: 'a', ...fields }))), code, `case ${i}`)
    assert.equal((await buckets.page(Bucket, { limit: 1 })).entries, [])
    assert.is(files.held(), 0)
    const video = { key: 'v', ...signed([anyKey, ['starts-with', '$Content-Type', 'video/']]) }
    const recording = formOf({ ...video, 'Content-Type': 'video/webm;codecs=vp8,opus' })
    assert.is(codeIn(await anonymous('', recording)), 'none')
    const once = { key: 'a', ...signed([anyKey], { id: 'ADDER' }) }
    assert.is(codeIn(await anonymous('', formOf(once, ''))), 'none')
    assert.is(codeIn(await anonymous('', formOf(once, 'other'))), 'AccessDenied')
  })
)

test(
  'the form chooses between a status, a document and a redirect',
  withOwner(async ({ anonymous }) => {
    const post = (more: Record<string, string>) => {
      const fields = { key: 'a b', ...more }
      return anonymous('', formOf({ ...fields, ...signed([fields]) }))
    }
    const created = await post({ success_action_status: '201', acl: 'public-read' })
    assert.is(created.status, 201)
    assert.match(created.text, '<Key>a b</Key>')
    assert.is(await (await fetch(created.headers.get('location') ?? '')).text(), 'abc')
    const { status, headers } = await post({
      success_action_redirect: 'https://app.example.org/done?id=1#top'
    })
    const query = `id=1&bucket=photos&key=a%20b&etag=${encodeURIComponent(headers.get('etag') ?? '')}`
    assert.equal([status, headers.get('location')], [303, `https://app.example.org/done?${query}#top`])
    assert.is((await post({ success_action_redirect: 'javascript:1' })).status, 204)
  })
)

test(
  'a client that reads nothing until it has sent everything gets the refusal, and keeps its connection',
  withOwner(async ({ serving }) => {
    const fields = { key: 'a', ...signed([{ key: 'a' }, ['content-length-range', 0, 100_000]]) }
    const form = new Response(formOf(fields, new Uint8Array(30_000_000)).body)
    const body = Buffer.from(await form.arrayBuffer())
    const head = `content-type: ${form.headers.get('content-type')}\r\ncontent-length: ${body.length}`
    const socket = connect(Number(new URL(serving.url).port), '127.0.0.1')
    socket.write(`POST /photos HTTP/1.1\r\nhost: a\r\n${head}\r\n\r\n`)
    await new Promise((resolve) => socket.write(body, resolve))
    socket.write('GET /photos HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n')
    assert.match((await socket.toArray()).join(''), /EntityTooLarge.*AccessDenied/s)
  })
)

/** The form's key and file, or the code of its refusal. */
async function read(body: Buffer, pieceBytes: number): Promise<string> {
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < body.length; at += pieceBytes) yield body.subarray(at, at + pieceBytes)
  }
  try {
    return await withForm('multipart/form-data; boundary=XY', pieces(), async ({ fields, file }) => {
      const parts: Uint8Array[] = []
      for await (const part of file) parts.push(part)
      return `${fields.get('key')} ${Buffer.concat(parts)}`
    })
  } catch (error) {
    if (error instanceof S3Error) return error.code
    throw error
  }
}

const part = (name: string, value: string): string =>
  `--XY\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`

test('a form is read whole however it is split, and a truncated one never yields a file', async () => {
  const content = fc.string({ unit: fc.constantFrom('a', '\r\n', '-', '--X', 'ü') })
  const property = fc.asyncProperty(
    content,
    fc.integer({ min: 1, max: 200 }),
    fc.nat(),
    async (file, size, at) => {
      const body = Buffer.from(`${part('Key', 'k')}${part('file', file)}${part('key', 'late')}--XY--`)
      assert.is(await read(body, size), `k ${file}`)
      assert.is(await read(body.subarray(0, at % (body.length - 2)), size), 'MalformedPOSTRequest')
      const damaged = Buffer.from(body).fill('-', at % body.length, (at % body.length) + 1)
      assert.type(await read(damaged, size), 'string')
    }
  )
  await fc.assert(property, SEEDED)
  const twice = Buffer.from(`${part('file', 'a')}${part('file', 'b')}--XY--`)
  assert.is(await read(twice, 1_000), 'MalformedPOSTRequest')
  assert.is(await read(Buffer.alloc(2_000_000), 65_536), 'MaxPostPreDataLengthExceededError')
})

test('any JSON as a policy or as a condition is understood or refused, never a crash', () => {
  const word = fc.constantFrom('eq', 'starts-with', 'content-length-range', '$key', 1, -1, 1.5)
  const property = fc.property(fc.oneof(fc.jsonValue(), fc.array(word, { maxLength: 4 })), (json) => {
    assert.is(
      refusalOf(() => parsePostPolicy(base64(json))),
      'InvalidPolicyDocument'
    )
    const code = refusalOf(() => {
      const { conditions, bytesMin, bytesMax } = parsePostPolicy(signed([json]).policy)
      assert.ok(conditions.length > 1 || (bytesMin === 1 && bytesMax === 1), 'no condition is dropped')
    })
    assert.match(code, /^(none|InvalidPolicyDocument)$/)
  })
  fc.assert(property, SEEDED)
})

test.run()
