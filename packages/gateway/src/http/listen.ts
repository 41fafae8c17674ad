/** How each server of this package is made, listens and closes: that of the API, of S3, and of files. */
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { CairnError } from '@cairn/core'

/** How long the head of a request may take, ms. A head is one packet or two, and slow-loris tools drip it. */
const HEAD_MS = 10_000
/** How often node:http looks for requests that take too long, ms. Its default of 30 s would undo HEAD_MS. */
const CHECK_MS = 2_000
/**
 * The most connections at once. Below the usual limit of 4,096 files or so, with room for the store's. A
 * guess.
 */
const CONNECTIONS_MAX = 2_000
/** Bytes that each connection buffers. `readBody` reads further ahead for a body that is being consumed. */
const READ_BYTES = 64 * 1024
/** How long requests under way may take to end before `close` cuts them, ms. */
const CLOSE_MS = 2_000

export interface Answering {
  answer(req: IncomingMessage, res: ServerResponse): Promise<void>
  /** Tells the asker what `answer` has thrown. */
  refuse(cause: unknown, req: IncomingMessage, res: ServerResponse): void
  /** For how long an idle connection is kept, ms. */
  keepAliveMs: number
}

export function createHttpServer({ answer, refuse, keepAliveMs }: Answering): Server {
  const options = {
    headersTimeout: HEAD_MS,
    requestTimeout: 0, // a file takes as long as it takes; a body that stalls is cut off by who reads it
    connectionsCheckingInterval: CHECK_MS,
    keepAliveTimeout: keepAliveMs,
    highWaterMark: READ_BYTES
  }
  const server = createServer(options, async (req, res) => {
    // a connection that breaks is seen by whoever reads or writes it; without a listener it ends the process
    res.on('error', () => {})
    try {
      await answer(req, res)
    } catch (cause) {
      if (!res.destroyed) refuse(cause, req, res) // otherwise nobody is left to be told
    } finally {
      drain(req)
    }
  })
  server.maxConnections = CONNECTIONS_MAX
  return server
}

/** Bytes of an unwanted body that are read so that the client hears why. Beyond it the connection is cut. */
const DRAINED_BYTES_MAX = 64 * 1024 * 1024

/** Reads the rest of a body and drops it. A client that is cut while it sends never sees the answer. */
function drain(req: IncomingMessage): void {
  const isOver = req.complete && req.readableLength === 0 // as of most requests: they have no body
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
  /** The option by which the command takes its port. */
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

/** The host, as a URL has it. */
export function inBrackets(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/**
 * What node:http could not read, and what is told of it. Anything else is no HTTP. Under a load that the
 * machine can't bear the head of a good request is late, too: nothing was done, and it may come again.
 */
const BROKEN: Readonly<Record<string, readonly [status: number, error: CairnError]>> = {
  HPE_HEADER_OVERFLOW: [431, new CairnError('BAD_REQUEST', 'the headers are too long')],
  ERR_HTTP_REQUEST_TIMEOUT: [408, new CairnError('BUSY', 'the request headers did not arrive in time')]
}
const NO_HTTP = new CairnError('BAD_REQUEST', 'this is not an HTTP request', {
  hint: 'use HTTP/1.1 without TLS'
})

/** Answers what can't be read as a request, in the form of all other errors. */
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

/** Lets what is under way end, for CLOSE_MS, and drops every other connection. */
function closer(server: Server): () => Promise<void> {
  // node:http's own closeIdleConnections spares connections that have not asked yet, and lets those that
  // were busy stay open once they are done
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
