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
import type { Posted } from './responses.ts'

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
const JOINED_BYTES_MAX = 16 * 1024
/** Keep-alive sockets per node, and their idle timeout. Node's servers close them after 5 s. */
const IDLE_MAX = 8
const IDLE_MS = 4_000

/** Limit on trailer lines. */
const TRAILERS_MAX = 32

type Fields = ReadonlyMap<string, string>

interface Wire {
  readonly socket: Socket
  /** Bytes read but not yet consumed. */
  rest: Uint8Array
  /** Whether the socket is idle. Data that arrives then is a protocol error. */
  idle: boolean
  /** The next bytes, which the next call may overwrite. Empty at the end. */
  read(): Promise<Uint8Array>
  /** Reads the following bytes into `memory` until it is full. They are not overwritten. */
  land(memory: Uint8Array): void
}

const NOTHING = new Uint8Array(0)
const idle = new Map<string, Wire[]>()

export const post: Post = async (url, { method = 'POST', headers, body, signal, sharedMemory = false }) => {
  const to = new URL(url)
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  const head = headOf(`${method} ${to.pathname}${to.search}`, { ...headers, host: to.host }, bytes.length)
  const request = bytes.length < JOINED_BYTES_MAX ? [Buffer.concat([head, bytes])] : [head, bytes]
  for (;;) {
    signal.throwIfAborted()
    const known = idle.get(to.host)?.pop()
    const wire = known ?? wireTo(to)
    const before = wire.socket.bytesRead
    try {
      return await ask(wire, request, { host: to.host, signal, sharedMemory })
    } catch (cause) {
      signal.throwIfAborted()
      // Usually a stale keep-alive socket, so retry on a new one.
      if (known === undefined || wire.socket.bytesRead > before) throw cause
    }
  }
}

