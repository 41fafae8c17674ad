/**
 * A minimal S3 client: path-style requests on persistent connections, Signature V4 with an unsigned payload.
 * An SDK or rclone uses more CPU per request than the servers do, which would hide their differences.
 */
import { createHmac, hash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { exchange } from './http-client.ts'

export const REGION = 'us-east-1'
export const BUCKET = 'bench'
const PAYLOAD = 'UNSIGNED-PAYLOAD'

export interface Endpoint {
  url: string
  id: string
  secret: string
}

/** The empty key is the bucket. @throws Error unless the response is a success */
export function open(
  endpoint: Endpoint,
  method: string,
  key: string,
  body?: Buffer
): Promise<IncomingMessage> {
  const url = new URL(key === '' ? `/${BUCKET}` : `/${BUCKET}/${key}`, endpoint.url)
  return exchange(url, { method, headers: sign(endpoint, method, url), body })
}

/** Like `open`, but returns only the length of the response. */
export async function send(endpoint: Endpoint, method: string, key: string, body?: Buffer): Promise<number> {
  let bytes = 0
  for await (const chunk of await open(endpoint, method, key, body)) bytes += chunk.length
  return bytes
}

/** The URL's query must be in canonical form: sorted, and with `=` after every name. */
export function sign({ id, secret }: Endpoint, method: string, url: URL): Record<string, string> {
  const stamp = new Date().toISOString().replace(/[:-]|\.\d+/g, '')
  const scope = [stamp.slice(0, 8), REGION, 's3', 'aws4_request']
  const headers = { host: url.host, 'x-amz-content-sha256': PAYLOAD, 'x-amz-date': stamp } // sorted
  const names = Object.keys(headers).join(';')
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`)
  const canonical = [method, url.pathname, url.search.slice(1), lines.join(''), names, PAYLOAD].join('\n')
  const text = ['AWS4-HMAC-SHA256', stamp, scope.join('/'), hash('sha256', canonical)].join('\n')
  const hmac = (key: Buffer, data: string): Buffer => createHmac('sha256', key).update(data).digest()
  const signature = [...scope, text].reduce(hmac, Buffer.from(`AWS4${secret}`)).toString('hex')
  const credential = `Credential=${id}/${scope.join('/')}`
  const authorization = `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=${names}, Signature=${signature}`
  return { ...headers, authorization }
}
