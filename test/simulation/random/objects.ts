/** Objects in a random run, written through S3 and the library. A target is the object's path. */
import { createRandom } from '../machine/random.ts'
import type { Host } from '../scenario/host.ts'
import { nextRunning, type Run } from './run.ts'
import { BUCKET, type ObjectWork, VERSIONED_BUCKET } from './steps.ts'
import { attempt, remove, type Writer, write } from './write.ts'

const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'

/** Resolves to the copies that the acknowledgement stands for. Rejects if there is none. */
type Send = (writer: Writer, key: string, body: Buffer) => Promise<number>

export async function playObjectWork(writer: Writer, work: ObjectWork): Promise<void> {
  const { run, host, label } = writer
  const target = `${BUCKET}/${work.key}`
  const body = createRandom(label).bytes('bytes' in work ? work.bytes : 0)
  switch (work.type) {
    case 's3-put':
      return await putObject(writer, work.key, body)
    case 's3-multipart':
      return await putObject(writer, work.key, body, sendInParts)
    case 'library-put':
      return await putObject(writer, work.key, body, sendByLibrary)
    case 's3-race':
      return await race(writer, work.key, body)
    case 's3-version':
      return await addVersion(writer, work.key, body)
    case 's3-get':
      return void (await readObject(run, host, target))
    case 's3-delete':
      return await deleteObject(writer, target)
    case 's3-delete-version': {
      const oldest = [...run.oracle.histories].find(
        ([path, { current }]) => isVersion(path) && current.content
      )
      return oldest && (await deleteObject(writer, oldest[0]))
    }
    case 'trash':
      return await remove(writer, target)
  }
}

export function isVersion(target: string): boolean {
  return target.startsWith(`${VERSIONED_BUCKET}/`)
}

export function putObject(writer: Writer, key: string, body: Buffer, send: Send = sendByS3): Promise<void> {
  return write(writer, `${BUCKET}/${key}`, { files: { body } }, () =>
    attempt(writer.run, send(writer, key, body))
  )
}

export function deleteObject(writer: Writer, target: string): Promise<void> {
  return write(writer, target, undefined, async () => {
    const response = await attempt(writer.run, writer.host.s3('DELETE', `/${target}`, { status: 204 }))
    return response && 0
  })
}

/** A node that has recovered alone has forgotten the others, so one copy is all that its network can have. */
function promisedByS3({ run, host }: Writer): number {
  return host === run.splitOff ? 1 : run.oracle.majority
}

const sendByS3: Send = async (writer, key, body) => {
  await writer.host.s3('PUT', `/${BUCKET}/${key}`, { body })
  return promisedByS3(writer)
}

/** With a single part, because all others must have 5 MiB. */
const sendInParts: Send = async (writer, key, body) => {
  const { host } = writer
  const path = `/${BUCKET}/${key}`
  const [, id] = /<UploadId>(.*)<\/UploadId>/.exec(`${(await host.s3('POST', `${path}?uploads`)).body}`) ?? []
  const { headers } = await host.s3('PUT', `${path}?partNumber=1&uploadId=${id}`, { body })
  const part = `<Part><PartNumber>1</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`
  const list = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`
  const completed = await host.s3('POST', `${path}?uploadId=${id}`, { body: list })
  if (completed.body.includes('<Error>')) throw new Error(`${completed.body}`)
  return promisedByS3(writer)
}

const sendByLibrary: Send = async ({ host }, key, body) => {
  const put = await host.withClient(`put ${BUCKET}/${key}`, (client) => client.bucket(BUCKET).put(key, body))
  return put.replicas
}

/** Two nodes write one key at once. Either may win, but from then on all nodes must agree on the winner. */
async function race(writer: Writer, key: string, body: Buffer): Promise<void> {
  const { run, host, label } = writer
  const target = `${BUCKET}/${key}`
  const rival = { run, host: nextRunning(run, host), label: `${label}, second writer` }
  const rivalBody = createRandom(rival.label).bytes(body.length)
  await run.oracle
    .historyOf(target)
    .concurrently(() => Promise.all([putObject(writer, key, body), putObject(rival, key, rivalBody)]))
  for (const reader of [rival.host, host]) if (reader.isRunning) await readObject(run, reader, target)
}

/** Each version is a target of its own, which is written once. Without an answer it has no known id. */
async function addVersion(writer: Writer, key: string, body: Buffer): Promise<void> {
  const { run, host } = writer
  const path = `${VERSIONED_BUCKET}/${key}`
  const response = run.hasVersions && (await attempt(run, host.s3('PUT', `/${path}`, { body })))
  if (!response) return
  const target = `${path}?versionId=${response.headers.get('x-amz-version-id')}`
  await write(writer, target, { files: { body } }, async () => promisedByS3(writer))
}

export async function createVersionedBucket(run: Run, host: Host): Promise<void> {
  await host.s3('PUT', `/${VERSIONED_BUCKET}`)
  await host.s3('PUT', `/${VERSIONED_BUCKET}?versioning`, { body: VERSIONING })
  run.hasVersions = true
}

/** Resolves to the reason if the read fails. */
export async function readObject(run: Run, host: Host, target: string): Promise<string | undefined> {
  const response = await attempt(run, host.s3('GET', `/${target}`, { status: 'any' }))
  if (response?.status !== 200 && response?.status !== 404)
    return `${response?.body ?? 'the connection failed'}`
  run.oracle.checkRead(target, response.status === 200 ? { body: response.body } : undefined)
  return undefined
}
