/** Node's own HTTP server and client on simulated sockets, and `fetch` on top of that client. */
import http, { type IncomingMessage, type RequestListener, type ServerOptions } from 'node:http'
import type { Socket as NetSocket } from 'node:net'
import { Readable } from 'node:stream'
import { type Process, wallClockMs } from './machine.ts'
import { asServer, connect } from './net.ts'

const STATUSES_WITHOUT_BODY = [204, 205, 304]

export function httpOf(process: Process) {
  const { validateHeaderName, validateHeaderValue } = http
  return {
    validateHeaderName,
    validateHeaderValue,
    createServer(options: ServerOptions, respond: RequestListener) {
      const server = http.createServer(options, (request, response) => {
        response.setHeader('date', new Date(wallClockMs(process.machine)).toUTCString())
        respond(request, response)
      })
      server.removeAllListeners('listening') // Node would start a real timer for its header timeouts
      return asServer(process, server, { allowHalfOpen: true, splitsWrites: true })
    }
  }
}

/** Plain HTTP, with one connection per request. Redirects are not followed. */
export function fetchOf(process: Process) {
  return async (input: string | URL, init: RequestInit = {}): Promise<Response> => {
    const url = new URL(input)
    const { method = 'GET', signal } = init
    signal?.throwIfAborted()
    const body = init.body ? Buffer.from(await new Response(init.body).arrayBuffer()) : undefined
    const socket = connect(process, { host: url.hostname, port: url.port || 80 })
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
    let incoming: IncomingMessage | undefined
    const request = http.request({
      method,
      path: url.pathname + url.search,
      headers: { host: url.host, ...Object.fromEntries(new Headers(init.headers)) },
      createConnection: () => socket as unknown as NetSocket
    })
    const abort = (): void => {
      reject(signal?.reason)
      ;(incoming ?? request).destroy(signal?.reason)
    }
    signal?.addEventListener('abort', abort, { once: true })
    socket.once('close', () => signal?.removeEventListener('abort', abort))
    request.on('error', (cause) => reject(new TypeError('fetch failed', { cause })))
    request.on('response', resolve).end(body)
    incoming = await promise
    const { statusCode: status = 0, headers } = incoming
    const hasBody = method !== 'HEAD' && !STATUSES_WITHOUT_BODY.includes(status)
    if (!hasBody) incoming.resume()
    const stream = hasBody ? (Readable.toWeb(incoming) as ReadableStream) : null
    return new Response(stream, { status, headers: headers as Record<string, string> })
  }
}
