/** Responses of the file gateway: a resolved path in the negotiated format. */

import type { OutgoingHttpHeaders } from 'node:http'
import { resolvePath } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { SELF_LIMITED, SMALL_BYTES, sendBytes } from '../http/download.ts'
import { playerHeaders } from '../http/sandbox.ts'
import { headerBytes, STORED_HEADERS } from '../http/stored-headers.ts'
import { createLimiter } from './admission.ts'
import { carBytes, carTag, carType, parseCarRequest } from './car.ts'
import { type Content, isUnchanged, sendContent, sendUnchanged } from './content.ts'
import { disposition, needsContent, SNIFFED_BYTES, typeByName, typeOfContent } from './content-type.ts'
import { canServeAs, documentOf } from './documents.ts'
import { typeOf } from './formats.ts'
import { withBlocksHeld } from './held.ts'
import { LISTING, listing, PREVIEW, preview } from './html.ts'
import { HttpError } from './http-error.ts'
import type { FileRequest } from './request.ts'
import { type File, type Folder, type Found, find } from './resolve-path.ts'
import { tarOf } from './tar.ts'
import { zipLengthOf, zipOf } from './zip.ts'

/** Content under a CID is immutable. The lifetime is the one that other IPFS gateways use. */
const FOREVER = 'public, max-age=29030400, immutable'
/** For generated pages, whose layout may change. */
const A_WEEK = 'public, max-age=604800, stale-while-revalidate=2678400'

/** Concurrent archives. A stalled one cannot release its read-ahead, which is about 25 MiB. */
export const ARCHIVES_MAX = 8
/** Archives queue apart from files, so that stalled ones delay only other archives. */
const limitArchives = createLimiter(ARCHIVES_MAX)

export async function respond(request: FileRequest, found: Found): Promise<void> {
  const { format } = request.wanted
  switch (format) {
    case 'raw':
      return sendBlock(request, found)
    case 'car':
      return sendCar(request, found)
    case 'tar':
      return sendTar(request, found)
    case 'zip':
      return sendZip(request, found)
  }
  if (found.type === 'document') return sendDocument(request, found)
  if (format === 'dag-json' || format === 'dag-cbor')
    throw new HttpError(
      406,
      `${found.cid} is not ${format}: request it without a format, or as raw, car or tar`
    )
  if (found.type === 'file') return sendFile(request, found, found.cid)
  if (found.type === 'directory') return sendFolder(request, found)
  return sendContent(request, {
    ...bytesAs(found.target),
    etag: found.cid.toString(),
    headers: { ...cacheHeaders(request), 'content-type': 'inode/symlink' }
  })
}

/** A name can change and a link can end at any time, so clients must revalidate. */
function cacheHeaders({ address, isLink }: FileRequest, immutablePolicy = FOREVER): OutgoingHttpHeaders {
  if (isLink) return { 'cache-control': 'private, no-cache' }
  return { 'cache-control': 'cid' in address.root ? immutablePolicy : 'no-cache' }
}

function bytesAs(bytes: Uint8Array): Pick<Content, 'size' | 'read'> {
  return {
    size: bytes.length,
    async *read(range) {
      yield range === undefined ? bytes : bytes.subarray(range.start, range.end + 1)
    }
  }
}

/** The download name: `?filename=`, else the last path segment. */
function fileName({ address }: FileRequest): string | undefined {
  const filename = address.query.get('filename')
  if (filename === null) return address.path.at(-1)
  try {
    return decodeURIComponent(filename) // listings write it encoded twice
  } catch {
    return filename
  }
}

function dispositionHeaders(
  request: FileRequest,
  defaultName: string,
  mode: 'inline' | 'attachment' = 'attachment'
): OutgoingHttpHeaders {
  const forced = request.address.query.get('download') === 'true'
  const name = request.address.query.has('filename') ? fileName(request) : undefined
  return { 'content-disposition': disposition(forced ? 'attachment' : mode, name ?? defaultName) }
}

async function sendBlock(request: FileRequest, { cid }: Found): Promise<void> {
  const type = { 'content-type': typeOf('raw') }
  return sendContent(request, {
    ...bytesAs(await request.getBlock(cid)),
    etag: `${cid}.raw`,
    headers: { ...cacheHeaders(request), ...dispositionHeaders(request, `${cid}.bin`), ...type }
  })
}

interface Generated extends Pick<Content, 'etag' | 'headers'> {
  read(): AsyncIterable<Uint8Array>
  /** Computes the length in advance, at some cost. */
  measure?(): Promise<bigint | undefined>
}

