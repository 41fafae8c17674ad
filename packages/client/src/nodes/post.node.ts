/**
 * Minimal HTTP/1.1 client over raw sockets (RFC 9112), on Node. A response of known length is read into one
 * buffer, where its blocks stay; other responses reuse a per-socket buffer.
 *
 * A library costs too much here, because it allocates and copies every 64 KiB and loads a parser at startup.
 * With the dispatcher of `undici` 7.30 in this file's place, the client took 2.2 times the CPU time for a
 * download of 256 MiB, and 1.4 times for small requests and for a short CLI command.
 */
import { connect, type Socket } from 'node:net'
import { types } from 'node:util'
import { copyInto } from '@cairn/blocks'
import type { Post } from './nodes.ts'
import { RECEIVE_BUFFER_BYTES_MAX, RECEIVE_BUFFER_BYTES_MIN, receiveBuffers } from './receive-buffers.ts'
import type { RawResponse } from './responses.ts'

export { trustingFetch } from './trust.node.ts'

/**
 * Size of a socket's read buffer. Sizes from 64 KiB to 1 MiB perform alike; smaller ones need more event loop
 * turns.
 */
const READ_BYTES = 64 * 1024
/** Size limits of the response headers, and of any other framing line. */
const HEAD_BYTES_MAX = 32 * 1024
const LINE_BYTES_MAX = 1024
const HEAD_END = '\r\n\r\n'
const ONE_LINE = /^[\t\x20-\x7e\x80-\xff]*$/
/** A request body below this size is written together with the headers. */
const COALESCED_BYTES_MAX = 16 * 1024
/** Keep-alive sockets per node: as many as the uploads that it admits. */
const IDLE_MAX = 64
/** Their idle timeout. Node's servers close them after 5 s. */
const IDLE_MS = 4_000
/** A request that cannot be retried reuses only a socket that was idle for less, ms. */
const FRESH_MS = 250

const TRAILERS_MAX = 32

type HeaderFields = ReadonlyMap<string, string>

interface Connection {
  readonly socket: Socket
  /** Bytes read but not yet consumed. */
  buffered: Uint8Array
  /** Data that arrives on an idle socket is a protocol error. */
  isIdle: boolean
  idleSinceMs: number
  /** The next bytes, which the next call may overwrite. Empty at the end. */
  read(): Promise<Uint8Array>
  /** Reads the following bytes into `memory` until it is full. They are not overwritten. */
  readInto(memory: Uint8Array): void
}

const NOTHING = new Uint8Array(0)
const idleConnections = new Map<string, Connection[]>()

export const post: Post = async (url, options) => {
  const { method = 'POST', headers, body, signal, sharedMemory = false, once = false } = options
  const to = new URL(url)
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  const head = headOf(`${method} ${to.pathname}${to.search}`, { ...headers, host: to.host }, bytes.length)
  const request = bytes.length < COALESCED_BYTES_MAX ? [Buffer.concat([head, bytes])] : [head, bytes]
  for (;;) {
    signal.throwIfAborted()
    const idle = idleConnections.get(to.host) ?? []
    const reused = once && !isFresh(idle.at(-1)) ? undefined : idle.pop()
    const connection = reused ?? openConnection(to)
    const previous = connection.socket.bytesRead
    try {
      return await exchange(connection, request, { host: to.host, signal, sharedMemory })
    } catch (cause) {
      signal.throwIfAborted()
      // Usually a stale keep-alive socket, so retry on a new one.
      if (once || reused === undefined || connection.socket.bytesRead > previous) throw cause
    }
  }
}

function isFresh(connection: Connection | undefined): boolean {
  return connection?.socket.readyState === 'open' && performance.now() - connection.idleSinceMs < FRESH_MS
}

