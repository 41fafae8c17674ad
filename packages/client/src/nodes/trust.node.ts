/**
 * A `fetch` that trusts only given certificates, on Node. The global one cannot be given any without changing
 * the whole process. No byte of a request is sent before the server's certificate has been accepted.
 */
import type { IncomingMessage } from 'node:http'
import type { Agent } from 'node:https'
import { isIP, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { CairnError } from '@cairn/core'
import type { Fetch } from './nodes.ts'

/** Timeout of an idle connection, and of a silent handshake, ms. Below the servers' keep-alive timeout. */
const IDLE_MS = 20_000
const PEM = /-----BEGIN CERTIFICATE-----/

interface Trust {
  authorities: readonly string[]
  /** Upper-case hexadecimal digits. */
  fingerprints: readonly string[]
}

/** @param trusted PEM certificates and SHA-256 fingerprints @throws CairnError BAD_CONFIG */
export function trustingFetch(trusted: readonly string[]): Fetch {
  const authorities = trusted.filter((text) => PEM.test(text))
  const fingerprints = trusted.filter((text) => !PEM.test(text)).map(fingerprintOf)
  let agent: Promise<Agent> | undefined
  return async (url, init = {}) => {
    if (!url.startsWith('https:')) return await fetch(url, init)
    const { request } = await import('node:https')
    agent ??= createAgent({ authorities, fingerprints })
    const { method = 'GET', signal, body } = init
    const headers = { ...(init.headers as Record<string, string> | undefined) }
    const options = { method, headers, agent: await agent, ...(signal && { signal }) }
    const outgoing = request(url, options)
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
    // An agent that is still connecting has no socket that an abort could destroy.
    const abort = (): void => reject(signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    outgoing.on('response', resolve).on('error', reject)
    outgoing.end(body as string | Uint8Array | undefined)
    return responseOf(await promise.finally(() => signal?.removeEventListener('abort', abort)))
  }
}

/** Accepts the spellings of OpenSSL, browsers and `cairn start`. */
function fingerprintOf(text: string): string {
  const digits = text.replace(/^\s*sha-?256( fingerprint)?[\s:=]*|[\s:]/gi, '').toUpperCase()
  if (/^[0-9A-F]{64}$/.test(digits)) return digits
  throw new CairnError('BAD_CONFIG', 'trust takes a PEM certificate or a SHA-256 fingerprint', {
    hint: 'give the contents of the certificate file, or the fingerprint that the node prints when it starts'
  })
}

async function createAgent({ authorities, fingerprints }: Trust): Promise<Agent> {
  const [{ Agent }, tls] = await Promise.all([import('node:https'), import('node:tls')])
  const secureContext = tls.createSecureContext({ ca: [...authorities] })
  const createConnection = (
    { host, port }: { host: string; port: number },
    done: (error: Error | null, socket?: Socket) => void
  ): void => {
    const name = isIP(host) === 0 ? { servername: host } : {}
    const socket = tls.connect({ host, port, ...name, secureContext, rejectUnauthorized: false })
    const onTimeout = (): void => void socket.destroy(new Error('the TLS handshake timed out'))
    socket.setNoDelay().setTimeout(IDLE_MS, onTimeout).once('error', done)
    socket.once('secureConnect', () => {
      const { fingerprint256 = '' } = socket.getPeerCertificate()
      if (socket.authorized || fingerprints.includes(fingerprint256.replaceAll(':', ''))) {
        socket.setTimeout(0, onTimeout).off('error', done)
        return done(null, socket)
      }
      const detail = authorities.length > 0 ? ` (${socket.authorizationError})` : ''
      socket.destroy(
        new Error(`its certificate is not trusted${detail}, and has the fingerprint ${fingerprint256}`)
      )
    })
  }
  return Object.assign(new Agent({ keepAlive: true, timeout: IDLE_MS }), { createConnection })
}

function responseOf(message: IncomingMessage): Response {
  const { statusCode: status = 0, headersDistinct } = message
  const headers = Object.entries(headersDistinct).map(([name, values = []]): [string, string] => [
    name,
    values.join(', ')
  ])
  if (status !== 204 && status !== 304)
    return new Response(Readable.toWeb(message) as ReadableStream, { status, headers })
  message.resume()
  return new Response(null, { status, headers })
}