/** A streamed response. It supports no ranges except `entity-bytes`. */
async function sendGenerated(
  request: FileRequest,
  { etag, headers, read, measure }: Generated
): Promise<void> {
  const { req, res, signal } = request
  const all = { 'accept-ranges': 'none', ...cacheHeaders(request), ...headers, etag: `W/"${etag}"` }
  if (isUnchanged(request, { etag })) return sendUnchanged(request, all)
  if (req.method !== 'HEAD') {
    res.emit(SELF_LIMITED)
    return limitArchives(res, signal, async () => {
      // nginx asks by HTTP/1.0 by default. Without a length, a killed node's response would look complete.
      const length = req.httpVersion === '1.0' ? await measure?.() : undefined
      if (length !== undefined) Object.assign(all, { 'content-length': `${length}` })
      await sendBytes(res, read(), { status: 200, headers: all, signal })
    })
  }
  res.writeHead(200, all)
  res.end()
}

function sendCar(request: FileRequest, found: Found): Promise<void> {
  const car = parseCarRequest(request.address.query, request.wanted)
  const proofTag = found.proof.length === 0 ? '' : `.by.${found.proof[0]}`
  return sendGenerated(request, {
    etag: `${found.cid}.${carTag(car, proofTag)}`,
    headers: { 'content-type': carType(car), ...dispositionHeaders(request, `${found.cid}.car`) },
    read: () => withBlocksHeld(request.site.files, found.cid, () => carBytes(found, car, request.getBlock))
  })
}

/** For a folder in a bucket, the subtree below its prefix. */
function treeOf({ getBlock }: FileRequest, found: Found): CID | Promise<CID> {
  const prefix = found.type === 'directory' ? (found.prefix ?? '') : ''
  return prefix === '' ? found.cid : resolvePath(found.cid, prefix.slice(0, -1).split('/'), getBlock)
}

async function sendTar(request: FileRequest, found: Found): Promise<void> {
  const { getBlock, signal, site } = request
  const cid = await treeOf(request, found)
  return sendGenerated(request, {
    etag: `${cid}.x-tar`,
    headers: { 'content-type': typeOf('tar'), ...dispositionHeaders(request, `${cid}.tar`) },
    read: () => withBlocksHeld(site.files, cid, () => tarOf(cid, { files: site.files, getBlock, signal }))
  })
}

async function sendZip(request: FileRequest, found: Found): Promise<void> {
  const { getBlock, signal, site } = request
  const cid = await treeOf(request, found)
  const source = { files: site.files, getBlock, signal }
  return sendGenerated(request, {
    etag: `${cid}.zip`,
    headers: {
      'content-type': typeOf('zip'),
      ...dispositionHeaders(request, `${request.address.path.at(-1) ?? cid}.zip`)
    },
    read: () => withBlocksHeld(site.files, cid, () => zipOf(cid, source)),
    measure: () => zipLengthOf(cid, source)
  })
}

async function sendDocument(
  request: FileRequest,
  { cid, bytes }: Found & { type: 'document' }
): Promise<void> {
  const own = documentOf(cid)
  if (own === undefined) return sendInlined(request, cid, bytes)
  const { format = own } = request.wanted
  if (format === 'html') {
    const content = { ...bytesAs(Buffer.from(preview(cid, bytes))), etag: `${PREVIEW}_CID-${cid}` }
    return sendContent(request, { ...content, headers: { ...cacheHeaders(request, A_WEEK), ...HTML } })
  }
  if (
    format === 'raw' ||
    format === 'car' ||
    format === 'tar' ||
    format === 'zip' ||
    !canServeAs(own, format)
  )
    throw new HttpError(406, `${cid} is ${own}, and cannot be converted`)
  const isJson = own.endsWith('json')
  const name = `${cid}.${isJson ? 'json' : 'cbor'}`
  return sendContent(request, {
    ...bytesAs(bytes),
    etag: `${cid}.${format}`,
    headers: {
      ...cacheHeaders(request),
      ...dispositionHeaders(request, name, isJson ? 'inline' : 'attachment'),
      'content-type': typeOf(format)
    }
  })
}

const HTML = { 'content-type': 'text/html; charset=utf-8' }

async function sendInlined(request: FileRequest, cid: CID, bytes: Uint8Array): Promise<void> {
  const type = await typeOfContent(typeByName(fileName(request)), bytes, true)
  const headers = { ...cacheHeaders(request), ...fileDisposition(request), 'content-type': type }
  return sendContent(request, { ...bytesAs(bytes), etag: cid.toString(), headers })
}

