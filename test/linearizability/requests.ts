/** Operations as S3 requests. Nothing is retried, because a retry would hide the outcome of a request. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { type Endpoint, sign } from '../../scripts/bench/s3-client.ts'
import { type Call, nowUs, type Operation } from './history.ts'

/** Long enough that abandoned requests do not pile up on a slow machine. */
const TIMEOUT_MS = 30_000
/** Shorter than the server's idle timeout, so that no request meets a closing connection. */
const IDLE_MS = 2_000
/** One value in 16 is padded to this size, at which its bytes do not travel with the commit. */
const LARGE_BYTES = 300_000

const REFUSALS = ['PreconditionFailed', 'NoSuchKey', 'BucketNotEmpty', 'NoSuchUpload', 'InvalidPart']

const agent = new Agent({ keepAlive: true, timeout: IDLE_MS })
/** The value of each ETag that was ever sent. Those of multipart uploads begin with `m`. */
const values = new Map<string, string>()

const bodyOf = (value: string): string => (hash('md5', value)[0] === '0' ? value.padEnd(LARGE_BYTES) : value)
const partEtagOf = (value: string): string => hash('md5', bodyOf(value))

function etagOf(value: string): string {
  const part = partEtagOf(value)
  return value.startsWith('m') ? `${hash('md5', Buffer.from(part, 'hex'))}-1` : part
}

/** Performs the call. Any failure gives the outcome `unknown`, and an `error`. */
export async function perform(endpoint: Endpoint, call: Call): Promise<Operation> {
  if (call.value !== undefined) values.set(etagOf(call.value), call.value)
  const [method, path, body = ''] = requestOf(call)
  const url = new URL(call.type === 'list-buckets' ? '/' : `/${call.bucket}${path}`, endpoint.url)
  const headers = { ...sign(endpoint, method, url), ...conditionOf(call), 'content-length': body.length }
  const startUs = nowUs()
  try {
    const sent = request(url, { method, headers, agent, signal: AbortSignal.timeout(TIMEOUT_MS) }).end(body)
    sent.on('error', () => {}) // after the response has begun, reading its body reports the error
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return { ...call, ...resultOf(call, response, await text(response)), startUs, endUs: nowUs() }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return { ...call, outcome: 'unknown', error: code ?? message, startUs, endUs: nowUs() }
  }
}

function requestOf({ type, key, value = '', upload }: Call): [method: string, path: string, body?: string] {
  switch (type) {
    case 'create-bucket':
      return ['PUT', '']
    case 'head-bucket':
      return ['HEAD', '']
    case 'list-buckets':
      return ['GET', '']
    case 'delete-bucket':
      return ['DELETE', '']
    case 'list':
      return ['GET', '?list-type=2']
    case 'get':
      return ['GET', `/${key}`]
    case 'put':
      return ['PUT', `/${key}`, bodyOf(value)]
    case 'delete':
      return ['DELETE', `/${key}`]
    case 'create-upload':
      return ['POST', `/${key}?uploads=`]
    case 'upload-part':
      return ['PUT', `/${key}?partNumber=1&uploadId=${upload}`, bodyOf(value)]
    case 'complete-upload': {
      const part = `<Part><PartNumber>1</PartNumber><ETag>${partEtagOf(value)}</ETag></Part>`
      const body = `<CompleteMultipartUpload>${part}</CompleteMultipartUpload>`
      return ['POST', `/${key}?uploadId=${upload}`, body]
    }
  }
}

function conditionOf(call: Call): Record<string, string> {
  if (call.if === undefined) return {}
  return call.if === 'absent' ? { 'if-none-match': '*' } : { 'if-match': `"${etagOf(call.if)}"` }
}

type Result = Pick<Operation, 'outcome' | 'value' | 'listing' | 'upload' | 'error'>

function resultOf(
  { type, bucket }: Call,
  { statusCode = 0, headers }: IncomingMessage,
  body: string
): Result {
  const code = textOf(body, 'Code')
  if (code === 'NoSuchBucket' || (type === 'head-bucket' && statusCode === 404))
    return { outcome: 'no-bucket' }
  if (code === 'NoSuchKey' && type === 'get') return { outcome: 'ok', value: '' }
  if (REFUSALS.includes(code)) return { outcome: 'refused' }
  // A slow response reports its error after the status 200.
  if (statusCode >= 300 || code !== '')
    return { outcome: 'unknown', error: `${statusCode} ${code}: ${textOf(body, 'Message')}` }
  if (type === 'list-buckets')
    return { outcome: body.includes(`<Name>${bucket}</Name>`) ? 'ok' : 'no-bucket' }
  if (type === 'create-upload') return { outcome: 'ok', upload: textOf(body, 'UploadId') }
  if (type === 'list') {
    const entries = body.split('<Contents>').slice(1)
    const pairs = entries.map((entry) => [textOf(entry, 'Key'), valueFor(textOf(entry, 'ETag'))])
    return { outcome: 'ok', listing: Object.fromEntries(pairs) }
  }
  if (type !== 'get') return { outcome: 'ok' }
  const value = valueFor(headers.etag ?? '')
  return { outcome: 'ok', value: body === bodyOf(value) ? value : `the wrong bytes for ${value}` }
}

function valueFor(quotedEtag: string): string {
  return values.get(/[0-9a-f]{32}(-1)?/.exec(quotedEtag)?.[0] ?? '') ?? `the foreign ETag ${quotedEtag}`
}

function textOf(xml: string, element: string): string {
  return new RegExp(`<${element}>(.*?)</${element}>`, 's').exec(xml)?.[1] ?? ''
}
