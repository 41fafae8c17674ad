/**
 * Compares Cairn's access decisions with those of a real MinIO, on generated policies. `minio` and `mc` must
 * be on the PATH. Keys get the same policy file on both sides, and a bucket's policy reaches Cairn by an
 * import. Every difference, also in which policies are accepted, must have an entry in `EXPLAINED`.
 * Usage: `node scripts/bootstrap.mjs scripts/policy-check.ts [POLICIES] [SEED]`.
 */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3, S3ServiceException } from '@aws-sdk/client-s3'
import { type Client, createClient } from '@cairn/client'
import { CairnError, pick, type Random, seeded, shuffle } from '@cairn/core'
import { keyRingOf, serveNode, serveS3 } from '@cairn/gateway'
import { type CairnNode, createNode } from '@cairn/node'
import { createDaemons, freePorts, run, until } from './bench/daemons.ts'

const Bucket = 'photos'
const ARN = 'arn:aws:s3:::'
const USER = 'alice'
const SECRET = randomUUID()
const KEYS = ['public/a', 'alice/a', 'secret/a']
const REFERER = 'https://app.example/page'

interface Statement {
  Effect: 'Allow' | 'Deny'
  Principal?: { AWS: string[] }
  Action?: string[]
  NotAction?: string[]
  Resource: string[]
  Condition?: object
}

const ACTIONS = `* Get* *Object List* GetObject GetObjectVersion PutObject DeleteObject DeleteObjectVersion
  ListBucket ListBucketVersions GetBucketLocation GetObjectTagging PutObjectTagging AbortMultipartUpload
  ListBucketMultipartUploads Put* PutObject* GetObject* PutBucketPolicy GetObjectAttributes
  ListMultipartUploadParts GetBucketPolicy GetBucketVersioning PutBucketTagging ListAllMyBuckets`
const RESOURCES = `* photos photos* photos/* photos/public/* photos/*/a photos/secre?/*
  photos/\${aws:username}/* photos/\${aws:userid}/*`
const CONDITIONS = [
  { StringLike: { 'aws:Referer': 'https://app.example/*' } },
  { StringNotLike: { 'aws:Referer': ['https://app.example/*', 'x'] } },
  { StringEqualsIgnoreCase: { 'aws:Referer': REFERER.toUpperCase() } },
  { Null: { 'aws:Referer': true } },
  { Null: { 'aws:Referer': false } },
  { StringLike: { 'aws:Referer': '*' } },
  { StringNotEquals: { 'aws:Referer': '' } },
  { IpAddress: { 'aws:SourceIp': '127.0.0.0/8' } },
  { IpAddress: { 'aws:SourceIp': ['192.0.2.0/24', '2001:db8::/32'] } },
  { NotIpAddress: { 'aws:SourceIp': '192.0.2.7/32' } },
  { Bool: { 'aws:SecureTransport': 'false' } },
  { Bool: { 'aws:SecureTransport': 'true' } },
  { StringEquals: { 's3:prefix': ['public/'] } },
  { StringLike: { 's3:prefix': `\${aws:username}/*` } },
  { StringNotEquals: { 's3:prefix': 'secret/' } },
  { NumericLessThanEquals: { 's3:max-keys': '10' } },
  { DateGreaterThan: { 'aws:CurrentTime': '2020-01-01T00:00:00Z' } },
  { DateLessThan: { 'aws:CurrentTime': '2020-01-01T00:00:00Z' } },
  { StringEquals: { 'aws:username': USER } },
  { StringEquals: { 'aws:userid': 'anonymous' } },
  { StringNotEquals: { 'aws:userid': '' } },
  { StringLike: { 'aws:userid': '*' } },
  { Null: { 'aws:userid': true } },
  { StringEquals: { 'aws:principaltype': 'Anonymous' } },
  { StringEquals: { 's3:versionid': '' } },
  { Null: { 's3:versionid': false } },
  { StringNotEquals: { 's3:x-amz-server-side-encryption': 'AES256' } },
  { StringLike: { 's3:x-amz-copy-source': '*public/*' } },
  { StringEquals: { 's3:ExistingObjectTag/share': 'yes' } }
]

function drawPolicy(random: Random, owner: 'key' | 'bucket'): Statement[] {
  const some = (words: string, prefix: string): string[] =>
    shuffle(random, words.split(/\s+/))
      .slice(0, 1 + pick(random, 3))
      .map((word) => prefix + word)
  const statement = (Effect: Statement['Effect']): Statement => ({
    Effect,
    ...(owner === 'bucket' && { Principal: { AWS: [random() < 0.9 ? '*' : USER] } }),
    // MinIO cannot store NotAction in a bucket's policy.
    [owner === 'bucket' || random() < 0.9 ? 'Action' : 'NotAction']: some(ACTIONS, 's3:'),
    Resource: some(RESOURCES, ARN),
    ...(random() < 0.5 && { Condition: CONDITIONS[pick(random, CONDITIONS.length)] as object })
  })
  const effects = [...Array(1 + pick(random, 3)).fill('Allow'), ...Array(pick(random, 3)).fill('Deny')]
  return effects.map(statement)
}

