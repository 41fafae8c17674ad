// limit: 300 s
/** Imports from an in-memory S3 server, through a proxy that can break its responses. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { S3 } from '@aws-sdk/client-s3'
import { type ImportFinding, type ImportRequest, listVersions } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { importBucket } from '../../src/import/run.ts'
import { KEY, SECRET } from '../support/s3.ts'
import { Bucket, policyOf, type TestBucket, withOwner } from '../support/s3-settings.ts'

const MIB = 1024 * 1024
const DAY_MS = 86_400_000

/** Returns the body to send, or undefined if it has responded itself. */
type Fault = (url: string, body: Buffer, res: ServerResponse) => Buffer | undefined

interface Pair {
  source: TestBucket
  target: TestBucket
  /** The requests that the source has received. */
  requests: string[]
  /** The source under another address than the proxy's. */
  direct: ImportRequest['source']
  fault?: Fault | undefined
  run(
    options?: Partial<ImportRequest> & { signal?: AbortSignal }
  ): Promise<{ counts: number[]; findings: string[] }>
}

function withPair(work: (pair: Pair) => Promise<void>): () => Promise<void> {
  const withServers = async (source: TestBucket, target: TestBucket): Promise<void> => {
    const proxy = createServer((req, res) => {
      const { method, headers, url: path = '' } = req
      pair.requests.push(`${method} ${path}`)
      const forward = async (response: IncomingMessage): Promise<void> => {
        const original = await buffer(response)
        res.statusCode = response.statusCode as number
        for (const [name, value] of Object.entries(response.headers)) res.setHeader(name, value as string)
        const body = pair.fault === undefined ? original : pair.fault(path, original, res)
        if (body !== undefined && method === 'GET') res.setHeader('content-length', body.length)
        if (body !== undefined) res.end(body)
      }
      request(source.serving.url, { method, headers, path }, forward)
        .on('error', () => res.destroy())
        .end()
    }).listen(0, '127.0.0.1')
    await once(proxy, 'listening')
    const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
    const pair: Pair = {
      source,
      target,
      requests: [],
      direct: { bucket: Bucket, endpoint: source.serving.url, accessKeyId: KEY, secretAccessKey: SECRET },
      async run({ signal = new AbortController().signal, ...options } = {}) {
        const findings: ImportFinding[] = []
        const { copied, updated, unchanged, failed } = await importBucket(
          { source: { ...pair.direct, endpoint }, ...options },
          {
            files: target.files,
            buckets: target.buckets,
            bucket: Bucket,
            signal,
            pageEntries: 3,
            retryMs: 0,
            onProgress() {},
            onFinding: async (finding) => void findings.push(finding)
          }
        )
        const texts = findings.map(({ kind, key = '-', message }) => `${kind} ${key}: ${message}`)
        return { counts: [copied, updated, unchanged, failed], findings: texts.sort() }
      }
    }
    try {
      await work(pair)
      assert.is(target.files.held(), 0, 'every file is released')
    } finally {
      proxy.close().closeAllConnections()
    }
  }
  return withOwner((source) => withOwner((target) => withServers(source, target))())
}

/** All that a client can learn of the versions, except their ids. */
async function contentsOf({ buckets }: TestBucket): Promise<object[]> {
  const all: object[] = []
  for await (const { version, versionId, cid, ...entry } of listVersions(await buckets.snapshot(Bucket))) {
    const headers = Object.entries(entry.headers ?? {}).filter(([name]) => !/^x-cairn|sum/.test(name))
    const { type = 'binary/octet-stream', tags = {}, legalHold = false } = entry
    delete entry.restoredMs // each side has deleted the later versions at its own time
    all.push({ ...entry, type, tags, legalHold, cid: `${cid}`, headers: Object.fromEntries(headers) })
  }
  return all
}

async function settingsOf({ buckets }: TestBucket) {
  const { importedFrom: _, ...settings } = await (await buckets.snapshot(Bucket)).settings()
  return settings
}

const MINIO_ACL =
  '<AccessControlPolicy><Owner><ID></ID></Owner><AccessControlList><Grant><Grantee>' +
  '<Type>CanonicalUser</Type></Grantee></Grant></AccessControlList></AccessControlPolicy>'
