/** AWS Signature Version 4 at a given time. The SDK would read the real clock and start real timers. */
import { createHmac, hash } from 'node:crypto'

export interface S3Key {
  id: string
  secret: string
}

export interface S3Request {
  method: string
  /** Its path must need no escaping. */
  url: URL
  /** With names in lower case. */
  headers?: Record<string, string>
  body?: string | Uint8Array
}

export function signedHeaders(request: S3Request, key: S3Key, nowMs: number): Record<string, string> {
  const { method, url, body = '' } = request
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '')
  const payload = hash('sha256', body)
  const headers = { ...request.headers, host: url.host, 'x-amz-date': time, 'x-amz-content-sha256': payload }
  const sorted = Object.entries(headers).sort(([a], [b]) => (a < b ? -1 : 1))
  const names = sorted.map(([name]) => name).join(';')
  const query = new URLSearchParams(url.search)
  query.sort()
  const lines = sorted.map(([name, value]) => `${name}:${value}\n`).join('')
  const canonical = [method, url.pathname, query, lines, names, payload].join('\n')
  const scope = [time.slice(0, 8), 'cairn', 's3', 'aws4_request']
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', canonical)].join('\n')
  let signature = Buffer.from(`AWS4${key.secret}`)
  for (const part of [...scope, text]) signature = createHmac('sha256', signature).update(part).digest()
  const fields = [
    `Credential=${key.id}/${scope.join('/')}`,
    `SignedHeaders=${names}`,
    `Signature=${signature.toString('hex')}`
  ]
  return { ...headers, authorization: `AWS4-HMAC-SHA256 ${fields.join(', ')}` }
}
