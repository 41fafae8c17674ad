/** An S3 server on in-memory files and buckets, with an AWS SDK client. */
import { CreateBucketCommand, S3Client, S3ServiceException } from '@aws-sdk/client-s3'
import type { Buckets } from '@cairn/node'
import type { ServeS3Options, ServingS3 } from '../../src/s3/serve.ts'
import type { Access } from '../../src/s3/signature-v4.ts'
import { createMemoryBuckets, createMemoryFiles, type MemoryFiles } from './memory.ts'
import { serveS3 } from './splitting.ts'

export const KEY = 'CKTEST'
export const SECRET = 'secret'

function keyWith(allowed: string[], denied: string[] = []): Access {
  const Resource = 'arn:aws:s3:::photos/*'
  const denials = denied.map((Action) => ({ Effect: 'Deny', Action, Resource: 'arn:aws:s3:::photos' }))
  const Statement = [{ Effect: 'Allow', Action: allowed, Resource }, ...denials]
  return { secret: SECRET, readOnly: false, policy: JSON.stringify({ Statement }) }
}

const ACCESS: Readonly<Record<string, Access>> = {
  [KEY]: { secret: SECRET, readOnly: false },
  READER: { secret: SECRET, readOnly: true },
  PHOTOS: { secret: SECRET, readOnly: false, buckets: ['photos'] },
  ADDER: { secret: SECRET, readOnly: false, noDelete: true },
  LOGS: { secret: SECRET, readOnly: false, prefix: 'logs/' },
  OBJECTS: { secret: SECRET, readOnly: false, objectsOnly: true },
  APP: keyWith(['s3:*'], ['s3:PutBucketPolicy', 's3:GetBucketPolicy']),
  WILDCARD: keyWith(['s3:PutObject*', 's3:GetObject*', 's3:DeleteObjectVersion']),
  IAM: keyWith(['s3:PutObject', 's3:PutObjectAcl'], ['s3:PutBucketPolicy']),
  ADMIN: keyWith(['s3:*']),
  // As MinIO's guides write it: the resource of the objects also covers the listing.
  HOME: {
    secret: SECRET,
    readOnly: false,
    policy: JSON.stringify({
      Statement: [
        { Effect: 'Allow', Action: ['s3:*Object', 's3:ListBucket'], Resource: 'arn:aws:s3:::photos/*' },
        { Effect: 'Deny', Action: 's3:*Object', NotResource: `arn:aws:s3:::photos/\${aws:username}/*` },
        { Effect: 'Allow', Action: 'admin:*' }
      ]
    })
  }
}

export interface TestS3 {
  files: MemoryFiles
  buckets: Buckets
  serving: ServingS3
  client: S3Client
  /** A client with another access key, or for another node's URL. */
  clientOf(key: string, url?: string): S3Client
  /** Another node on the same files and buckets. */
  another(): Promise<ServingS3>
  bugs: unknown[]
}

export async function withS3(
  work: (s3: TestS3) => Promise<void>,
  options: Partial<ServeS3Options> = {}
): Promise<void> {
  const files = createMemoryFiles()
  const buckets = createMemoryBuckets(options.now)
  const bugs: unknown[] = []
  const open: { close(): Promise<void> }[] = []
  const clients: S3Client[] = []
  const another = async (): Promise<ServingS3> => {
    const keys = { find: async (id: string) => ACCESS[id] }
    const onBug = (error: unknown): void => void bugs.push(error)
    const serving = await serveS3({ files, buckets, keys, port: 0, onBug, ...options })
    open.push(serving)
    return serving
  }
  const serving = await another()
  const clientOf = (accessKeyId: string, endpoint = serving.url): S3Client => {
    const credentials = { accessKeyId, secretAccessKey: SECRET }
    const client = new S3Client({
      endpoint,
      region: 'cairn',
      credentials,
      forcePathStyle: true,
      maxAttempts: 1
    })
    clients.push(client)
    return client
  }
  try {
    await work({ files, buckets, serving, client: clientOf(KEY), clientOf, another, bugs })
  } finally {
    for (const client of clients) client.destroy()
    for (const each of open) await each.close()
  }
  if (bugs.length > 0) throw bugs[0]
}

/** A request's error code, or its status if the response has no body. `none` on success. */
export async function codeOf(answer: Promise<unknown>): Promise<string> {
  try {
    await answer
    return 'none'
  } catch (error) {
    if (error instanceof S3ServiceException)
      return error.name === 'Unknown' ? String(error.$metadata.httpStatusCode) : error.name
    throw error
  }
}

/** An S3 fixture that already has the bucket `photos`. */
export function withBucket(work: (s3: TestS3) => Promise<void>): () => Promise<void> {
  return () =>
    withS3(async (s3) => {
      await s3.client.send(new CreateBucketCommand({ Bucket: 'photos' }))
      await work(s3)
    })
}
