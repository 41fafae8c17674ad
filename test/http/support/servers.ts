/**
 * One in-memory node with all its HTTP servers, a plain and an encrypted bucket, and raw requests to them.
 */
import { createHmac } from 'node:crypto'
import { connect } from 'node:net'
import { type CairnNode, createNode } from '@cairn/node'
import { serveFiles, serveNode, serveS3 } from '../../../packages/gateway/test/support/splitting.ts'
import { eventually } from '../../support/eventually.ts'

export const BUCKETS = ['plain', 'encrypted'] as const
export const KEY = { accessKeyId: 'CKTEST', secretAccessKey: 'secret' }
/** Deadline for a node to finish what its clients have abandoned. */
const SETTLE_MS = 30_000

export interface Servers {
  node: CairnNode
  urls: Record<'api' | 'files' | 's3', string>
  /** Waits until every put of a plain file has failed, or has been released. */
  untilReleased(): Promise<unknown>
}

/** Fails if a server reports a bug. */
export async function withServers(work: (servers: Servers) => Promise<void>): Promise<void> {
  const secrets = [new Uint8Array(32).fill(1)]
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 }, secrets })
  const bugs: unknown[] = []
  const options = { port: 0, onBug: (error: unknown) => void bugs.push(error) }
  const keys = { find: async () => ({ secret: KEY.secretAccessKey, readOnly: false }) }
  const held = countHeldFiles(node)
  const api = await serveNode(node, { ...options, onStop: () => {} })
  const files = await serveFiles(node, options)
  const s3 = await serveS3({ ...options, files: node.files, buckets: node.buckets, keys })
  try {
    for (const bucket of BUCKETS) await node.buckets.create(bucket, { encrypt: bucket === 'encrypted' })
    const untilReleased = () =>
      eventually('all files are released', SETTLE_MS, () => held() === 0 || undefined)
    await work({ node, urls: { api: api.url, files: files.url, s3: s3.url }, untilReleased })
  } finally {
    for (const serving of [api, files, s3]) await serving.close()
    await node.stop()
  }
  if (bugs.length > 0) throw bugs[0]
}

function countHeldFiles({ files }: CairnNode): () => number {
  const { put } = files
  let held = 0
  files.put = async (...args) => {
    held++
    try {
      const file = await put(...args)
      return { ...file, release: () => file.release().finally(() => held--) }
    } catch (error) {
      held--
      throw error
    }
  }
  return () => held
}

/** Signature Version 2 covers no byte of a body, so only the reader can notice that one is missing. */
export const signV2 = (text: string): string =>
  createHmac('sha1', KEY.secretAccessKey).update(text).digest('base64')

export function presigned(method: string, path: string): string {
  const Expires = `${Math.floor(Date.now() / 1_000) + 3_600}`
  const Signature = signV2(`${method}\n\n\n${Expires}\n${path}`)
  const query = new URLSearchParams({ AWSAccessKeyId: KEY.accessKeyId, Expires, Signature })
  return `${path}${path.includes('?') ? '&' : '?'}${query}`
}

export interface RawRequest {
  method: string
  url: string
  headers?: Record<string, string>
  body: Buffer
}

/** The bytes of a request. With `chunks`, which make up its body, it declares no length. */
export function messageOf({ method, url, headers, body }: RawRequest, chunks?: Buffer[]): Buffer {
  const { host, pathname, search } = new URL(url)
  const framing = chunks ? { 'transfer-encoding': 'chunked' } : { 'content-length': body.length }
  const fields = Object.entries({ host, connection: 'close', ...framing, ...headers })
  const head = [`${method} ${pathname}${search} HTTP/1.1`, ...fields.map((field) => field.join(': '))]
  const framed =
    chunks && [...chunks, ''].flatMap((chunk) => [`${chunk.length.toString(16)}\r\n`, chunk, '\r\n'])
  return Buffer.concat(
    [`${head.join('\r\n')}\r\n\r\n`, ...(framed ?? [body])].map((part) => Buffer.from(part))
  )
}

/**
 * Resolves to what was received when the connection closes.
 * @param bytesMax the client disconnects once it has received so much
 */
export function exchange(url: string, message: Buffer, bytesMax = Number.POSITIVE_INFINITY): Promise<string> {
  const { hostname, port } = new URL(url)
  const socket = connect(Number(port), hostname).setEncoding('latin1')
  let response = ''
  socket.write(message)
  if (bytesMax === 0) socket.end()
  socket.on('data', (text) => {
    response += text
    if (response.length >= bytesMax) socket.destroy()
  })
  return new Promise((resolve, reject) => socket.on('error', reject).on('close', () => resolve(response)))
}
