/**
 * Compares Cairn's access decisions with those of a real MinIO, on generated policies. `minio` and `mc` must
 * be on the PATH. Keys get the same policy file on both sides, and a bucket's policy reaches Cairn by an
 * import. Every difference must have an entry in `EXPLAINED`.
 * Usage: `node scripts/bootstrap.mjs scripts/policy-check.ts [POLICIES] [SEED]`.
 */
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3, S3ServiceException } from '@aws-sdk/client-s3'
import { type Client, createClient } from '@cairn/client'
import { pick, type Random, seeded, shuffle } from '@cairn/core'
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
  ListBucketMultipartUploads GetBucketPolicy GetBucketVersioning PutBucketTagging ListAllMyBuckets`
const RESOURCES = `* photos photos* photos/* photos/public/* photos/*/a photos/secre?/*
  photos/\${aws:username}/*`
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

/** Where Cairn differs on purpose. An imported bucket never allows more. */
const EXPLAINED: Record<string, (one: Difference) => boolean> = {
  'a grant to anyone opens versions only if it names them, and a Deny or NotAction covers them': (one) =>
    !one.isWider && isForVersions(one) && (one.owner === 'bucket' || mentions(one, /Deny|NotAction/)),
  'nobody changes settings without a key, and the import reports a statement that names such an action': (
    one
  ) => !one.isWider && one.owner === 'bucket' && (one.request === 'PutBucketTagging' || one.isIncomplete),
  'a key with DeleteObjectVersion deletes versions, as in AWS; MinIO demands DeleteObject too': (one) =>
    one.isWider &&
    one.owner === 'key' &&
    /^DeleteObject of/.test(one.request) &&
    mentions(one, /DeleteObjectVersion/),
  'ExistingObjectTag also sees the source of a copy and an object that is replaced; MinIO sees neither': (
    one
  ) =>
    (one.owner === 'key' || !one.isWider) &&
    /^(Put|Copy)Object/.test(one.request) &&
    mentions(one, /ExistingObjectTag/),
  "in a key's policy a missing Referer is absent, as in AWS; MinIO takes it for the empty text": (one) =>
    one.owner === 'key' && one.referer === undefined && mentions(one, /Referer":(true|false|"\*?")/)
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
  await client.importBucket(Bucket, {
    source,
    force: true,
    onFinding({ kind, message }) {
      isIncomplete ||= kind === 'omitted' && message.startsWith('policy')
    }
  })
  return { isIncomplete }
}

/** Undefined if MinIO refuses the policy. */
async function install(
  servers: Servers,
  owner: Difference['owner'],
  policy: string
): Promise<Installed | undefined> {
  const { minio, node, mc, policyFile } = servers
  if (owner === 'bucket') {
    const stored = clientOf(minio, 'root').putBucketPolicy({ Bucket, Policy: policy })
    const refusal = await stored.then(() => undefined).catch((error: Error) => error)
    if (refusal?.name === 'MalformedPolicy') return undefined
    if (refusal !== undefined) throw refusal
    await node.buckets.updateSettings(Bucket, ({ policy: _, ...others }) => others)
    return await copyBucket(servers)
  }
  await writeFile(policyFile, policy)
  const refusal = await mc('policy', 'create', 's', 'generated', policyFile).then(() => '', String)
  if (/Unable to create new policy/.test(refusal)) return undefined
  if (refusal !== '') throw new Error(refusal)
  await keyRingOf(node).remove(USER)
  await keyRingOf(node).add({ id: USER, secret: SECRET, policy })
  return { isIncomplete: false }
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
    const installed = await install(
      servers,
      owner,
      JSON.stringify({ Version: '2012-10-17', Statement: policy })
    )
    if (installed === undefined) continue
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
