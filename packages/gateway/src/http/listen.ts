/** HTTP server setup, connection limits and graceful shutdown, shared by the API, S3 and the file gateway. */
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http'
import {
  type AddressInfo,
  createServer as createNetServer,
  type Server as NetServer,
  type Socket
} from 'node:net'
import { CairnError } from '@cairn/core'
import { isWildcard, LOOPBACK, reachableAddress } from './host.ts'
import { discardBody } from './request-body.ts'
import { createTlsAcceptor, type TlsCertificate } from './tls.ts'

/** Timeout for request headers, against slowloris clients, ms. It allows eight losses on a full line. */
const HEADERS_TIMEOUT_MS = 120_000
/** Interval of node:http's timeout check, ms. Its default would add 30 s to HEADERS_TIMEOUT_MS. */
const CHECK_MS = 2_000
/** Connection limit. A guess: below the usual 4,096 file descriptors, leaving enough for the store. */
const CONNECTIONS_MAX = 2_000
/** Bytes that each connection buffers. `readBody` reads further ahead for a body that is being consumed. */
const READ_BYTES = 64 * 1024
/** Grace period for running requests at shutdown, ms. */
const CLOSE_MS = 2_000
/** Time in which a client can read the refusal of a malformed request, ms. Several round trips. */
const LINGER_MS = 2_000
const LOOPBACK_ADDRESS = '127.0.0.1'

export interface Responder {
  respond(req: IncomingMessage, res: ServerResponse): Promise<void>
  /** Sends the error that `respond` has thrown. */
  respondWithError(cause: unknown, req: IncomingMessage, res: ServerResponse): void
  /** Receives an error that `respondWithError` has thrown. */
  onBug(error: unknown): void
  keepAliveMs: number
}

export function createHttpServer({ respond, respondWithError, onBug, keepAliveMs }: Responder): Server {
  const options = {
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: 0, // uploads may take any time; the body's reader detects stalls
    connectionsCheckingInterval: CHECK_MS,
    keepAliveTimeout: keepAliveMs,
    highWaterMark: READ_BYTES
  }
  const serve = async (req: IncomingMessage, res: ServerResponse): Promise<void> => {
    try {
      await respond(req, res)
    } catch (cause) {
      if (!res.destroyed) respondWithError(cause, req, res) // otherwise the client is gone
    } finally {
      discardBody(req)
    }
  }
  const server = createServer(options, (req, res) => {
    // Readers and writers see a broken connection. Without a listener it would crash the process.
    res.on('error', () => {})
    serve(req, res).catch((error: unknown) => {
      res.destroy()
      onBug(error)
    })
  })
  server.maxConnections = CONNECTIONS_MAX
  return server
}

/** Options that all servers of a node have. */
export interface ListenOptions {
  /** The address to listen on, or `0.0.0.0` or `::` for all. Loopback is served too, and is the default. */
  host?: string
  /** Turns TLS on. It is called for each connection, and a different object replaces the certificate. */
  tls?: () => TlsCertificate
}

export interface Endpoint extends Pick<ListenOptions, 'tls'> {
  host: string
  /** 0 takes a free port. */
  port: number
  /** The name by which other machines reach this one, for the URL. */
  name?: string | undefined
  /** The CLI flag that sets the port, for the error's hint. */
  flag?: string
}

export interface Listening {
  /** The URL to give to clients. It never has a wildcard address. */
  url: string
  /** A URL without TLS, for programs on this machine. */
  localUrl: string
  close(): Promise<void>
}

/** @throws PORT_IN_USE, BAD_CONFIG */
export async function listen(server: Server, endpoint: Endpoint): Promise<Listening> {
  const { host, tls, name } = endpoint
  const close = acceptConnections(server, tls)
  const port = await bind(server, endpoint)
  const listeners: NetServer[] = [server]
  const isShared = isWildcard(host) || LOOPBACK.includes(inBrackets(host))
  let local = isWildcard(host) ? LOOPBACK_ADDRESS : host
  if (!isShared) {
    const loopback = createNetServer({ allowHalfOpen: true, noDelay: true, highWaterMark: READ_BYTES })
    loopback.maxConnections = CONNECTIONS_MAX
    loopback.on('connection', (socket) => server.emit('connection', socket))
    try {
      await bind(loopback, { host: LOOPBACK_ADDRESS, port })
      listeners.push(loopback)
      local = LOOPBACK_ADDRESS
    } catch (error) {
      // Several nodes on one machine may have the same port on different addresses.
      if (!CairnError.is(error)) throw await close(listeners).then(() => error)
    }
  }
  const publicHost =
    (LOOPBACK.includes(inBrackets(host)) ? undefined : name) ?? inBrackets(reachableAddress(host))
  return {
    url: tls ? `https://${publicHost}${port === 443 ? '' : `:${port}`}` : `http://${publicHost}:${port}`,
    localUrl: `http://${inBrackets(local)}:${port}`,
    close: () => close(listeners)
  }
}

