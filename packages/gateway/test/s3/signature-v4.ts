import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAddress } from '../../src/s3/address.ts'
import { S3Error } from '../../src/s3/errors.ts'
import { checkSignedRoute, verifyV2 } from '../../src/s3/signature-v2.ts'
import { credentialOf, type Keys, type Signed, verifyV4 } from '../../src/s3/signature-v4.ts'

// The examples of AWS's documentation of Signature Version 4 for S3.
const KEY = 'AKIAIOSFODNN7EXAMPLE'
const SECRET = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'
const NOW = Date.UTC(2013, 4, 24)
const EMPTY = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'
const SCOPE = '20130524/us-east-1/s3/aws4_request'

const keys: Keys = {
  find: async (id) => (id === KEY ? { secret: SECRET, readOnly: false } : undefined)
}

interface Example {
  method?: string
  url: string
  headers?: Record<string, string>
  signature: string
  sha256?: string
}

function authorizationOf(signed: string, signature: string): string {
  return `AWS4-HMAC-SHA256 Credential=${KEY}/${SCOPE},SignedHeaders=${signed},Signature=${signature}`
}

function ask({ method = 'GET', url, headers = {}, signature, sha256 = EMPTY }: Example, nowMs = NOW) {
  const all: Record<string, string> = {
    host: 'examplebucket.s3.amazonaws.com',
    'x-amz-content-sha256': sha256,
    'x-amz-date': '20130524T000000Z',
    ...headers
  }
  const signed = Object.keys(all).sort().join(';')
  all.authorization = authorizationOf(signed, signature)
  return verifyV4({ ...parseAddress(url), method, headers: all }, keys, nowMs)
}

async function codeOf(answer: Promise<Signed>): Promise<string> {
  try {
    await answer
    return 'none'
  } catch (error) {
    return error instanceof S3Error ? error.code : String(error)
  }
}

const GET: Example = {
  url: '/test.txt',
  headers: { range: 'bytes=0-9' },
  signature: 'f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41'
}

const signature = suite('authenticate')

signature('a Signature Version 2 URL allows only the signed request, until it expires', async () => {
  // AWS's example, in path style
  const url = (path: string, query = '') =>
    `${path}?AWSAccessKeyId=${KEY}&Expires=1175139620${query}&Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D`
  const open = (at: string, { method = 'GET', headers = {}, leftS = 60 } = {}) =>
    verifyV2({ ...parseAddress(at), method, headers }, keys, (1_175_139_620 - leftS) * 1_000)
  const right = url('/johnsmith/photos/puppy.jpg')
  assert.is((await open(right)).access.secret, SECRET)
  const wrong: [Promise<Signed>, string][] = [
    [open(url('/johnsmith/photos/kitten.jpg')), 'SignatureDoesNotMatch'],
    [open(right, { method: 'PUT' }), 'SignatureDoesNotMatch'],
    [open(right, { headers: { 'x-amz-copy-source': '/a/b' } }), 'SignatureDoesNotMatch'],
    [open(url('/johnsmith/photos/puppy.jpg', '&uploadId=1')), 'SignatureDoesNotMatch'],
    [open(right, { leftS: -1 }), 'AccessDenied'],
    [open(right, { leftS: 8 * 24 * 3_600 }), 'AccessDenied'],
    [open(right.replace('Expires=1175139620', 'Expires=never')), 'AccessDenied'],
    [open(right.replace(KEY, 'CKNOBODY')), 'InvalidAccessKeyId']
  ]
  for (const [answer, code] of wrong) assert.is(await codeOf(answer), code)
})

signature('a Signature Version 2 header allows only the signed request, near its date', async () => {
  // AWS's examples
  const signedMs = Date.parse('Tue, 27 Mar 2007 19:36:42 +0000')
  const open = (url: string, more = {}, lateMs = 0) => {
    const authorization = `AWS ${KEY}:bWq2s1WEIj+Ydj0vQ697zp+IXMU=`
    const headers = { authorization, date: 'Tue, 27 Mar 2007 19:36:42 +0000', ...more }
    return verifyV2({ ...parseAddress(url), url, method: 'GET', headers }, keys, signedMs + lateMs)
  }
  const right = '/johnsmith/photos/puppy.jpg'
  assert.is((await open(right)).accessKeyId, KEY)
  assert.is(await codeOf(open(`${right}?acl`)), 'SignatureDoesNotMatch')
  assert.is(await codeOf(open(right, { 'x-amz-acl': 'public-read' })), 'SignatureDoesNotMatch')
  assert.is(await codeOf(open(right, {}, 16 * 60_000)), 'RequestTimeTooSkewed')
  const replayed = { 'x-amz-date': 'Tue, 27 Mar 2007 20:36:42 +0000' }
  assert.is(await codeOf(open(right, replayed, 3_600_000)), 'SignatureDoesNotMatch')
  assert.is(await codeOf(open(right, { date: '' })), 'AccessDenied')
  assert.is(await codeOf(open(right, { authorization: 'AWS nothing' })), 'InvalidArgument')
  const request = { ...parseAddress(right), method: 'PUT', headers: { authorization: `AWS ${KEY}:a` } }
  checkSignedRoute(request, { name: 'PutObjectAcl', route: 'PUT /bucket/key?acl' })
  assert.throws(
    () => checkSignedRoute(request, { name: 'Hold', route: 'PUT /bucket/key?legal-hold' }),
    /Version 4/
  )
})

