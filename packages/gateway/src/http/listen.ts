/** HTTP server setup, connection limits and graceful shutdown, shared by the API, S3 and the file gateway. */
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { CairnError } from '@cairn/core'

/** Timeout for request headers, ms. They fit in a packet or two; this stops slowloris clients. */
const HEAD_MS = 10_000
/** Interval of node:http's timeout check, ms. Its default of 30 s would defeat HEAD_MS. */
const CHECK_MS = 2_000
/** Connection limit. A guess: below the usual 4,096 file descriptors, leaving enough for the store. */
const CONNECTIONS_MAX = 2_000
/** Bytes that each connection buffers. `readBody` reads further ahead for a body that is being consumed. */
const READ_BYTES = 64 * 1024
/** Grace period for running requests at shutdown, ms. */
const CLOSE_MS = 2_000

export interface Responder {
  answer(req: IncomingMessage, res: ServerResponse): Promise<void>
  /** Sends the error that `answer` has thrown. */
  refuse(cause: unknown, req: IncomingMessage, res: ServerResponse): void
  /** Keep-alive timeout, ms. */
  keepAliveMs: number
}

export function createHttpServer({ answer, refuse, keepAliveMs }: Responder): Server {
  const options = {
    headersTimeout: HEAD_MS,
    requestTimeout: 0, // uploads may take any time; the body's reader detects stalls
    connectionsCheckingInterval: CHECK_MS,
    keepAliveTimeout: keepAliveMs,
    highWaterMark: READ_BYTES
  }
  const server = createServer(options, async (req, res) => {
    // Readers and writers see a broken connection. Without a listener it would crash the process.
    res.on('error', () => {})
    try {
      await answer(req, res)
    } catch (cause) {
      if (!res.destroyed) refuse(cause, req, res) // otherwise the client is gone
    } finally {
      drain(req)
    }
  })
  server.maxConnections = CONNECTIONS_MAX
  return server
}

/**
 * Bytes of a refused body that are discarded so that the client sees the error. Beyond this the connection is
 * closed.
 */
const DRAINED_BYTES_MAX = 64 * 1024 * 1024

/** Discards the rest of a body. A client that is disconnected while sending never sees the response. */
function drain(req: IncomingMessage): void {
  const isOver = req.complete && req.readableLength === 0 // true of most requests, which have no body
  if (isOver || req.readableEnded || req.destroyed) return
  let left = DRAINED_BYTES_MAX
  req.on('data', (part: Uint8Array) => {
    left -= part.length
    if (left < 0) req.destroy()
  })
  req.resume() // a handler that had begun to read has paused the request
}

export interface Where {
  host: string
  /** 0 takes a free port. */
  port: number
  /** The CLI flag that sets the port, for the error's hint. */
  flag?: string
}

/** @throws PORT_IN_USE, BAD_CONFIG */
export async function listen(
  server: Server,
  { host, port, flag = '--port' }: Where
): Promise<{ url: string; close(): Promise<void> }> {
  const close = closer(server)
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  server.once('error', reject)
  server.listen({ host, port }, resolve)
  try {
    await promise
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'EADDRNOTAVAIL') {
      const hint = 'use one of its addresses, or omit the address'
      throw new CairnError('BAD_CONFIG', `${host} is not an address of this machine`, { cause, hint })
    }
    if (code !== 'EADDRINUSE') throw cause
    throw new CairnError('PORT_IN_USE', `port ${port} of ${host} is in use`, {
      cause,
      hint: `stop the program that uses it, or choose another port with ${flag} (0 picks a free one)`
    })
  }
  server.off('error', reject)
  const { port: taken } = server.address() as AddressInfo
  return { url: `http://${inBrackets(host)}:${taken}`, close }
}

/** The host as written in a URL, with brackets around an IPv6 address. */
export function inBrackets(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/**
 * Responses to node:http's parse errors; any other one means "not HTTP". Under overload the headers of a
 * valid request can time out too, so that error is retryable.
 */
const BROKEN: Readonly<Record<string, readonly [status: number, error: CairnError]>> = {
  HPE_HEADER_OVERFLOW: [431, new CairnError('BAD_REQUEST', 'the headers are too long')],
  ERR_HTTP_REQUEST_TIMEOUT: [408, new CairnError('BUSY', 'the request headers did not arrive in time')]
}
const NO_HTTP = new CairnError('BAD_REQUEST', 'this is not an HTTP request', {
  hint: 'use HTTP/1.1 without TLS'
})

/** Answers unparsable requests with the usual JSON error. */
export function answerMalformedRequests(server: Server): void {
  const busy = new WeakSet<object>()
  server.on('request', ({ socket }, res: ServerResponse) => {
    busy.add(socket)
    res.once('close', () => busy.delete(socket))
  })
  server.on('clientError', (cause: NodeJS.ErrnoException, socket) => {
    if (!socket.writable || busy.has(socket) || cause.code === 'ECONNRESET') {
      socket.destroy()
      return
    }
    const [status, error] = BROKEN[cause.code ?? ''] ?? [400, NO_HTTP]
    const body = JSON.stringify({ error })
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      'connection: close',
      'content-type: application/json',
      `content-length: ${Buffer.byteLength(body)}`
    ]
    socket.end(`${head.join('\r\n')}\r\n\r\n${body}`)
  })
}

/** Gives running requests CLOSE_MS to finish, and closes all other connections at once. */
function closer(server: Server): () => Promise<void> {
  // node:http's closeIdleConnections misses connections that have sent no request yet, and those that become
  // idle later.
  const idle = new Set<Socket>()
  let closing = false
  server.on('connection', (socket: Socket) => {
    idle.add(socket)
    socket.once('close', () => idle.delete(socket))
  })
  server.on('request', (_, res: ServerResponse) => {
    const { socket } = res
    if (socket === null) return
    idle.delete(socket)
    res.once('close', () => {
      if (closing) socket.destroySoon()
      else if (!socket.destroyed) idle.add(socket)
    })
  })
  return async () => {
    closing = true
    const { promise, resolve } = Promise.withResolvers<void>()
    server.close(() => resolve())
    for (const socket of idle) socket.destroy()
    const cut = setTimeout(() => server.closeAllConnections(), CLOSE_MS)
    await promise
    clearTimeout(cut)
  }
}
