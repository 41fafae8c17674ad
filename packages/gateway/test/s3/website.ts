/** Websites: their documents, their host names, and what they must not show. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { changeSettings } from '../../src/s3/settings-change.ts'
import { codeOf } from '../support/s3.ts'
import { Bucket, policyOf, SEEDED, type TestBucket, withOwner } from '../support/s3-settings.ts'

const WebsiteConfiguration = { IndexDocument: { Suffix: 'index.html' }, ErrorDocument: { Key: 'error.html' } }

/** `fetch` cannot choose the Host header. The answer is the status with the body, error code or location. */
async function get(url: string, host: string, path: string, { method = 'GET', headers = {} } = {}) {
  const sent = request(url, { method, path, agent: false, headers: { host, ...headers } }).end()
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const body = await text(response)
  const sandbox = 'content-security-policy' in response.headers ? ' in a sandbox' : ''
  const shown =
    response.headers.location ?? /<Code>(\w+)/.exec(body)?.[1] ?? /<(List\w+)/.exec(body)?.[1] ?? body
  return `${response.statusCode} ${shown}${response.statusCode === 200 ? sandbox : ''}`
}

async function createSite(
  { owner, buckets }: TestBucket,
  name: string,
  keys = ['index.html']
): Promise<void> {
  await buckets.create(name)
  for (const Key of keys) await owner.putObject({ Bucket: name, Key, Body: `${name}/${Key}` })
  const Policy = policyOf(
    { Action: ['s3:GetObject', 's3:ListBucket'], Resource: `arn:aws:s3:::${name}*` },
    { Effect: 'Deny', Action: 's3:GetObject', Resource: `arn:aws:s3:::${name}/private/*` }
  )
  await owner.putBucketPolicy({ Bucket: name, Policy })
  await owner.putBucketWebsite({ Bucket: name, WebsiteConfiguration })
}

test(
  'a website serves index and error documents, and only what is public',
  withOwner(async (s3) => {
    const { owner, serving } = s3
    const keys = [
      'index.html',
      'error.html',
      'a b/index.html',
      'private/index.html',
      '/evil.example/index.html'
    ]
    await createSite(s3, Bucket, keys)
    const assertAnswers = async (answers: Record<string, string>, options = {}): Promise<void> => {
      for (const [path, answer] of Object.entries(answers))
        assert.is(await get(serving.url, 'photos.localhost', path, options), answer, path)
    }
    await assertAnswers({
      '/': '200 photos/index.html',
      '/?utm_source=a&events=1': '200 photos/index.html',
      '/a%20b/': '200 photos/a b/index.html',
      '/a%20b?page=2': '302 ./a%20b/?page=2',
      '//evil.example': '302 ./evil.example/',
      '/none': '404 photos/error.html',
      '/none/': '404 photos/error.html',
      '/private/': '403 photos/error.html',
      '/private': '404 photos/error.html',
      '/?list-type=2': '200 ListBucketResult',
      '/index.html?response-content-type=text/html': '400 InvalidRequest'
    })
    await assertAnswers(
      { '/': '206 ph', '/none': '404 photos/error.html' },
      { headers: { range: 'bytes=0-1' } }
    )
    await assertAnswers(
      { '/': '304 ', '/none': '404 photos/error.html' },
      { headers: { 'if-none-match': '*' } }
    )
    assert.is(await get(serving.url, '127.0.0.1', '/photos/index.html'), '200 photos/index.html in a sandbox')
    const { IndexDocument, ErrorDocument } = await owner.getBucketWebsite({ Bucket })
    assert.equal({ IndexDocument, ErrorDocument }, WebsiteConfiguration)
    await owner.deleteBucketPolicy({ Bucket })
    await assertAnswers({ '/': '403 AccessDenied', '/a%20b': '403 AccessDenied' })
    await owner.deleteBucketWebsite({ Bucket })
    assert.is(await codeOf(owner.getBucketWebsite({ Bucket })), 'NoSuchWebsiteConfiguration')
  })
)

