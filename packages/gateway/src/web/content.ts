/** Responses of known length, with range and conditional requests. */
import type { OutgoingHttpHeaders } from 'node:http'
import type { Range } from '@cairn/node'
import { afterReplacement, evaluateRead, matchesIfRange, type Version } from '../http/conditions.ts'
import { sendRange, sendSmall } from '../http/download.ts'
import { rangeOf } from '../http/range.ts'
import { HttpError } from './http-error.ts'
import type { FileRequest } from './request.ts'

export interface Content extends Version {
  size: number
  headers: OutgoingHttpHeaders
  read(range: Range | undefined, readAhead: number): AsyncIterable<Uint8Array>
  /** Reads a small content without a stream. Undefined if that is not possible. */
  readSmall?(): Promise<Uint8Array> | undefined
  /** Protects the content from garbage collection until the returned function is called. */
  hold?(): (() => void) | undefined
}

export async function sendContent(request: FileRequest, content: Content): Promise<void> {
  const { req, res, signal } = request
  const { size, etag, modifiedMs } = content
  const headers: OutgoingHttpHeaders = {
    ...(modifiedMs === undefined ? {} : { 'last-modified': new Date(modifiedMs).toUTCString() }),
    'accept-ranges': 'bytes',
    ...content.headers,
    etag: `"${etag}"`
  }
  if (isUnchanged(request, content)) return sendUnchanged(request, headers)
  const range = requestedRange(request, content)
  const length = range === undefined ? size : range.end - range.start + 1
  if (range !== undefined) headers['content-range'] = `bytes ${range.start}-${range.end}/${size}`
  headers['content-length'] = length
  const status = range === undefined ? 200 : 206
  if (req.method === 'HEAD' || length === 0) return void res.writeHead(status, headers).end()
  const download = { status, headers, range: range ?? { start: 0, end: size - 1 } }
  const small = content.readSmall?.()
  if (small !== undefined) return sendSmall(res, await small, download)
  await sendRange(res, { ...download, signal, size, read: content.read }).finally(content.hold?.())
}

/** @throws HttpError if a precondition fails */
export function isUnchanged({ req, replacedMs }: FileRequest, version: Version): boolean {
  const verdict = evaluateRead((name) => textOf(req.headers[name]), afterReplacement(version, replacedMs))
  if (verdict === 'failed')
    throw new HttpError(412, `precondition failed: the current ETag is ${version.etag}`)
  return verdict === 'unchanged'
}

export function sendUnchanged({ res }: FileRequest, headers: OutgoingHttpHeaders): void {
  const { 'content-length': _, ...rest } = headers
  res.writeHead(304, rest)
  res.end()
}

/** The first requested range. Undefined if If-Range names another version. */
function requestedRange({ req }: FileRequest, content: Content): Range | undefined {
  const { size } = content
  const isSame = matchesIfRange(textOf(req.headers['if-range']), content)
  const range = isSame ? rangeOf(req.headers.range?.split(',', 1)[0], size) : undefined
  if (range !== 'none') return range
  throw new HttpError(416, `range not satisfiable: the content has ${size} bytes`, {
    'content-range': `bytes */${size}`
  })
}

function textOf(value: string | string[] | undefined): string | undefined {
  return Array.isArray(value) ? value.join(', ') : value
}
