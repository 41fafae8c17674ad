/** The work of users in a random run. Any operation may fail; the oracle checks the successful ones. */
import { createRandom } from '../machine/random.ts'
import type { Version } from '../oracle/history.ts'
import { MAJORITY, REPLICAS } from '../oracle/oracle.ts'
import type { Files, Host } from '../scenario/host.ts'
import { verdictOf } from '../scenario/network.ts'
import { BACKUP, BUCKET, type Work } from './plan.ts'
import type { Run } from './run.ts'

const FILES_PER_FOLDER = 4
const FILE_BYTES = 8_000
/** More than a node of 32 MiB can take. */
const LARGE_FILES = 36
const LARGE_FILE_BYTES = 1024 * 1024
const EXIT_UNDER_REPLICATED = 6

/** Resolves to the copies that the acknowledgement stands for, or to undefined if there was none. */
type Send = (version: Version) => Promise<number | undefined>

async function write(run: Run, target: string, version: Version, send: Send): Promise<void> {
  run.oracle.beginWrite(target, version)
  const promised = await send(version)
  if (promised !== undefined) run.oracle.acknowledge(target, version, promised)
}

/** A failed connection or library call leaves the outcome unknown. A failed check is not caught here. */
function attempt<T>(run: Run, operation: PromiseLike<T>): PromiseLike<T | undefined> {
  return operation.then(undefined, (error: Error) => void run.sim.record(`  failed: ${error.message}`))
}

function changedFolder(
  previous: Files | undefined,
  change: 'none' | 'one-file' | 'large',
  label: string
): Files {
  const random = createRandom(label)
  const draw = (count: number, bytes: number): Files =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`part${i % 2}/f${i}`, random.bytes(bytes)]))
  if (change === 'large') return draw(LARGE_FILES, LARGE_FILE_BYTES)
  if (previous === undefined) return draw(FILES_PER_FOLDER, FILE_BYTES)
  if (change === 'none') return previous
  const unchanged = Object.entries(previous).slice(0, FILES_PER_FOLDER)
  return { ...Object.fromEntries(unchanged), ...draw(1, FILE_BYTES) }
}

export function storeFolder(run: Run, host: Host, name: string, files: Files, label: string): Promise<void> {
  run.folders.set(name, files)
  host.writeFiles(`/${name}`, files)
  return write(run, name, { label, content: { files } }, async ({ content }) => {
    const command = name === BACKUP ? `backup /${name} --keep-last 2` : `put /${name}`
    const { exit, stdout } = await host.cairn(`${command} --name ${name} --json`, { exit: 'any' })
    const results = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))
    const { cid, ref, replicas } = results.find((result) => 'cid' in result) ?? {}
    content!.root = cid
    if (exit === 0) return REPLICAS
    return exit === EXIT_UNDER_REPLICATED && ref !== undefined ? replicas : undefined
  })
}

export function putObject(run: Run, host: Host, key: string, body: Buffer, label: string, send = s3Put) {
  const version = { label, content: { files: { body } } }
  return write(run, `${BUCKET}/${key}`, version, async () => await attempt(run, send(host, key, body)))
}

async function s3Put(host: Host, key: string, body: Buffer): Promise<number | undefined> {
  await host.s3('PUT', `/${BUCKET}/${key}`, { body })
  return MAJORITY
}

/** With a single part, because all others must have 5 MiB. */
async function s3Multipart(host: Host, key: string, body: Buffer): Promise<number | undefined> {
  const path = `/${BUCKET}/${key}`
  const [, id] = /<UploadId>(.*)<\/UploadId>/.exec(`${(await host.s3('POST', `${path}?uploads`)).body}`) ?? []
  const { headers } = await host.s3('PUT', `${path}?partNumber=1&uploadId=${id}`, { body })
  const part = `<Part><PartNumber>1</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`
  const list = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`
  const completed = await host.s3('POST', `${path}?uploadId=${id}`, { body: list })
  return completed.body.includes('<Error>') ? undefined : MAJORITY
}

async function libraryPut(host: Host, key: string, body: Buffer): Promise<number | undefined> {
  const { replicas } = await host.withClient(`put ${BUCKET}/${key}`, (client) =>
    client.bucket(BUCKET).put(key, body)
  )
  return replicas
}

/** Resolves to the reason if the read fails. */
export async function readObject(run: Run, host: Host, key: string): Promise<string | undefined> {
  const response = await attempt(run, host.s3('GET', `/${BUCKET}/${key}`, { status: 'any' }))
  if (response?.status !== 200 && response?.status !== 404)
    return `${response?.body ?? 'the connection failed'}`
  run.oracle.checkRead(`${BUCKET}/${key}`, response.status === 200 ? { body: response.body } : undefined)
  return undefined
}

export async function playWork(run: Run, host: Host, work: Work, label: string): Promise<void> {
  const deletion = { label, content: undefined }
  const remove = (target: string) =>
    write(run, target, deletion, async () =>
      (await host.cairn(`rm ${target}`, { exit: 'any' })).exit === 0 ? 0 : undefined
    )
  switch (work.type) {
    case 'put':
    case 'backup': {
      const name = work.type === 'put' ? work.name : BACKUP
      return await storeFolder(
        run,
        host,
        name,
        changedFolder(run.folders.get(name), work.change, label),
        label
      )
    }
    case 's3-put':
    case 's3-multipart':
    case 'library-put': {
      const send = { 's3-put': s3Put, 's3-multipart': s3Multipart, 'library-put': libraryPut }[work.type]
      return await putObject(run, host, work.key, createRandom(label).bytes(work.bytes), label, send)
    }
    case 's3-get':
      return void (await readObject(run, host, work.key))
    case 's3-delete':
      return await write(run, `${BUCKET}/${work.key}`, deletion, async () => {
        const response = await attempt(run, host.s3('DELETE', `/${BUCKET}/${work.key}`, { status: 204 }))
        return response && 0
      })
    case 'trash':
      return await remove(`${BUCKET}/${work.key}`)
    case 'remove':
      return await remove(work.name)
    case 'gc':
      return void (await host.cairn('gc --now', { exit: 'any' }))
    case 'status':
      if ((await attempt(run, verdictOf(host))) === 'healthy') run.oracle.checkHealthy(host, 1)
  }
}