/** Resolves to the port. @throws PORT_IN_USE, BAD_CONFIG */
async function bind(server: NetServer, { host, port, flag = '--port' }: Endpoint): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  server.once('error', reject)
  server.listen({ host, port }, resolve)
  try {
    await promise
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT') {
      const hint = 'give one of its addresses, 0.0.0.0 for all of them, or 127.0.0.1'
      throw new CairnError('BAD_CONFIG', `${host} is not an address of this machine`, { cause, hint })
    }
    if (code === 'EACCES') {
      const hint = `choose a port above 1023 with ${flag}`
      throw new CairnError('BAD_CONFIG', `this user may not listen on port ${port}`, { cause, hint })
    }
    if (code !== 'EADDRINUSE') throw cause
    throw new CairnError('PORT_IN_USE', `port ${port} of ${host} is in use`, {
      cause,
      hint: `stop the program that uses it, or choose another port with ${flag} (0 picks a free one)`
    })
  }
  // A later error means that the system could not accept one connection. The server keeps listening.
  server.off('error', reject).on('error', () => {})
  return (server.address() as AddressInfo).port
}

/** The host as written in a URL, with brackets around an IPv6 address. */
export function inBrackets(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/**
 * Responses to node:http's parse errors; any other one means "not HTTP". Under overload the headers of a
 * valid request can time out too, so that error is retryable.
 */
const PARSE_ERRORS: Readonly<Record<string, readonly [status: number, error: CairnError]>> = {
  HPE_HEADER_OVERFLOW: [431, new CairnError('BAD_REQUEST', 'the headers are too long')],
  ERR_HTTP_REQUEST_TIMEOUT: [408, new CairnError('BUSY', 'the request headers did not arrive in time')]
}
const NO_HTTP = new CairnError('BAD_REQUEST', 'this is not an HTTP request', {
  hint: 'use HTTP/1.1, and https:// only if the node has TLS turned on'
})

/** Answers unparsable requests with the usual JSON error. */
export function rejectMalformedRequests(server: Server): void {
  const refused = new WeakSet<object>()
  const busy = new WeakSet<object>()
  server.on('request', ({ socket }, res: ServerResponse) => {
    busy.add(socket)
    res.once('close', () => busy.delete(socket))
  })
  server.on('clientError', (cause: NodeJS.ErrnoException, socket) => {
    // Each further piece fails to parse too. A reset could keep the client from reading the response.
    if (refused.has(socket)) return
    if (!socket.writable || busy.has(socket) || cause.code === 'ECONNRESET') {
      socket.destroy()
      return
    }
    const [status, error] = PARSE_ERRORS[cause.code ?? ''] ?? [400, NO_HTTP]
    const body = JSON.stringify({ error })
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      'connection: close',
      'content-type: application/json',
      `content-length: ${Buffer.byteLength(body)}`
    ]
    socket.end(`${head.join('\r\n')}\r\n\r\n${body}`)
    refused.add(socket)
    setTimeout(() => socket.destroy(), LINGER_MS).unref()
  })
}

/**
 * Puts TLS and connection tracking in front of the server. The returned function closes its listeners:
 * running requests get CLOSE_MS to finish, and all other connections are closed at once.
 */
function acceptConnections(
  server: Server,
  certificate: Endpoint['tls']
): (listeners: readonly NetServer[]) => Promise<void> {
  // node:http's closeIdleConnections misses connections that have sent no request yet, and those that become
  // idle later.
  const idle = new Set<Socket>()
  const all = new Set<Socket>()
  let closing = false
  const [serveHttp] = server.listeners('connection') as [(socket: Socket) => void]
  const serve = (socket: Socket): void => {
    if (closing) return void socket.destroy()
    idle.add(socket)
    socket.once('close', () => idle.delete(socket))
    serveHttp.call(server, socket)
  }
  const accept = certificate
    ? createTlsAcceptor({ certificate, timeoutMs: HEADERS_TIMEOUT_MS, serve })
    : serve
  server.off('connection', serveHttp).on('connection', (socket: Socket) => {
    all.add(socket)
    socket.once('close', () => all.delete(socket))
    accept(socket)
  })
  /** The responses in progress that HTTP/1.0 has requested, as nginx does by default. */
  const unframed = new Set<ServerResponse>()
  server.prependListener('request', (req: IncomingMessage, res: ServerResponse) => {
    if (req.httpVersion !== '1.0') return
    resetOnAbort(res, all)
    unframed.add(res.once('close', () => unframed.delete(res)))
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
  return async (listeners) => {
    closing = true
    const closed = listeners.map((listener) => new Promise((resolve) => listener.close(resolve)))
    for (const socket of all) if (socket.bytesRead === 0) socket.destroy()
    for (const socket of idle) socket.destroy()
    const graceTimer = setTimeout(() => {
      for (const res of unframed) res.destroy()
      for (const socket of all) socket.destroy()
    }, CLOSE_MS)
    await Promise.all(closed)
    clearTimeout(graceTimer)
  }
}

/**
 * In HTTP/1.0 a body of unknown length ends when the connection closes, so only a reset marks it as cut off.
 * @param connections the TCP sockets, because one of TLS cannot send a reset
 */
function resetOnAbort(res: ServerResponse, connections: ReadonlySet<Socket>): void {
  const { remoteAddress, remotePort } = res.req.socket
  const destroy = res.destroy.bind(res)
  res.destroy = (error) => {
    if (res.headersSent && !res.writableEnded) {
      for (const one of connections)
        if (one.remoteAddress === remoteAddress && one.remotePort === remotePort) one.resetAndDestroy()
    }
    return destroy(error)
  }
}
