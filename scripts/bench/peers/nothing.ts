/** An S3 that checks and keeps nothing, and only says what was put: the least that a client can take. */
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type OutgoingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { MIB } from '../inputs.ts'
import type { Bucket } from './s3.ts'

/** @param mib the length of whatever is got: the same MiB again and again */
export async function withNothing(mib: number, work: (bucket: Bucket) => Promise<void>): Promise<void> {
  const large = new Array<Buffer>(mib).fill(randomBytes(MIB))
  const heads = new Map<string, OutgoingHttpHeaders>()
  const server = createServer((req, res) => {
    const [path = ''] = (req.url ?? '').split('?')
    if (req.method === 'GET')
      return void Readable.from(large).pipe(res.writeHead(200, { 'content-length': mib * MIB }))
    if (req.method !== 'PUT')
      return void res.writeHead(heads.has(path) ? 200 : 404, heads.get(path) ?? { 'content-length': 0 }).end()
    const pieces: Buffer[] = []
    req.on('data', (piece) => pieces.push(piece))
    req.on('end', () => {
      const bytes = Buffer.concat(pieces)
      const etag = `"${hash('md5', bytes)}"`
      heads.set(path, { etag, 'content-length': bytes.length, 'last-modified': new Date().toUTCString() })
      res.writeHead(200, { etag, 'content-length': 0 }).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    await work({
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      id: 'any',
      secret: 'any'
    })
  } finally {
    server.close()
  }
}