/** Writes go to other keys than reads, so each policy meets the same objects. */
const REQUESTS: Record<string, (s3: S3) => Promise<unknown>> = {
  ListBuckets: async (s3) => (await s3.listBuckets()).Buckets?.length === 1,
  HeadBucket: (s3) => s3.headBucket({ Bucket }),
  GetBucketLocation: (s3) => s3.getBucketLocation({ Bucket }),
  GetBucketPolicy: (s3) => s3.getBucketPolicy({ Bucket }),
  GetBucketVersioning: (s3) => s3.getBucketVersioning({ Bucket }),
  PutBucketTagging: (s3) => s3.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } }),
  GetBucketAcl: (s3) => s3.getBucketAcl({ Bucket }),
  PutBucketAcl: (s3) => s3.putBucketAcl({ Bucket, ACL: 'private' }),
  ListObjectsV2: (s3) => s3.listObjectsV2({ Bucket }),
  'ListObjectsV2 public/': (s3) => s3.listObjectsV2({ Bucket, Prefix: 'public/', MaxKeys: 5 }),
  'ListObjects alice/': (s3) => s3.listObjects({ Bucket, Prefix: 'alice/', MaxKeys: 50 }),
  'ListObjectVersions secret/': (s3) => s3.listObjectVersions({ Bucket, Prefix: 'secret/' }),
  ListMultipartUploads: (s3) => s3.listMultipartUploads({ Bucket })
}
for (const Key of KEYS) {
  const [object, missing] = [Key, Key.replace('/', '/missing/')].map((name) => ({ Bucket, Key: name }))
  const fresh = { Bucket, Key: Key.replace('/', '/new/') }
  const read = (s3: S3, more = {}) =>
    s3.getObject({ Bucket, Key, ...more }).then(({ Body }) => Body?.transformToString())
  Object.assign(REQUESTS, {
    [`GetObject ${Key}`]: read,
    [`GetObject of a version ${Key}`]: (s3: S3) => read(s3, { VersionId: 'null' }),
    [`GetObjectTagging ${Key}`]: (s3: S3) => s3.getObjectTagging(object as typeof fresh),
    [`HeadObject of an absent key ${Key}`]: (s3: S3) => s3.headObject(missing as typeof fresh),
    [`GetObjectAcl ${Key}`]: (s3: S3) => s3.getObjectAcl({ Bucket, Key }),
    [`PutObjectAcl ${Key}`]: (s3: S3) => s3.putObjectAcl({ Bucket, Key, ACL: 'private' }),
    [`PutObject with an ACL ${Key}`]: (s3: S3) => s3.putObject({ ...fresh, Body: 'a', ACL: 'public-read' }),
    [`PutObject ${Key}`]: (s3: S3) => s3.putObject({ ...fresh, Body: 'a' }),
    [`CopyObject ${Key}`]: (s3: S3) => s3.copyObject({ ...fresh, CopySource: `${Bucket}/${KEYS[0]}` }),
    [`DeleteObject ${Key}`]: (s3: S3) => s3.deleteObject(missing as typeof fresh),
    [`DeleteObject of a version ${Key}`]: (s3: S3) =>
      s3.deleteObject({ ...(missing as typeof fresh), VersionId: 'null' })
  })
}

interface Difference {
  owner: 'key' | 'bucket'
  policy: Statement[]
  /** The import has reported that it left out a part of the policy. */
  isIncomplete: boolean
  request: string
  referer: string | undefined
  /** Cairn allows the request, and MinIO does not. */
  isWider: boolean
}

const mentions = ({ policy }: Difference, pattern: RegExp): boolean => pattern.test(JSON.stringify(policy))
const isForVersions = ({ request }: Difference): boolean =>
  /version /.test(request) || /ObjectVersions/.test(request)