const IN_VPC = { StringEquals: { 'aws:SourceVpc': 'vpc-1' } }

const refusalOf = (run: Promise<unknown>) =>
  run.then(
    () => 'accepted',
    ({ message }: Error) => message
  )
const assertSame = async ({ source, target }: Pair) =>
  assert.equal(await contentsOf(target), await contentsOf(source))
const put = (s3: S3, Key: string, Body: string | Buffer = Key) => s3.putObject({ Bucket, Key, Body })
const textOf = async (s3: S3, Key: string) => (await s3.getObject({ Bucket, Key })).Body?.transformToString()
const setVersioning = (s3: S3, Status: 'Enabled' | 'Suspended') =>
  s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status } })

async function putParts(s3: S3, Key: string, sizes: number[], ChecksumAlgorithm?: 'SHA256'): Promise<void> {
  const object = { Bucket, Key, ChecksumAlgorithm }
  const upload = { ...object, UploadId: (await s3.createMultipartUpload(object)).UploadId }
  const Parts = []
  for (const [i, size] of sizes.entries()) {
    const { ETag, ChecksumSHA256 } = await s3.uploadPart({
      ...upload,
      PartNumber: i + 1,
      Body: randomBytes(size)
    })
    Parts.push({ PartNumber: i + 1, ETag, ChecksumSHA256 })
  }
  await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } })
}

function refuse(res: ServerResponse, status: number, code: string): undefined {
  res.statusCode = status
  const body = `<Error><Code>${code}</Code></Error>`
  res.setHeader('content-length', body.length).end(body)
}

test(
  'versions, delete markers, attributes, locks and settings arrive, and a second run catches up',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    await put(s3, 'history', 'from before versioning')
    await setVersioning(s3, 'Enabled')
    await s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' } })
    for (let i = 0; i < 9; i++)
      await (i % 4 === 3 ? s3.deleteObject({ Bucket, Key: 'history' }) : put(s3, 'history', `${i}`))
    for (const key of ['a b+c%2F?#&=ä😀', 'folder/', '/x//y', 'gone']) await put(s3, key)
    await s3.deleteObject({ Bucket, Key: 'gone' })
    await putParts(s3, 'parts', [5 * MIB + 1, 5 * MIB, 7])
    await s3.putObject({
      Bucket,
      Key: 'rich',
      Body: 'not gzip',
      ContentType: 'a/b',
      ContentEncoding: 'gzip',
      Metadata: { who: 'me' },
      Tagging: 'a=1&b=2',
      ACL: 'public-read',
      ObjectLockLegalHoldStatus: 'ON',
      ObjectLockMode: 'GOVERNANCE',
      ObjectLockRetainUntilDate: new Date(Date.now() + DAY_MS)
    })
    const policy = policyOf({ Action: 's3:GetObject', Resource: `arn:aws:s3:::${Bucket}/folder/*` })
    await pair.source.buckets.updateSettings(Bucket, (current) => ({
      ...current,
      policy,
      tags: { team: 'blue' },
      cors: [{ origins: ['*'], methods: ['GET'] }],
      lifecycle: [{ id: 'old', enabled: true, prefix: 'tmp/', expireDays: 30 }],
      objectLock: { defaultRetention: { mode: 'governance', days: 1 } }
    }))
    assert.equal(await pair.run(), { counts: [17, 0, 0, 0], findings: [] })
    await assertSame(pair)
    assert.equal(await settingsOf(pair.target), await settingsOf(pair.source))
    const checksumOf = async ({ owner }: TestBucket) =>
      (await owner.headObject({ Bucket, Key: 'rich', ChecksumMode: 'ENABLED' })).ChecksumCRC32
    assert.is(await checksumOf(pair.target), (await checksumOf(pair.source)) ?? 'none')

    await s3.putObjectTagging({ Bucket, Key: 'rich', Tagging: { TagSet: [{ Key: 'a', Value: 'changed' }] } })
    await s3.putObjectLegalHold({ Bucket, Key: 'rich', LegalHold: { Status: 'OFF' } })
    await put(s3, 'history', 'without the default retention, and older than the lifecycle rules here')
    await s3.putObjectRetention({ Bucket, Key: 'history', Retention: {}, BypassGovernanceRetention: true })
    await pair.target.buckets.updateSettings(Bucket, (current) => current) // renews the date floor
    pair.requests.length = 0
    assert.equal(await pair.run(), { counts: [1, 1, 16, 0], findings: [] })
    await assertSame(pair)
    assert.is(pair.requests.filter((one) => /^GET \/photos\/[^?]*\?versionId/.test(one)).length, 1)
  })
)