signature("AWS's example signatures verify", async () => {
  await ask(GET)
  await ask({
    url: '/?lifecycle',
    signature: 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543'
  })
  await ask({
    url: '/?max-keys=2&prefix=J',
    signature: '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7'
  })
  await ask({
    method: 'PUT',
    url: '/test%24file.text',
    headers: { date: 'Fri, 24 May 2013 00:00:00 GMT', 'x-amz-storage-class': 'REDUCED_REDUNDANCY' },
    sha256: '44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072',
    signature: '98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd'
  })
})

signature('a modified request is refused with the reason', async () => {
  assert.is(await codeOf(ask({ ...GET, url: '/other.txt' })), 'SignatureDoesNotMatch')
  assert.is(await codeOf(ask({ ...GET, method: 'PUT' })), 'SignatureDoesNotMatch')
  assert.is(await codeOf(ask({ ...GET, headers: { range: 'bytes=0-99' } })), 'SignatureDoesNotMatch')
  assert.is(await codeOf(ask({ ...GET, signature: 'f0' })), 'SignatureDoesNotMatch')
})

signature('clock skew above 15 minutes is distinguished from a wrong secret', async () => {
  await ask(GET, NOW + 14 * 60_000)
  assert.is(await codeOf(ask(GET, NOW + 16 * 60_000)), 'RequestTimeTooSkewed')
  assert.is(await codeOf(ask(GET, NOW - 16 * 60_000)), 'RequestTimeTooSkewed')
})

signature('a missing signature, an old signature version and an unknown key are refused', async () => {
  const plain = (headers: Record<string, string>, url = '/test.txt'): Promise<string> =>
    codeOf(verifyV4({ ...parseAddress(url), method: 'GET', headers }, keys, NOW))
  assert.is(await plain({ host: 'a' }), 'AccessDenied')
  assert.is(await plain({ host: 'a', authorization: `AWS ${KEY}:abc` }), 'InvalidRequest')
  const of = (credential: string): Promise<string> =>
    plain({
      host: 'a',
      'x-amz-date': '20130524T000000Z',
      'x-amz-content-sha256': EMPTY,
      authorization: `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=host;x-amz-date, Signature=a`
    })
  assert.is(await of(`OTHER/${SCOPE}`), 'InvalidAccessKeyId')
  assert.is(await of('OTHER'), 'AuthorizationHeaderMalformed')
})

signature('an unsigned header that S3 acts on is refused', async () => {
  const headers = {
    host: 'examplebucket.s3.amazonaws.com',
    range: 'bytes=0-9',
    'x-amz-content-sha256': EMPTY,
    'x-amz-date': '20130524T000000Z',
    'x-amz-meta-added': 'later',
    authorization: authorizationOf('host;range;x-amz-content-sha256;x-amz-date', GET.signature)
  }
  const requested = verifyV4({ ...parseAddress(GET.url), method: 'GET', headers }, keys, NOW)
  assert.is(await codeOf(requested), 'AccessDenied')
})

signature('a presigned URL is valid only for its lifetime', async () => {
  const open = (expires: number, nowMs: number): Promise<string> => {
    const credential = encodeURIComponent(`${KEY}/${SCOPE}`)
    const url =
      `/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=${credential}` +
      `&X-Amz-Date=20130524T000000Z&X-Amz-Expires=${expires}&X-Amz-SignedHeaders=host` +
      '&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404'
    const headers = { host: 'examplebucket.s3.amazonaws.com' }
    return codeOf(verifyV4({ ...parseAddress(url), method: 'GET', headers }, keys, nowMs))
  }
  assert.is(await open(86_400, NOW), 'none')
  assert.is(await open(86_400, NOW + 86_400_000), 'none')
  assert.is(await open(86_400, NOW + 86_401_000), 'AccessDenied')
  assert.is(await open(86_401, NOW), 'SignatureDoesNotMatch')
  assert.is(await open(7 * 86_400 + 1, NOW), 'AccessDenied')
})

signature('the region may be empty', () => {
  const scope = '20130524//s3/aws4_request'
  assert.equal(credentialOf(`${KEY}/${scope}`, 'InvalidArgument'), { accessKeyId: KEY, scope })
})

signature.run()
