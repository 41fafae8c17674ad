/**
 * TLS on the port of an HTTP server. The first byte of a connection selects the protocol: TLS for everybody,
 * and plain HTTP only for this machine, whose traffic crosses no network.
 */
import type { Socket } from 'node:net'
import { createServer } from 'node:tls'

/** The content type of a TLS handshake record (RFC 8446, 5.1). */
const HANDSHAKE = 0x16
const NOT_ENCRYPTED = 'This port needs TLS: use https://\n'
const REFUSAL =
  'HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-type: text/plain\r\n' +
  `content-length: ${NOT_ENCRYPTED.length}\r\n\r\n${NOT_ENCRYPTED}`

/** A certificate chain and its private key, in PEM. */
export interface TlsCertificate {
  cert: string
  key: string
}

export interface TlsOptions {
  /** Called for each connection. A different object replaces the certificate for new connections. */
  certificate: () => TlsCertificate
  /** Time for the first byte, and again for the handshake, ms. */
  timeoutMs: number
  /** Receives each connection that is ready for HTTP. */
  serve: (socket: Socket) => void
}

/** Returns the function that takes each accepted connection. */
export function createTlsAcceptor({ certificate, timeoutMs, serve }: TlsOptions): (socket: Socket) => void {
  let current = certificate()
  const server = createServer({ ...current, ALPNProtocols: ['http/1.1'], handshakeTimeout: timeoutMs }, serve)
  server.on('tlsClientError', (_, socket) => socket.destroy())
  return (socket) => {
    const drop = (): void => void socket.destroy()
    const timer = setTimeout(drop, timeoutMs)
    socket.on('error', drop).once('end', drop)
    socket.once('close', () => clearTimeout(timer))
    socket.once('data', (first: Buffer) => {
      const isTls = first[0] === HANDSHAKE
      if (!isTls && !isLocal(socket)) return void socket.end(REFUSAL)
      clearTimeout(timer)
      socket.off('end', drop).pause().unshift(first)
      if (!isTls) {
        serve(socket)
        return void socket.resume()
      }
      const latest = certificate()
      if (latest !== current) server.setSecureContext(latest)
      current = latest
      server.emit('connection', socket)
    })
  }
}

function isLocal({ remoteAddress, localAddress }: Socket): boolean {
  if (remoteAddress === undefined) return false
  return remoteAddress === localAddress || /^(::1|(::ffff:)?127\.0\.0\.1)$/.test(remoteAddress)
}