/** Content-Disposition of a file: inline unless a download is requested. */
function fileDisposition(request: FileRequest): OutgoingHttpHeaders {
  const { query } = request.address
  if (!query.has('filename') && query.get('download') !== 'true') return {}
  return dispositionHeaders(request, fileName(request) ?? 'download', 'inline')
}

/** @param version the CID used as ETag: the file's, or the directory's for an index page */
async function sendFile(request: FileRequest, file: File, version: CID): Promise<void> {
  const { site, signal, address } = request
  const { cid, size, attributes } = file
  const isNamed = 'name' in address.root
  let small = file.content && Promise.resolve(file.content)
  const readSmall = () => {
    small ??= size < SMALL_BYTES ? site.files.getLeaf?.(cid, signal) : undefined
    return small
  }
  const type = await typeOfFile(request, file, readSmall)
  return sendContent(request, {
    size,
    readSmall,
    etag: (isNamed ? attributes?.etag : undefined) ?? version.toString(),
    ...(attributes === undefined
      ? {}
      : { modifiedMs: attributes.modifiedMs, restoredMs: attributes.restoredMs ?? 0 }),
    headers: {
      ...cacheHeaders(request),
      'content-type': type,
      ...playerHeaders(type),
      ...storedHeaders(attributes?.headers ?? request.linkHeaders, isNamed),
      ...fileDisposition(request)
    },
    hold: () => site.files.hold?.(cid),
    read: (range, readAhead) =>
      site.files.get(cid, { reuse: true, signal, readAhead, ...(range === undefined ? {} : { range }) })
  })
}

function storedHeaders(headers: FileRequest['linkHeaders'], isNamed: boolean): OutgoingHttpHeaders {
  const names = STORED_HEADERS.filter((name) => isNamed || (name !== 'cache-control' && name !== 'expires'))
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = headers?.[name]
      return value === undefined ? [] : [[name, headerBytes(value)]]
    })
  )
}

async function typeOfFile(
  request: FileRequest,
  { cid, size, attributes }: File,
  readSmall: Content['readSmall']
): Promise<string> {
  const stored = attributes?.type ?? request.linkHeaders?.['content-type']
  const isDeclared = stored !== undefined && !/^(application|binary)\/octet-stream$/.test(stored)
  const type = isDeclared ? headerBytes(stored) : typeByName(fileName(request))
  if (!needsContent(type) || size === 0) return type ?? 'text/plain; charset=utf-8'
  const small = await readSmall?.()
  if (small !== undefined) return typeOfContent(type, small.subarray(0, SNIFFED_BYTES), size <= SNIFFED_BYTES)
  const range = { start: 0, end: Math.min(size, SNIFFED_BYTES) - 1 }
  const parts: Uint8Array[] = []
  try {
    for await (const part of request.site.files.get(cid, { range, signal: request.signal })) parts.push(part)
  } catch (error) {
    // the first block is unavailable, but the requested range may be readable
    if (!CairnError.is(error, 'NO_PROVIDER') || request.req.headers.range === undefined) throw error
  }
  return typeOfContent(type, Buffer.concat(parts), size <= SNIFFED_BYTES)
}

async function sendFolder(request: FileRequest, folder: Folder): Promise<void> {
  const { address, getBlock, res } = request
  if (!address.isFolder) {
    const query = address.query.size === 0 ? '' : `?${address.query}`
    // the name may later point to a file, so its redirect is temporary
    res.writeHead('cid' in address.root ? 301 : 302, { location: `${address.rawPath}/${query}` })
    res.end()
    return
  }
  const index = await indexOf(folder, request)
  if (index !== undefined) return sendFile(withName(request, 'index.html'), index, folder.cid)
  const etag = `${LISTING}_CID-${folder.cid}`
  const headers = { ...cacheHeaders(request, A_WEEK), ...HTML }
  if (isUnchanged(request, { etag })) return sendUnchanged(request, { ...headers, etag: `"${etag}"` })
  const [, namespace, ...names] = address.rawPath.split('/').slice(0, -1).map(decodeURIComponent)
  const page = await listing(folder, { namespace: `/${namespace}`, names }, getBlock)
  return sendContent(request, { ...bytesAs(Buffer.from(page)), etag, headers })
}

function withName(request: FileRequest, name: string): FileRequest {
  const { address } = request
  return { ...request, address: { ...address, path: [...address.path, name] } }
}

async function indexOf({ cid, prefix = '' }: Folder, { getBlock }: FileRequest): Promise<File | undefined> {
  try {
    const found = await find(cid, [...prefix.split('/').slice(0, -1), 'index.html'], getBlock)
    return found.type === 'file' ? found : undefined
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND') || (error instanceof HttpError && error.status === 404))
      return undefined
    throw error
  }
}
