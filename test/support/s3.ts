/** S3 endpoints and clients for tests with real nodes. */
import { S3Client } from '@aws-sdk/client-s3'
import type { S3Key } from '@cairn/client'
import { eventually } from './eventually.ts'
import { type Node, READY_MS } from './nodes.ts'

/** Flags that make `cairn start` serve S3 on a free port. */
export const WITH_S3 = ['--s3', '--s3-port', '0']

export async function s3Of(node: Node): Promise<string> {
  return await eventually(`${node.name} serves S3`, READY_MS, () => {
    return node.events.find(({ event }) => event === 's3')?.url as string | undefined
  })
}

/** A client for this node only. It never retries, because retries would hide a request's outcome. */
export async function s3ClientOf(node: Node, { id, secret }: S3Key): Promise<S3Client> {
  return new S3Client({
    endpoint: await s3Of(node),
    region: 'cairn',
    credentials: { accessKeyId: id, secretAccessKey: secret },
    forcePathStyle: true,
    maxAttempts: 1
  })
}
