/** HTTP server of the file server and the link server. Both announce that they serve links. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { omitUndefined } from '@cairn/core'
import { isWildcard } from '../http/host.ts'
import {
  createHttpServer,
  type Listening,
  type ListenOptions,
  listen,
  rejectMalformedRequests
} from '../http/listen.ts'
import { SANDBOX } from '../http/sandbox.ts'
import { errorHeaders, sendBody, toCairnError } from '../http/streams.ts'
import { HttpError } from './http-error.ts'
import type { Site } from './request.ts'

/** Idle connection timeout, ms. Longer than a media player's pause between two ranges. */
const KEEP_ALIVE_MS = 30_000
/** Headers of every response. */
const HEADERS = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': SANDBOX,
  'cross-origin-resource-policy': 'cross-origin',
  'referrer-policy': 'no-referrer'
}

export interface PublicOptions extends ListenOptions {
  /** 0 takes a free port. */
  port?: number
  /** Host names of this machine. The first one appears in the URL. */
  hosts?: readonly string[]
  /** Receives unexpected errors. Standard error by default. */
  onBug?: (error: unknown) => void
}

/** @throws PORT_IN_USE, BAD_CONFIG */
export async function servePublic(
  site: Site,
  options: PublicOptions & { host: string; port: number; flag: string },
  respond: (req: IncomingMessage, res: ServerResponse) => Promise<void>
): Promise<Listening> {
  const { host, port, flag, tls, hosts: [name] = [], onBug = console.error } = options
  const server = createHttpServer({
    respond(req, res) {
      for (const [header, value] of Object.entries(HEADERS)) res.setHeader(header, value)
      return respond(req, res)
    },
    respondWithError: (cause, req, res) =>
      sendRefusal(res, cause instanceof HttpError ? cause : refusalOf(cause, onBug), wantsJson(req)),
    onBug,
    keepAliveMs: KEEP_ALIVE_MS
  })
  rejectMalformedRequests(server)
  const listening = await listen(server, { host, port, name, flag, ...omitUndefined({ tls }) })
  const withdraw = site.linkServers?.announce({ url: listening.url, isWildcard: isWildcard(host) && !name })
  return {
    ...listening,
    close() {
      withdraw?.()
      return listening.close()
    }
  }
}

function refusalOf(cause: unknown, onBug: (error: unknown) => void): HttpError {
  const error = toCairnError(cause, onBug)
  const hint = error.shellHint === undefined ? '' : `\n${error.shellHint}`
  return new HttpError(error.status, `${error.message}${hint}`, errorHeaders(error), error)
}

/** Writes and requests that accept JSON get JSON errors, as from the API. Others get plain text. */
function wantsJson({ method, headers }: IncomingMessage): boolean {
  return method === 'PUT' || method === 'DELETE' || /\bapplication\/json\b/i.test(headers.accept ?? '')
}

/** Sends the error, or aborts a response that has begun, so that a truncated file never looks complete. */
function sendRefusal(
  res: ServerResponse,
  { status, message, headers, error }: HttpError,
  asJson: boolean
): void {
  if (res.headersSent) {
    res.destroy()
    return
  }
  const body = asJson ? JSON.stringify({ error }) : `${message}\n`
  for (const name of ['content-disposition', 'etag', 'last-modified']) res.removeHeader(name)
  const type = asJson ? 'application/json' : 'text/plain; charset=utf-8'
  sendBody(res, status, type, body, { 'cache-control': 'no-store', ...headers })
}
