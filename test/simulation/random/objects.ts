/** Objects in a random run, written through S3 and the library. A target is the object's path. */

import { hash } from 'node:crypto'
import { createRandom } from '../machine/random.ts'
import type { Content } from '../oracle/census.ts'
import { DATA_DIRECTORY, type Host } from '../scenario/host.ts'
import { abortUpload, uploadInParts } from './multipart.ts'
import { isUnknownToSmallSide } from './recovered-states.ts'
import type { Run } from './run.ts'
import { BUCKET, KEYS, type ObjectWork, VERSIONED_BUCKET } from './steps.ts'
import { attempt, type Writer, write } from './write.ts'

const BLOCK_BYTES = 1024 * 1024
/** Every part but the last must have 5 MiB. */
const BLOCKS_PER_PART = 5
/** Only a version with a retention needs it. */
const BYPASS = { 'x-amz-bypass-governance-retention': 'true' }

export async function playObjectWork(writer: Writer, work: ObjectWork): Promise<void> {
  const { run, host, label } = writer
  const target = `${BUCKET}/${work.key}`
  const random = createRandom(label)
  const body = random.bytes('bytes' in work ? work.bytes : 0)
  switch (work.type) {
    case 's3-put':
      return await putObject(writer, target, body)
    case 's3-multipart':
      return await writeByS3(writer, target, objectOf(run, body), () =>
        uploadInParts(host, target, [{ body }])
      )
    case 's3-parts': {
      // The first part repeats one block, which saves CPU time.
      const block = random.bytes(BLOCK_BYTES)
      const parts = [Buffer.concat(Array(BLOCKS_PER_PART).fill(block)), body]
      const content = { ...objectOf(run, Buffer.concat(parts)), blocks: [block, body] }
      const requests = parts.map((part) => ({ body: part }))
      return await writeByS3(writer, target, content, () => uploadInParts(host, target, requests))
    }
    case 's3-abort':
      run.oracle.beginUpload({ label, content: objectOf(run, body) })
      return await attempt(run, abortUpload(host, target, body))
    case 'library-put':
      return await write(writer, target, objectOf(run, body), () =>
        attempt(run, putByLibrary(writer, work.key, body))
      )
    case 's3-copy':
    case 's3-copy-part':
      return await copy(writer, work)
    case 's3-get':
      return void (await readObject(run, host, target))
    case 's3-delete':
      return await deleteObject(writer, target)
    case 's3-delete-many':
      return await write(writer, target, undefined, () => attempt(run, deleteInBatch(host, work.key)))
  }
}

export function isVersion(target: string): boolean {
  return target.startsWith(`${VERSIONED_BUCKET}/`)
}

export function objectOf({ network }: Run, body: Buffer): Content {
  return { files: { body }, isEncrypted: network.buckets === 'encrypted' }
}

/** The body of a request, with the digest that some operations require. */
export function withMd5(body: string | Buffer, headers: Record<string, string> = {}) {
  return { body, headers: { ...headers, 'content-md5': hash('md5', body, 'base64') } }
}

/** @param send rejects unless the write is acknowledged */
export function writeByS3(
  writer: Writer,
  target: string,
  content: Content,
  send: () => Promise<unknown>
): Promise<void> {
  const { run, host } = writer
  // A node that has recovered alone has forgotten the others, so one copy is all that its network can have.
  const promised = host === run.splitOff ? 1 : run.oracle.majority
  return write(writer, target, content, () =>
    attempt(
      run,
      send().then(() => promised)
    )
  )
}

export function putObject(writer: Writer, target: string, body: Buffer): Promise<void> {
  return writeByS3(writer, target, objectOf(writer.run, body), () =>
    writer.host.s3('PUT', `/${target}`, { body })
  )
}

export function deleteObject(writer: Writer, target: string): Promise<void> {
  const { run, host } = writer
  return write(writer, target, undefined, async () => {
    const response = await attempt(run, host.s3('DELETE', `/${target}`, deletionOf(run, target)))
    return response && 0
  })
}

export function deletionOf({ hasObjectLock }: Run, target: string) {
  return { status: 204, headers: hasObjectLock && isVersion(target) ? BYPASS : {} }
}

async function deleteInBatch(host: Host, key: string): Promise<number> {
  const request = withMd5(`<Delete><Object><Key>${key}</Key></Object></Delete>`)
  const { body } = await host.s3('POST', `/${BUCKET}?delete`, request)
  if (!body.includes('<Deleted>')) throw new Error(`${body}`)
  return 0
}

async function putByLibrary({ run, host }: Writer, key: string, body: Buffer): Promise<number> {
  const secretOf = () => Buffer.from(`${host.readFiles(`${DATA_DIRECTORY}/keys`).secret}`.trim(), 'hex')
  const options = run.network.buckets === 'encrypted' ? { secrets: [secretOf()] } : {}
  const put = await host.withClient(
    `put ${BUCKET}/${key}`,
    (client) => client.bucket(BUCKET).put(key, body),
    options
  )
  return put.replicas
}

/** Copies the preceding key. The condition makes the copy fail if a late write changes its source. */
async function copy(writer: Writer, { type, key }: ObjectWork): Promise<void> {
  const { run, host } = writer
  const source = `${BUCKET}/${KEYS.at(KEYS.indexOf(key) - 1)}`
  const target = `${BUCKET}/${key}`
  const read = await attempt(run, host.s3('GET', `/${source}`))
  if (read === undefined) return
  const { content } = run.oracle.checkRead(source, { body: read.body })
  const headers = {
    'x-amz-copy-source': `/${source}`,
    'x-amz-copy-source-if-match': read.headers.get('etag')!
  }
  await writeByS3(writer, target, content!, async () => {
    if (type === 's3-copy-part') return await uploadInParts(host, target, [{ headers }])
    const { body } = await host.s3('PUT', `/${target}`, { headers })
    if (body.includes('<Error>')) throw new Error(`${body}`)
  })
}

/** Resolves to the reason if the read fails. */
export async function readObject(run: Run, host: Host, target: string): Promise<string | undefined> {
  const response = await attempt(run, host.s3('GET', `/${target}`, { status: 'any' }))
  if (response?.status !== 200 && response?.status !== 404)
    return `${response?.body ?? 'the connection failed'}`
  const lacksBucket = response.status === 404 && response.body.includes('NoSuchBucket')
  if (lacksBucket && (await isUnknownToSmallSide(run, host, target.split('/')[0]!))) return `${response.body}`
  run.oracle.checkRead(target, response.status === 200 ? { body: response.body } : undefined)
  return undefined
}