function headOf(requestTarget: string, headers: Record<string, string>, length: number): Uint8Array {
  const fields = { ...headers, 'content-length': `${length}` }
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}`)
  if (lines.some((line) => !ONE_LINE.test(line)))
    throw new TypeError('a header must be a single line of text')
  return Buffer.from(`${requestTarget} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`, 'latin1')
}

async function exchange(
  connection: Connection,
  request: readonly Uint8Array[],
  { host, signal, sharedMemory }: { host: string; signal: AbortSignal; sharedMemory: boolean }
): Promise<RawResponse> {
  const { socket } = connection
  const abort = (): void => void socket.destroy(signal.reason)
  signal.addEventListener('abort', abort, { once: true })
  const release = (isComplete: boolean): void => {
    signal.removeEventListener('abort', abort)
    // After an early response, drop the socket: the unsent request body belongs to the caller again.
    if (isComplete && socket.writableLength === 0) returnToPool(host, connection)
    else socket.destroy()
  }
  try {
    connection.isIdle = false
    socket.setTimeout(0)
    socket.ref()
    socket.cork()
    for (const part of request) socket.write(part)
    socket.uncork()
    let response = await readHead(connection)
    while (response.status < 200) response = await readHead(connection) // skip informational responses
    const length = lengthOf(response.headers)
    const lasts =
      length !== 'chunked' && length >= RECEIVE_BUFFER_BYTES_MIN && length <= RECEIVE_BUFFER_BYTES_MAX
    const memory = lasts ? allocateBody(connection, length, sharedMemory) : NOTHING
    const end = (isComplete: boolean): void => {
      receiveBuffers.give(memory)
      release(isComplete)
    }
    return { ...response, lasts, pieces: bodyOf(connection, { ...response, length }, end) }
  } catch (cause) {
    release(false)
    throw cause
  }
}

function returnToPool(host: string, connection: Connection): void {
  const { socket } = connection
  const others = (idleConnections.get(host) ?? []).filter((other) => !other.socket.destroyed)
  if (socket.destroyed || connection.buffered.length > 0 || others.length >= IDLE_MAX)
    return void socket.destroy()
  idleConnections.set(host, [...others, connection])
  connection.isIdle = true
  connection.idleSinceMs = performance.now()
  socket.setTimeout(IDLE_MS)
  socket.unref()
  socket.resume() // so that a close is noticed
}

/** Allocates one buffer for the whole body, starting with the bytes already read. */
function allocateBody(connection: Connection, length: number, isShared: boolean): Uint8Array {
  const memory = isShared ? receiveBuffers.takeShared(length) : receiveBuffers.take(length)
  memory.set(connection.buffered)
  connection.buffered = memory.subarray(0, connection.buffered.length)
  connection.readInto(memory.subarray(connection.buffered.length))
  return memory
}

function openConnection({ hostname, port }: URL): Connection {
  const readBuffer = Buffer.allocUnsafeSlow(READ_BYTES)
  let unfilled: Uint8Array = NOTHING
  let received: Uint8Array = NOTHING
  let wake = (): void => {}
  let failure: Error | undefined
  let isEof = false
  // Shared memory crashes `onread` on Node 26, so it is filled by copying.
  const buffer = (): Uint8Array =>
    unfilled.length > 0 && !types.isSharedArrayBuffer(unfilled.buffer) ? unfilled : readBuffer
  const callback = (count: number, into: Uint8Array): boolean => {
    // Unsolicited data.
    if (connection.isIdle || (unfilled.length > 0 && count > unfilled.length)) socket.destroy()
    const piece = into.subarray(0, count)
    if (unfilled.length === 0 || socket.destroyed) received = piece
    else {
      if (into === readBuffer) copyInto(unfilled, piece)
      received = received.length === 0 ? unfilled.subarray(0, count) : extended(received, count)
      unfilled = unfilled.subarray(count)
    }
    wake()
    return unfilled.length > 0 // `false` pauses the socket until the next read
  }
  const to = { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port || 80), noDelay: true }
  const socket = connect({ ...to, onread: { buffer, callback } })
  socket.on('timeout', () => socket.destroy())
  socket.on('error', (error) => {
    failure = error
  })
  socket.on('end', () => {
    isEof = true
    wake()
  })
  socket.on('close', () => wake())
  const connection: Connection = {
    socket,
    buffered: NOTHING,
    isIdle: false,
    idleSinceMs: 0,
    async read() {
      while (received.length === 0 && !isEof && !socket.destroyed) {
        const { promise, resolve } = Promise.withResolvers<void>()
        wake = resolve
        socket.resume()
        await promise
      }
      if (failure !== undefined) throw failure
      const next = received
      received = NOTHING
      return next
    },
    readInto(memory) {
      unfilled = memory
    }
  }
  return connection
}

function extended({ buffer, byteOffset, length }: Uint8Array, more: number): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length + more)
}

/** Empty at the end of the stream. */
async function readUpTo(connection: Connection, bytesMax: number): Promise<Uint8Array> {
  if (connection.buffered.length === 0) connection.buffered = await connection.read()
  const part = connection.buffered.subarray(0, bytesMax)
  connection.buffered = connection.buffered.subarray(part.length)
  return part
}

function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1')
}

/** Ensures that `buffered` is not empty. @throws Error at the end of the stream */
async function awaitMore(connection: Connection): Promise<void> {
  if (connection.buffered.length === 0) connection.buffered = await connection.read()
  if (connection.buffered.length === 0) throw new Error('the connection closed during the response')
}

async function readLine(connection: Connection, bytesMax: number): Promise<string> {
  let line = ''
  while (line.length < bytesMax) {
    await awaitMore(connection)
    const end = connection.buffered.subarray(0, bytesMax).indexOf(0x0a)
    line += textOf(await readUpTo(connection, end < 0 ? bytesMax : end + 1))
    if (end >= 0) return line.replace(/\r?\n$/, '')
  }
  throw new Error(`a line of more than ${bytesMax} bytes`)
}

async function readHead(connection: Connection): Promise<{ status: number; headers: HeaderFields }> {
  let head = ''
  for (let end = -1; end < 0;) {
    await awaitMore(connection)
    const previous = head.length
    head += textOf(connection.buffered.subarray(0, HEAD_BYTES_MAX))
    end = head.indexOf(HEAD_END, Math.max(0, previous - HEAD_END.length))
    if (end < 0 && head.length >= HEAD_BYTES_MAX)
      throw new Error(`the response headers exceed ${HEAD_BYTES_MAX} bytes`)
    connection.buffered = connection.buffered.subarray(
      end < 0 ? connection.buffered.length : end + HEAD_END.length - previous
    )
    if (end >= 0) head = head.slice(0, end)
  }
  const [first = '', ...lines] = head.split('\r\n')
  const status = /^HTTP\/1\.[01] (\d{3})(?: |$)/.exec(first)?.[1]
  if (status === undefined) throw new Error('the response is not HTTP/1.1')
  return { status: Number(status), headers: fieldsOf(lines) }
}

/** Header fields by lower-case name. Repeated fields are joined with commas. */
function fieldsOf(lines: readonly string[]): HeaderFields {
  const fields = new Map<string, string>()
  for (const line of lines) {
    const colon = line.indexOf(':')
    if (colon < 1) throw new Error('malformed response header')
    const name = line.slice(0, colon).toLowerCase()
    const value = line.slice(colon + 1).trim()
    const previous = fields.get(name)
    fields.set(name, previous === undefined ? value : `${previous}, ${value}`)
  }
  return fields
}

function lengthOf(headers: HeaderFields): number | 'chunked' {
  const coding = headers.get('transfer-encoding')
  const length = headers.get('content-length')
  if (coding === undefined && length === undefined) return Number.POSITIVE_INFINITY // until it is closed
  if (coding === 'chunked' && length === undefined) return 'chunked'
  if (coding !== undefined || length === undefined || !/^\d{1,15}$/.test(length))
    throw new Error('invalid Content-Length or Transfer-Encoding')
  return Number(length)
}

async function chunkLength(connection: Connection): Promise<number> {
  const [, digits] =
    /^([0-9a-f]{1,12})[ \t]*(?:;.*)?$/i.exec(await readLine(connection, LINE_BYTES_MAX)) ?? []
  if (digits === undefined) throw new Error('invalid chunk size')
  return Number.parseInt(digits, 16)
}

async function* bodyOf(
  connection: Connection,
  { headers, length }: { headers: HeaderFields; length: number | 'chunked' },
  release: (isComplete: boolean) => void
): AsyncGenerator<Uint8Array, void> {
  let isComplete = false
  try {
    const chunked = length === 'chunked'
    const next = async (): Promise<number> => (chunked ? await chunkLength(connection) : 0)
    for (let left = chunked ? await next() : length; left > 0; left = await next()) {
      while (left > 0) {
        const part = await readUpTo(connection, left)
        if (part.length === 0 && left === Number.POSITIVE_INFINITY) return
        if (part.length === 0) throw new Error('the connection closed during the response')
        left -= part.length
        yield part
      }
      if (chunked && (await readLine(connection, LINE_BYTES_MAX)) !== '')
        throw new Error('a chunk does not match its declared size')
    }
    if (chunked) await skipTrailers(connection)
    isComplete = headers.get('connection')?.toLowerCase() !== 'close'
  } finally {
    release(isComplete)
  }
}

async function skipTrailers(connection: Connection): Promise<void> {
  for (let i = 0; i < TRAILERS_MAX; i++) if ((await readLine(connection, LINE_BYTES_MAX)) === '') return
  throw new Error(`more than ${TRAILERS_MAX} trailer lines`)
}