/** Where Cairn differs on purpose. None lets a client read or change more than it can in MinIO. */
const EXPLAINED: Record<string, (one: Difference) => boolean> = {
  'Cairn refuses a policy with a part that it cannot enforce, or that has no effect': (one) =>
    !one.isWider && one.request.startsWith('the policy itself'),
  'as in AWS, a policy needs no Version, and one action of a wildcard must fit its statement': (one) =>
    one.isWider && /^the policy itself: .*(valid version|for action '?s3:\w*\*)/s.test(one.request),
  'every read of an object can have encryption headers; MinIO accepts such a condition only for GetObject': (
    one
  ) => one.isWider && /encryption\]' used for action 's3:GetObject(Version|Attributes)'/.test(one.request),
  'as in AWS, a client that may list a key gets 404 and not 403 if it is absent': (one) =>
    one.isWider &&
    one.request.startsWith('HeadObject of an absent key') &&
    mentions(one, /\*|List|NotAction/),
  'an ACL needs its own action too, and an import grants none': (one) =>
    !one.isWider && /acl\b/i.test(one.request),
  'a grant to anyone opens versions only if it names them, and a Deny or NotAction covers them': (one) =>
    !one.isWider && isForVersions(one) && (one.owner === 'bucket' || mentions(one, /Deny|NotAction/)),
  'nobody changes settings without a key, and the import reports a statement that names such an action': (
    one
  ) => !one.isWider && one.owner === 'bucket' && (one.request === 'PutBucketTagging' || one.isIncomplete),
  'a copy sees the tags of its source, which the client may read; MinIO does not': (one) =>
    /^CopyObject/.test(one.request) && mentions(one, /ExistingObjectTag/),
  "in a key's policy a missing value is absent, as in AWS; MinIO takes it for the empty text": (one) =>
    !one.isWider && one.owner === 'key' && mentions(one, /(Referer|versionid)":(true|false|"\*?")/)
}

function clientOf(endpoint: string, id: string | undefined, referer?: string): S3 {
  const s3 = new S3({
    endpoint,
    region: 'us-east-1',
    credentials: { accessKeyId: id ?? '', secretAccessKey: SECRET },
    forcePathStyle: true,
    maxAttempts: endpoint === serving.url ? 1 : 3, // MinIO resets connections after it has refused a body
    ...(id === undefined && { signer: { sign: async <T>(request: T) => request } })
  })
  s3.middlewareStack.add(
    (next) => (args) => {
      Object.assign((args.request as { headers: object }).headers, referer && { referer })
      return next(args)
    },
    { step: 'build' }
  )
  return s3
}

async function isAllowed(response: Promise<unknown>): Promise<boolean> {
  try {
    return (await response) !== false
  } catch (error) {
    const status = error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined
    if (status === 403 || status === 404) return status === 404
    throw error
  }
}

interface Servers {
  minio: string
  cairn: string
  node: CairnNode
  client: Client
  mc(...args: string[]): Promise<string>
  policyFile: string
}

type Installed = Pick<Difference, 'isIncomplete'>

async function copyBucket({ minio, client }: Servers): Promise<Installed> {
  const source = { bucket: Bucket, endpoint: minio, accessKeyId: 'root', secretAccessKey: SECRET }
  let isIncomplete = false
  await client.admin.importBucket(Bucket, {
    source,
    force: true,
    onFinding({ kind, message }) {
      isIncomplete ||= kind === 'omitted' && message.startsWith('policy')
    }
  })
  return { isIncomplete }
}

/** The message of a server that refuses a policy. */
async function refusalOf(stored: Promise<unknown>): Promise<string | undefined> {
  try {
    await stored
    return undefined
  } catch (error) {
    const { name, message } = error as Error
    const isRefusal = name === 'MalformedPolicy' || /Unable to create new policy/.test(message)
    if (isRefusal || CairnError.is(error, 'BAD_REQUEST')) return message
    throw error
  }
}

/** Gives the policy to both servers, and returns their refusals. */
async function install(servers: Servers, owner: Difference['owner'], policy: string) {
  const { minio, cairn, node, mc, policyFile } = servers
  if (owner === 'bucket') {
    const store = (url: string) =>
      refusalOf(clientOf(url, 'root').putBucketPolicy({ Bucket, Policy: policy }))
    const [byMinio, byCairn] = [await store(minio), await store(cairn)]
    await node.buckets.updateSettings(Bucket, ({ policy: _, ...others }) => others)
    return { byMinio, byCairn }
  }
  await writeFile(policyFile, policy)
  const byMinio = await refusalOf(mc('policy', 'create', 's', 'generated', policyFile))
  if ((await keyRingOf(node).find(USER)) !== undefined) await keyRingOf(node).remove(USER)
  return { byMinio, byCairn: await refusalOf(keyRingOf(node).add({ id: USER, secret: SECRET, policy })) }
}

async function compare(servers: Servers, owner: Difference['owner'], count: number, seed: number) {
  const totals = { policies: 0, requests: 0, allowed: 0 }
  const differences: Difference[] = []
  const pairs = [undefined, REFERER].map((referer) => ({
    referer,
    clients: [servers.minio, servers.cairn].map((url) =>
      clientOf(url, owner === 'key' ? USER : undefined, referer)
    )
  }))
  const random = seeded(seed)
  // MinIO refuses many combinations of actions, resources and conditions.
  for (let drawn = 0; totals.policies < count; drawn++) {
    if (drawn > 100 * count) throw new Error('MinIO refuses nearly every policy')
    const policy = drawPolicy(random, owner)
    const Version = owner === 'bucket' && random() < 0.2 ? undefined : '2012-10-17'
    const { byMinio, byCairn } = await install(servers, owner, JSON.stringify({ Version, Statement: policy }))
    if ((byMinio === undefined) !== (byCairn === undefined)) {
      const request = `the policy itself: ${byMinio ?? byCairn}`
      const isWider = byCairn === undefined
      differences.push({ owner, policy, isIncomplete: false, request, referer: undefined, isWider })
    }
    if (byMinio !== undefined || (owner === 'key' && byCairn !== undefined)) continue
    const installed = owner === 'bucket' ? await copyBucket(servers) : { isIncomplete: false }
    totals.policies++
    for (const { referer, clients } of JSON.stringify(policy).includes('Referer')
      ? pairs
      : pairs.slice(0, 1)) {
      for (const [request, send] of Object.entries(REQUESTS)) {
        const [inMinio, inCairn] = await Promise.all(clients.map((s3) => isAllowed(send(s3))))
        totals.requests++
        totals.allowed += Number(inMinio)
        if (inMinio !== inCairn)
          differences.push({ owner, policy, ...installed, request, referer, isWider: inCairn === true })
      }
    }
  }
  console.log(
    `${totals.policies} policies of a ${owner}: ${totals.requests} requests, of which MinIO allows ` +
      `${totals.allowed}; ${differences.length} differences`
  )
  return differences
}

const [count = 100, seed = 1] = process.argv.slice(2).map(Number)
const directory = await mkdtemp(join(tmpdir(), 'cairn-policy-'))
const daemons = createDaemons(directory)
const node = await createNode({ home: ':memory:' })
const { files, buckets } = node
// A ring of its own for each request, because a ring remembers a replaced key for some seconds.
const serving = await serveS3({ files, buckets, keys: { find: (id) => keyRingOf(node).find(id) }, port: 0 })
const api = await serveNode(node, { port: 0, onStop() {} })
try {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const flags = ['--quiet', '--certs-dir', join(directory, 'certs'), '--address', address]
  await daemons.start('minio', ['server', ...flags, join(directory, 'disk')], {
    MINIO_ROOT_USER: 'root',
    MINIO_ROOT_PASSWORD: SECRET,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off'
  })
  const env = { MC_HOST_s: `http://root:${SECRET}@${address}`, MC_CONFIG_DIR: join(directory, 'mc') }
  const mc = (...args: string[]) => run('mc', ['admin', ...args], env)
  const client = createClient({ url: api.url, token: node.token })
  const servers = {
    minio: `http://${address}`,
    cairn: serving.url,
    node,
    client,
    mc,
    policyFile: join(directory, 'json')
  }
  const root = clientOf(servers.minio, 'root')
  await until('MinIO creates a bucket', () => root.createBucket({ Bucket }))
  for (const Key of KEYS)
    await root.putObject({ Bucket, Key, Body: Key, ...(Key === KEYS[0] && { Tagging: 'share=yes' }) })
  await copyBucket(servers)
  await keyRingOf(node).add({ id: 'root', secret: SECRET })
  await mc('user', 'add', 's', USER, SECRET)
  const Statement = [{ Effect: 'Allow', Action: 's3:*', Resource: `${ARN}*` }]
  await install(servers, 'key', JSON.stringify({ Version: '2012-10-17', Statement }))
  await mc('policy', 'attach', 's', 'generated', '--user', USER)

  const differences = [
    ...(await compare(servers, 'key', count, seed)),
    ...(await compare(servers, 'bucket', count, seed))
  ]
  const byReason = Map.groupBy(differences, (one) =>
    Object.keys(EXPLAINED).find((why) => EXPLAINED[why]?.(one))
  )
  for (const [why, { length }] of byReason) console.log(`${length}: ${why ?? 'not explained'}`)
  for (const difference of byReason.get(undefined) ?? []) console.log(JSON.stringify(difference))
  process.exitCode = byReason.has(undefined) ? 1 : 0
} finally {
  await Promise.all([serving.close(), api.close(), daemons.close()])
  await node.stop()
  await rm(directory, { recursive: true, force: true })
}