test(
  'an import that is stopped at any request resumes without duplicates',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    await setVersioning(s3, 'Enabled')
    for (const [i, key] of [...'aabaabaa'].entries()) await put(s3, key, `${i}`)
    await setVersioning(s3, 'Suspended')
    await s3.deleteObject({ Bucket, Key: 'b' })
    let stops = 0
    for (let isDone = false; !isDone; stops++) {
      const stop = new AbortController()
      let left = 14 + 3 * stops
      pair.fault = (_, body) => {
        if (--left === 0) stop.abort(new Error('stopped'))
        return body
      }
      isDone = await pair.run({ signal: stop.signal }).then(
        () => true,
        (error) => (stop.signal.aborted ? false : Promise.reject(error))
      )
    }
    assert.ok(stops > 5)
    await assertSame(pair)
    assert.is((await settingsOf(pair.target)).versioning, 'suspended')
  })
)

test(
  'deletions are listed, and made only on request and only among imported objects',
  withPair(async (pair) => {
    const [s3, own] = [pair.source.owner, pair.target.owner]
    for (const key of 'abcde') await put(s3, key)
    await pair.run()
    await s3.deleteObject({ Bucket, Key: 'a' })
    await Promise.all([put(s3, 'b', 'new'), put(s3, 'c', 'new'), put(own, 'c', 'ours')])
    await own.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/d` })
    const conflict = 'omitted c: the key has been written in Cairn, and was not replaced'
    assert.equal((await pair.run()).findings, [conflict, 'stale a: the source no longer has it'])
    const planned = await pair.run({ delete: true, dryRun: true })
    assert.equal(planned, { counts: [1, 0, 3, 0], findings: ['deleted a: the source no longer has it'] })
    assert.is(await textOf(own, 'a'), 'a')
    assert.equal((await pair.run({ delete: true })).findings, [
      'deleted a: the source no longer has it',
      conflict
    ])
    const keys = async () => (await own.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key)
    assert.equal(await keys(), ['b', 'c', 'copy', 'd', 'e'])
    assert.equal([await textOf(own, 'b'), await textOf(own, 'c')], ['new', 'ours'])

    for (const Key of 'bcde') await s3.deleteObject({ Bucket, Key })
    await put(s3, 'other')
    for (const isDeleting of [true, false, true])
      assert.match(await refusalOf(pair.run({ delete: isDeleting })), 'has none of the objects')
    assert.equal(await keys(), ['b', 'c', 'copy', 'd', 'e'])
    await pair.run({ delete: true, force: true })
    assert.equal(await keys(), ['c', 'copy', 'other'])
  })
)

test(
  'versions and delete markers that the source has removed are removed, also after versioning began',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    await put(s3, 'a', 'unversioned')
    await pair.run()
    await setVersioning(s3, 'Enabled')
    const removed = [
      await put(s3, 'a', '1'),
      await put(s3, 'a', '2'),
      await s3.deleteObject({ Bucket, Key: 'a' })
    ]
    assert.equal((await pair.run()).counts, [3, 0, 1, 0])
    for (const { VersionId } of removed.toSpliced(1, 1))
      await s3.deleteObject({ Bucket, Key: 'a', VersionId })
    assert.is((await pair.run({ delete: true })).findings.length, 2)
    await assertSame(pair)
  })
)

/** MinIO's listings while `a` is an object. Only a page of one entry shows a key below it. */
const hiding: Fault = (url, body) => {
  if (!/list-type|versions/.test(url) || /list-type.*max-keys=1&/.test(url)) return body
  const entries = /<(Contents|Version|DeleteMarker)><Key>a(\/|%2F).*?<\/\1>/g
  return Buffer.from(body.toString().replace(entries, ''))
}

for (const isVersioned of [false, true]) {
  test(
    `a copy is deleted only if the source denies having its key (versioned: ${isVersioned})`,
    withPair(async (pair) => {
      const [s3, own] = [pair.source.owner, pair.target.owner]
      if (isVersioned) await setVersioning(s3, 'Enabled')
      for (const key of ['a', 'a/changed', 'a/marked', 'a/same', 'a/unclear']) await put(s3, key)
      await put(s3, 'a/empty', '')
      const { VersionId } = await put(s3, 'a/gone')
      await pair.run()
      await put(s3, 'a/changed', 'new')
      await s3.deleteObject({ Bucket, Key: 'a/gone', VersionId })
      await s3.deleteObject({ Bucket, Key: 'a/marked' })
      pair.fault = (url, body, res) => {
        if (!url.endsWith('/a/unclear')) return hiding(url, body, res)
        res.statusCode = 404
        return Buffer.from('<h1>Not Found</h1>')
      }
      const keysOf = ({ findings }: { findings: string[] }, kind: string) =>
        findings.flatMap((text) => new RegExp(`^${kind} (\\S+):`).exec(text)?.[1] ?? [])
      const [planned, done] = [
        await pair.run({ delete: true, dryRun: true }),
        await pair.run({ delete: true })
      ]
      assert.equal(planned.findings, done.findings)
      assert.equal(keysOf(done, 'deleted'), isVersioned ? ['a/gone'] : ['a/gone', 'a/marked'])
      const doubted = isVersioned ? ['a/changed', 'a/empty', 'a/marked', 'a/same'] : []
      assert.equal(keysOf(done, 'omitted'), [...doubted, 'a/unclear'])
      const texts = await Promise.all(
        ['changed', 'empty', 'same', 'unclear'].map((one) => textOf(own, `a/${one}`))
      )
      assert.equal(texts, [isVersioned ? 'a/changed' : 'new', '', 'a/same', 'a/unclear'])
    })
  )
}

test(
  'broken downloads resume, and bytes that do not give the ETag are not stored',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    await Promise.all([put(s3, 'cut', randomBytes(MIB)), put(s3, 'rotten'), put(s3, 'kms')])
    await putParts(s3, 'rotten-parts', [5 * MIB, 1])
    pair.fault = (url, body, res) => {
      if (url === '/photos/cut' && body.length > 300_000)
        return void res.write(body.subarray(0, 300_000), () => res.destroy())
      if (url === '/photos/kms')
        res.setHeader('x-amz-server-side-encryption', 'aws:kms').removeHeader('x-amz-checksum-crc32')
      return /^\/photos\/(rotten[^?]*|kms)$/.test(url) ? Buffer.alloc(body.length, 'x') : body
    }
    const why = 'not copied: its bytes at the source do not match its ETag'
    assert.equal(await pair.run(), {
      counts: [2, 0, 0, 2],
      findings: [
        `mismatch rotten-parts: ${why}`,
        `mismatch rotten: ${why}`,
        'notice -: the source has no usable digest of some objects; two downloads of each were compared'
      ]
    })
    pair.fault = undefined
    assert.equal(await pair.run({ verify: true }), {
      counts: [2, 0, 1, 1],
      findings: ["mismatch kms: its bytes differ from the source's"]
    })
  })
)

test(
  'newer versions wait for one that fails for now, but not for one that is refused',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    await setVersioning(s3, 'Enabled')
    for (const key of ['archived', 'busy'])
      for (const age of ['old', 'new']) await put(s3, key, `${age} ${key}`)
    pair.fault = (_, body, res) => {
      if (`${body}` === 'old busy') return refuse(res, 503, 'SlowDown')
      return `${body}` === 'old archived' ? refuse(res, 403, 'InvalidObjectState') : body
    }
    assert.equal((await pair.run()).findings, [
      'omitted archived: the source answered InvalidObjectState',
      'omitted busy: it waits for an older version that failed',
      'omitted busy: the source answered SlowDown'
    ])
    pair.fault = undefined
    assert.equal((await pair.run()).findings, [
      'omitted archived: newer versions are already imported, and it cannot be inserted before them'
    ])
    for (const key of ['archived', 'busy']) assert.is(await textOf(pair.target.owner, key), `new ${key}`)
  })
)

test(
  "a policy keeps the effect that it has in MinIO, and loses only the grants that Cairn can't enforce",
  withPair(async (pair) => {
    for (const key of ['open', 'closed']) await put(pair.source.owner, key)
    const Resource = 'arn:aws:s3:::photos/*'
    const policy = policyOf(
      { Action: 's3:GetObject', Resource },
      {
        Action: 's3:ListBucket',
        Resource: 'arn:aws:s3:::photos',
        Condition: { Null: { 'aws:Referer': true } }
      },
      { Action: 's3:DeleteObject', Resource, Condition: IN_VPC },
      { Action: 's3:PutObject', Resource, Principal: { AWS: 'READER' } },
      { Effect: 'Deny', Action: 's3:GetObjectVersion', Resource: 'arn:aws:s3:::photos/closed' },
      {
        Effect: 'Deny',
        Action: 's3:GetObject',
        Resource,
        Condition: { StringEquals: { 'aws:userid': 'anonymous' } }
      },
      { Action: 's3:GetObject*', Resource, Condition: { StringEquals: { 'aws:userid': '' } } }
    )
    pair.fault = (url, body, res) => {
      // Behind a proxy that replaces all headers, only the ACL shows the server.
      if (url.endsWith('?acl=')) return Buffer.from(MINIO_ACL)
      if (!url.endsWith('?policy=')) return body
      res.statusCode = 200
      return Buffer.from(policy)
    }
    const { findings } = await pair.run()
    assert.equal(
      findings.filter((text) => text.includes('policy')).map((text) => text.slice(0, 36)),
      [
        'notice -: policy: as in MinIO, it ap',
        'notice -: policy: statement 2 has no',
        'notice -: policy: statement 4 has no',
        'notice -: policy: statement 6 has no',
        'omitted -: policy statement 3: It ha'
      ]
    )
    const { anonymous, owner, as } = pair.target
    const responses = await Promise.all(
      ['/open', '/closed', '', '/open?acl', '/open?tagging'].map((path) => anonymous(path))
    )
    assert.equal(
      responses.map(({ status }) => status),
      [200, 403, 403, 403, 200]
    )
    assert.is(await textOf(owner, 'closed'), 'closed')
    // The Deny spares keys, so the Allow must not reach them.
    assert.match(await refusalOf(textOf(as('LOGS'), 'closed')), 'is limited to keys')
    assert.match(await refusalOf(put(as('READER'), 'a')), 'read-only')
  })
)

test(
  "a website arrives, and only Garage's brings a policy and the other names of its bucket",
  withPair(async (pair) => {
    const WebsiteConfiguration = { IndexDocument: { Suffix: 'index.html' } }
    await pair.source.owner.putBucketWebsite({ Bucket, WebsiteConfiguration })
    await put(pair.source.owner, 'index.html')
    await pair.run()
    assert.equal(await settingsOf(pair.target), { website: { indexDocument: 'index.html' } })
    const names = { photos: '1', 'www.example.org': '1', 'other.example.org': '2' }
    const listed = Object.entries(names).map(
      ([name, time]) => `<Bucket><Name>${name}</Name><CreationDate>${time}</CreationDate></Bucket>`
    )
    pair.fault = (url, body, res) => {
      if (url === '/') return Buffer.from(`<Result><Buckets>${listed.join('')}</Buckets></Result>`)
      if (!url.endsWith('?policy=')) return body
      res.statusCode = 501
      return Buffer.from(
        '<Code>NotImplemented</Code><Message>Unimplemented action: GetBucketPolicy</Message>'
      )
    }
    await pair.run()
    assert.equal((await settingsOf(pair.target)).websiteDomains, ['www.example.org'])
    const responses = await Promise.all(['/index.html', ''].map((path) => pair.target.anonymous(path)))
    assert.equal(
      responses.map(({ status }) => status),
      [200, 403]
    )
  })
)

test(
  'settings and attributes that cannot be read or stored are listed, and the rest arrives',
  withPair(async (pair) => {
    for (const key of 'ab') await put(pair.source.owner, key)
    const rule = (id: string, action: string) =>
      `<Rule><ID>${id}</ID><Status>Enabled</Status>${action}</Rule>`
    const documents: Record<string, string> = {
      'cors=': '', // as Garage sends an absent setting
      'versioning=': '<Versioning><ExcludedPrefixes><Prefix>tmp/</Prefix></ExcludedPrefixes></Versioning>',
      'tagging=': '',
      'policy=': policyOf({ Effect: 'Deny', Action: 's3:*', Resource: '*', Condition: IN_VPC }),
      'website=': '<WebsiteConfiguration><RoutingRules><RoutingRule/></RoutingRules></WebsiteConfiguration>',
      'lifecycle=': `<LifecycleConfiguration>${[
        rule('cold', '<Transition><Days>1</Days></Transition><Expiration><Days>9</Days></Expiration>'),
        rule('odd', '<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>')
      ].join('')}</LifecycleConfiguration>`
    }
    pair.fault = (url, body, res) => {
      if (/\/.\?tagging/.test(url)) return refuse(res, 403, 'AccessDenied')
      const document = documents[url.replace('/photos?', '')]
      if (document !== undefined) res.statusCode = url.endsWith('tagging=') ? 404 : 200
      return document === undefined ? body : Buffer.from(document)
    }
    const { counts, findings } = await pair.run()
    assert.equal(counts, [2, 0, 0, 0])
    assert.equal(
      findings.map((text) => text.split(': ').slice(0, 2).join(' ')),
      [
        'notice - lifecycle rule cold',
        'notice - policy',
        'notice - versioning',
        'omitted - lifecycle rule odd',
        'omitted - policy',
        'omitted - tagging of objects',
        'omitted - website'
      ]
    )
    const { publicAccessBlock, ...others } = await settingsOf(pair.target)
    assert.equal(others, { lifecycle: [{ id: 'cold', enabled: true, expireDays: 9 }] })
    assert.ok(publicAccessBlock?.ignorePublicAcls, 'the lost Deny may have overridden ACLs')
  })
)

test(
  'public-read stays without effect if the source has no ACLs',
  withPair(async (pair) => {
    const { source, target } = pair
    await put(source.owner, 'a')
    pair.fault = (url, body, res) => (url.includes('?acl') ? refuse(res, 501, 'NotImplemented') : body)
    assert.match(`${(await pair.run()).findings}`, /^notice -: acl: .* so this bucket does too \(\w+\)$/)
    assert.equal((await pair.run()).findings, [])
    await target.owner.putObject({ Bucket, Key: 'invoice', Body: 'x', ACL: 'public-read' })
    const statusWithoutKey = async () =>
      (await fetch(`${target.serving.url}/${Bucket}/invoice`, { method: 'HEAD' })).status
    assert.is(await statusWithoutKey(), 403)

    await target.owner.deletePublicAccessBlock({ Bucket })
    assert.match(`${(await pair.run()).findings}`, 'but this bucket makes such an object public')
    assert.is(await statusWithoutKey(), 200, "the owner's choice stays")
  })
)

test(
  'an unrelated bucket, a reserved key and a page that is no listing are refused',
  withPair(async (pair) => {
    await Promise.all([put(pair.source.owner, 'a'), put(pair.target.owner, 'ours')])
    assert.ok(CairnError.is(await pair.run().catch((error) => error), 'NOT_EMPTY'))
    await pair.target.owner.deleteObject({ Bucket, Key: 'ours' })
    pair.fault = (_, body) => Buffer.from(`${body}`.replace('<Key>a<', '<Key>%00settings<'))
    assert.equal((await pair.run()).findings, ['omitted \0settings: a key cannot begin with U+0000'])
    pair.fault = () => Buffer.from('<html><body>Sign in</body></html>')
    assert.ok(CairnError.is(await pair.run().catch((error) => error), 'BAD_MESSAGE'))
  })
)

test(
  'another address must share a version and deletes only by force, and an older object replaces none',
  withPair(async (pair) => {
    const [s3, own, source] = [pair.source.owner, pair.target.owner, pair.direct]
    await put(s3, 'a', 'first')
    await pair.run()
    await put(s3, 'a', 'second')
    assert.match(await refusalOf(pair.run({ source })), 'has none of the objects')
    assert.equal(await pair.run(), { counts: [1, 0, 0, 0], findings: [] })
    assert.equal((await pair.run({ source })).counts, [0, 0, 1, 0])
    assert.match(await refusalOf(pair.run({ source, delete: true })), `not from ${source.endpoint}`)

    await put(s3, 'a', 'older')
    pair.fault = (_, body) =>
      Buffer.from(`${body}`.replace(/<LastModified>[^T]*/, '<LastModified>2001-01-01'))
    assert.match((await pair.run()).findings.join(), 'omitted a: it is older')
    assert.is(await textOf(own, 'a'), 'second')
    await pair.run({ force: true })
    assert.is(await textOf(own, 'a'), 'older')
    await pair.run({ source, force: true })
    assert.is(await refusalOf(pair.run({ source, delete: true })), 'accepted')
  })
)

test(
  'encrypted objects are checked by their ETag or checksum, also without Content-Length',
  withPair(async (pair) => {
    const { owner: s3 } = pair.source
    for (const key of ['kms', 'longer', 'sse']) await put(s3, key)
    await putParts(s3, 'parts', [5 * MIB, 1], 'SHA256')
    let isDamaged = true
    pair.fault = (url, body, res) => {
      if (url.includes('?')) return body
      res.setHeader('x-amz-server-side-encryption', url.endsWith('sse') ? 'AES256' : 'aws:kms')
      if (url.endsWith('sse')) res.removeHeader('x-amz-checksum-crc32')
      res.removeHeader('content-length')
      res.write(isDamaged ? Buffer.alloc(body.length + Number(url.endsWith('longer'))) : body)
      return void res.end()
    }
    const why = 'not copied: its bytes at the source do not match its'
    assert.equal((await pair.run()).findings, [
      `mismatch kms: ${why} checksum`,
      `mismatch parts: ${why} checksum`,
      `mismatch sse: ${why} ETag`,
      'omitted longer: it changed at the source during the import'
    ])
    isDamaged = false
    assert.equal(await pair.run(), { counts: [4, 0, 0, 0], findings: [] })
  })
)

test(
  'CORS of the whole server and the dropping of slashes arrive, but never more than the source allows',
  withPair(async (pair) => {
    await put(pair.source.owner, 'a')
    const answerAs = (headers: Record<string, string>) => {
      pair.fault = (_, body, res) => {
        res.setHeaders(new Map(Object.entries(headers)))
        if (res.req.method === 'OPTIONS') res.statusCode = 200
        return body
      }
    }
    const cors = { 'access-control-allow-methods': 'GET, PUT', 'access-control-expose-headers': 'Etag, Etag' }
    answerAs({ ...cors, 'access-control-allow-origin': 'https://example.org' })
    assert.equal((await pair.run()).findings, [])
    assert.equal(await settingsOf(pair.target), {})

    answerAs({ ...cors, 'access-control-allow-origin': '*' })
    await pair.source.buckets.updateSettings(Bucket, () => ({ dropsLeadingSlashes: true }))
    assert.equal((await pair.run()).findings, [
      'notice -: cors: the source allows every origin, so this bucket does too',
      'notice -: keys: the source drops a leading slash, so this bucket does too'
    ])
    const rule = { origins: ['*'], methods: ['GET', 'PUT'], exposeHeaders: ['Etag'] }
    assert.equal(await settingsOf(pair.target), { cors: [rule], dropsLeadingSlashes: true })
    assert.is(await textOf(pair.target.owner, '/a'), 'a')

    const narrowed = { cors: [{ ...rule, origins: ['https://example.org'] }] }
    await pair.target.buckets.updateSettings(Bucket, () => narrowed)
    await pair.run()
    assert.equal((await settingsOf(pair.target)).cors, narrowed.cors)

    await pair.target.owner.deleteBucketCors({ Bucket })
    answerAs({ server: 'nginx', 'x-amz-id-2': 'ab'.repeat(32) })
    assert.match((await pair.run()).findings.join('\n'), 'omitted -: cors: MinIO allows only certain origins')
    assert.is((await settingsOf(pair.target)).cors, undefined)
  })
)

test.run()