test(
  'a website answers whatever a link or a proxy has added to the request',
  withOwner(async (s3) => {
    const { url } = s3.serving
    await createSite(s3, Bucket, ['index.html', 'error.html', '100%'])
    await changeSettings(s3.buckets, Bucket, { websiteDomains: ['www.example.org'] })
    const hosts = ['photos.localhost', 'www.example.org'].flatMap((host) => [host, `${host}.:80`])
    const headers = { authorization: 'Basic dGVhbTp3b3Jk' }
    const parameter = fc.oneof(
      fc.stringMatching(/^[a-f0-9%=+?/]{0,8}$/),
      fc.constantFrom('q=caf%E9', 'q=%00', 'location=berlin', 'session', 'tagging=on', 'list-type=grid')
    )
    const visits = fc.asyncProperty(fc.constantFrom(...hosts), fc.array(parameter), async (host, query) => {
      assert.is(await get(url, host, `/?${query.join('&')}`, { headers }), '200 photos/index.html')
    })
    await fc.assert(visits, { ...SEEDED, numRuns: 60 })
    for (const host of hosts) {
      assert.is(await get(url, host, '/100%'), '200 photos/100%')
      assert.is(await get(url, host, '/?prefix=a&utm_source=b'), '200 photos/index.html')
      for (const path of ['/caf%E9', '/%00settings', `/${'a'.repeat(2_000)}`])
        assert.is(await get(url, host, path), '404 photos/error.html', path)
    }
    assert.is(await get(url, 'photos.localhost', '/?prefix=a'), '200 ListBucketResult')
    assert.is(await get(url, 'photos.localhost', '/?location'), '403 AccessDenied')
    assert.is(
      await get(url, '127.0.0.1', '/photos/index.html', { headers }),
      '200 photos/index.html in a sandbox'
    )
    await s3.owner.deleteBucketWebsite({ Bucket })
    assert.is(await get(url, 'photos.localhost', '/index.html?q=%E9'), '400 InvalidURI')
  })
)

test(
  'a website that Cairn cannot serve is refused',
  withOwner(async ({ owner, buckets }) => {
    for (const [change, code] of [
      [{ IndexDocument: undefined }, 'InvalidArgument'],
      [{ IndexDocument: { Suffix: '' } }, 'InvalidArgument'],
      [{ IndexDocument: { Suffix: 'a/index.html' } }, 'InvalidArgument'],
      [{ RedirectAllRequestsTo: { HostName: 'example.org' } }, 'NotImplemented'],
      [{ RoutingRules: [{ Redirect: { ReplaceKeyWith: 'a' } }] }, 'NotImplemented']
    ] as [object, string][]) {
      const put = owner.putBucketWebsite({
        Bucket,
        WebsiteConfiguration: { ...WebsiteConfiguration, ...change }
      })
      assert.is(await codeOf(put), code)
    }
    const website = { indexDocument: 'index.html', errorDocument: '\0settings' }
    assert.match(await changeSettings(buckets, Bucket, { website }).then(String, String), 'error document')
  })
)

test(
  "a host belongs to one bucket on every node, and is never one of the node's own",
  withOwner(
    async (s3) => {
      const { owner, buckets, another } = s3
      for (const name of [Bucket, 'blog', 'www.example.org', 's3.example.org', 'ui.example.org'])
        await createSite(s3, name)
      await createSite(s3, 'blog.s3.example.org')
      const assign = (bucket: string, ...websiteDomains: string[]) =>
        changeSettings(buckets, bucket, { websiteDomains }).then(() => 'assigned', String)
      assert.is(await assign('blog', 'blog.example', 's3.example.org'), 'assigned')
      assert.match(await assign(Bucket, 'blog.example'), 'belongs to blog')
      for (const domain of ['Blog.example', '127.0.0.1', 'localhost', 'a..b'])
        assert.match(await assign(Bucket, domain), 'is not a domain')
      await owner.putBucketWebsite({ Bucket: 'blog', WebsiteConfiguration })
      const { url } = await another()
      for (const [host, path, answer] of [
        ['Blog.example:80', '/', '200 blog/index.html'],
        ['blog.example', '/?list-type=2', '200 blog/index.html'],
        ['blog.example', '/photos/index.html', '404 NoSuchKey'],
        ['blog.example', '/../photos/index.html', '404 NoSuchKey'],
        ['blog.s3.example.org', '/', '200 blog/index.html'],
        ['www.example.org', '/', '200 www.example.org/index.html'],
        ['s3.example.org', '/photos/index.html', '200 photos/index.html in a sandbox'],
        ['ui.example.org', '/ui.example.org/index.html', '200 ui.example.org/index.html in a sandbox'],
        ['ui.example.org', '/', '403 AccessDenied']
      ] as const)
        assert.is(await get(url, host, path), answer, host + path)
      assert.is(await get(url, 'blog.example', '/photos/a', { method: 'DELETE' }), '405 MethodNotAllowed')

      await owner.deleteObject({ Bucket: 'blog', Key: 'index.html' })
      await owner.deleteBucket({ Bucket: 'blog' })
      assert.is(await assign(Bucket, 'blog.example'), 'assigned')
      assert.is(await get((await another()).url, 'blog.example', '/'), '200 photos/index.html')
      await assign(Bucket)
      assert.is(await get((await another()).url, 'blog.example', '/'), '403 AccessDenied')
    },
    { domains: ['s3.example.org'], apiHosts: () => ['https://ui.example.org:8443'] }
  )
)

test.run()