function headOf(what: string, headers: Record<string, string>, length: number): Uint8Array {
  const fields = { ...headers, 'content-length': `${length}` }
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}`)
  if (lines.some((line) => !ONE_LINE.test(line)))
    throw new TypeError('a header must be a single line of text')
  return Buffer.from(`${what} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`, 'latin1')
}

async function ask(
  wire: Wire,
  request: readonly Uint8Array[],
  { host, signal, sharedMemory }: { host: string; signal: AbortSignal; sharedMemory: boolean }
): Promise<Posted> {
  const { socket } = wire
  const quit = (): void => void socket.destroy(signal.reason)
  signal.addEventListener('abort', quit, { once: true })
  const over = (isComplete: boolean): void => {
    signal.removeEventListener('abort', quit)
    // After an early response, drop the socket: the unsent request body belongs to the caller again.
    if (isComplete && socket.writableLength === 0) returnToPool(host, wire)
    else socket.destroy()
  }
  try {
    wire.idle = false
    socket.setTimeout(0)
    socket.ref()
    socket.cork()
    for (const part of request) socket.write(part)
    socket.uncork()
    let answer = await readHead(wire)
    while (answer.status < 200) answer = await readHead(wire) // skip informational responses
    const length = lengthOf(answer.headers)
    const lasts =
      length !== 'chunked' && length >= RECEIVE_BUFFER_BYTES_MIN && length <= RECEIVE_BUFFER_BYTES_MAX
    const memory = lasts ? allocateBody(wire, length, sharedMemory) : NOTHING
    const end = (isComplete: boolean): void => {
      receiveBuffers.give(memory)
      over(isComplete)
    }
    return { ...answer, lasts, pieces: bodyOf(wire, { ...answer, length }, end) }
  } catch (cause) {
    over(false)
    throw cause
  }
}

function returnToPool(host: string, wire: Wire): void {
  const { socket } = wire
  const others = (idle.get(host) ?? []).filter((other) => !other.socket.destroyed)
  if (socket.destroyed || wire.rest.length > 0 || others.length >= IDLE_MAX) return void socket.destroy()
  idle.set(host, [...others, wire])
  wire.idle = true
  socket.setTimeout(IDLE_MS)
  socket.unref()
  socket.resume() // so that a close is noticed
}

/** Allocates one buffer for the whole body, starting with the bytes already read. */
function allocateBody(wire: Wire, length: number, isShared: boolean): Uint8Array {
  const memory = isShared ? receiveBuffers.takeShared(length) : receiveBuffers.take(length)
  memory.set(wire.rest)
  wire.rest = memory.subarray(0, wire.rest.length)
  wire.land(memory.subarray(wire.rest.length))
  return memory
}

function wireTo({ hostname, port }: URL): Wire {
  const common = Buffer.allocUnsafeSlow(READ_BYTES)
  /** The unfilled part of the receive buffer. */
  let landing: Uint8Array = NOTHING
  let came: Uint8Array = NOTHING
  let wake = (): void => {}
  let problem: Error | undefined
  let isDone = false
  // Shared memory crashes `onread` on Node 26, so it is filled by copying.
  const buffer = (): Uint8Array =>
    landing.length > 0 && !types.isSharedArrayBuffer(landing.buffer) ? landing : common
  const callback = (count: number, into: Uint8Array): boolean => {
    if (wire.idle || (landing.length > 0 && count > landing.length)) socket.destroy() // unsolicited data
    const piece = into.subarray(0, count)
    if (landing.length === 0 || socket.destroyed) came = piece
    else {
      if (into === common) copyInto(landing, piece)
      came = came.length === 0 ? landing.subarray(0, count) : joined(came, count)
      landing = landing.subarray(count)
    }
    wake()
    return landing.length > 0 // `false` pauses the socket until the next read
  }
  const to = { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port || 80), noDelay: true }
  const socket = connect({ ...to, onread: { buffer, callback } })
  socket.on('timeout', () => socket.destroy())
  socket.on('error', (error) => {
    problem = error
  })
  socket.on('end', () => {
    isDone = true
    wake()
  })
  socket.on('close', () => wake())
  const wire: Wire = {
    socket,
    rest: NOTHING,
    idle: false,
    async read() {
      while (came.length === 0 && !isDone && !socket.destroyed) {
        const { promise, resolve } = Promise.withResolvers<void>()
        wake = resolve
        socket.resume()
        await promise
      }
      if (problem !== undefined) throw problem
      const next = came
      came = NOTHING
      return next
    },
    land(memory) {
      landing = memory
    }
  }
  return wire
}

/** Extends a view by `more` bytes. */
function joined({ buffer, byteOffset, length }: Uint8Array, more: number): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length + more)
}

/** Reads up to `bytesMax` bytes. Empty at the end of the stream. */
async function take(wire: Wire, bytesMax: number): Promise<Uint8Array> {
  if (wire.rest.length === 0) wire.rest = await wire.read()
  const part = wire.rest.subarray(0, bytesMax)
  wire.rest = wire.rest.subarray(part.length)
  return part
}

function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1')
}

/** Ensures that `rest` is not empty. @throws Error at the end of the stream */
async function awaitMore(wire: Wire): Promise<void> {
  if (wire.rest.length === 0) wire.rest = await wire.read()
  if (wire.rest.length === 0) throw new Error('the connection closed during the response')
}

async function readLine(wire: Wire, bytesMax: number): Promise<string> {
  let line = ''
  while (line.length < bytesMax) {
    await awaitMore(wire)
    const end = wire.rest.subarray(0, bytesMax).indexOf(0x0a)
    line += textOf(await take(wire, end < 0 ? bytesMax : end + 1))
    if (end >= 0) return line.replace(/\r?\n$/, '')
  }
  throw new Error(`a line of more than ${bytesMax} bytes`)
}

async function readHead(wire: Wire): Promise<{ status: number; headers: Fields }> {
  let head = ''
  for (let end = -1; end < 0; ) {
    await awaitMore(wire)
    const before = head.length
    head += textOf(wire.rest.subarray(0, HEAD_BYTES_MAX))
    end = head.indexOf(HEAD_END, Math.max(0, before - HEAD_END.length))
    if (end < 0 && head.length >= HEAD_BYTES_MAX)
      throw new Error(`the response headers exceed ${HEAD_BYTES_MAX} bytes`)
    wire.rest = wire.rest.subarray(end < 0 ? wire.rest.length : end + HEAD_END.length - before)
    if (end >= 0) head = head.slice(0, end)
  }
  const [first = '', ...lines] = head.split('\r\n')
  const status = /^HTTP\/1\.[01] (\d{3})(?: |$)/.exec(first)?.[1]
  if (status === undefined) throw new Error('the response is not HTTP/1.1')
  return { status: Number(status), headers: fieldsOf(lines) }
}

/** Header fields by lower-case name. Repeated fields are joined with commas. */
function fieldsOf(lines: readonly string[]): Fields {
  const fields = new Map<string, string>()
  for (const line of lines) {
    const colon = line.indexOf(':')
    if (colon < 1) throw new Error('malformed response header')
    const name = line.slice(0, colon).toLowerCase()
    const value = line.slice(colon + 1).trim()
    const before = fields.get(name)
    fields.set(name, before === undefined ? value : `${before}, ${value}`)
  }
  return fields
}

/** The body length, or 'chunked'. */
function lengthOf(headers: Fields): number | 'chunked' {
  const coding = headers.get('transfer-encoding')
  const length = headers.get('content-length')
  if (coding === undefined && length === undefined) return Number.POSITIVE_INFINITY // until it is closed
  if (coding === 'chunked' && length === undefined) return 'chunked'
  if (coding !== undefined || length === undefined || !/^\d{1,15}$/.test(length))
    throw new Error('invalid Content-Length or Transfer-Encoding')
  return Number(length)
}

async function chunkLength(wire: Wire): Promise<number> {
  const [, digits] = /^([0-9a-f]{1,12})[ \t]*(?:;.*)?$/i.exec(await readLine(wire, LINE_BYTES_MAX)) ?? []
  if (digits === undefined) throw new Error('invalid chunk size')
  return Number.parseInt(digits, 16)
}

async function* bodyOf(
  wire: Wire,
  { headers, length }: { headers: Fields; length: number | 'chunked' },
  over: (isComplete: boolean) => void
): AsyncGenerator<Uint8Array, void> {
  let isComplete = false
  try {
    const chunked = length === 'chunked'
    const next = async (): Promise<number> => (chunked ? await chunkLength(wire) : 0)
    for (let left = chunked ? await next() : length; left > 0; left = await next()) {
      while (left > 0) {
        const part = await take(wire, left)
        if (part.length === 0 && left === Number.POSITIVE_INFINITY) return
        if (part.length === 0) throw new Error('the connection closed during the response')
        left -= part.length
        yield part
      }
      if (chunked && (await readLine(wire, LINE_BYTES_MAX)) !== '')
        throw new Error('a chunk does not match its declared size')
    }
    if (chunked) await skipTrailers(wire)
    isComplete = headers.get('connection')?.toLowerCase() !== 'close'
  } finally {
    over(isComplete)
  }
}

async function skipTrailers(wire: Wire): Promise<void> {
  for (let i = 0; i < TRAILERS_MAX; i++) if ((await readLine(wire, LINE_BYTES_MAX)) === '') return
  throw new Error(`more than ${TRAILERS_MAX} trailer lines`)
}
