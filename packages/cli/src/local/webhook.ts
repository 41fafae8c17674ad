/** One request to a URL of the user. It uses node:http, because `fetch` blocks some ports. */
import type { IncomingMessage } from 'node:http'
import { unescape as percentDecode } from 'node:querystring'
import { CairnError, errorsOf } from '@cairn/core'

/** The limit of a request with its redirects, ms. */
const LIMIT_MS = 30_000
const REDIRECTS_MAX = 5
/** The redirects that keep each method. After the others, a client would drop the body of a POST. */
const REDIRECTS = { GET: [301, 302, 303, 307, 308], POST: [307, 308] }

interface WebhookRequest {
  method: 'GET' | 'POST'
  headers?: Record<string, string>
  body?: string
}

/**
 * A user and password in the URL are sent as Basic authentication, and only to its own origin.
 * @throws CairnError UNREACHABLE unless the status is 2xx. The message omits the path, which may be a secret
 */
export async function callWebhook(url: string, request: WebhookRequest): Promise<void> {
  const signal = AbortSignal.timeout(LIMIT_MS)
  let target = new URL(url)
  const { origin, username, password } = target
  const credentials = Buffer.from(percentDecode(`${username}:${password}`))
  const auth = credentials.length > 1 ? { authorization: `Basic ${credentials.toString('base64')}` } : {}
  for (let redirects = 0; ; redirects++) {
    target.username = target.password = ''
    const headers = { 'user-agent': 'cairn', ...request.headers, ...(target.origin === origin && auth) }
    const { statusCode: status = 0, headers: answer } = await send(target, { ...request, headers }, signal)
    if (status >= 200 && status < 300) return
    const answered = `${target.host} answered ${status}`
    const next = answer.location === undefined ? null : URL.parse(answer.location, target.href)
    if (next === null || !REDIRECTS.GET.includes(status)) throw failure(answered)
    if (redirects === REDIRECTS_MAX) throw failure(`${answered}, after ${REDIRECTS_MAX} redirects`)
    const isAsSecure = next.protocol === 'https:' || next.protocol === target.protocol
    if (!isAsSecure || !REDIRECTS[request.method].includes(status))
      throw failure(`${answered}, a redirect to ${next.protocol}//${next.host}; configure the final URL`)
    target = next
  }
}

/** The response's body is discarded. */
async function send(target: URL, { body, ...options }: WebhookRequest, signal: AbortSignal) {
  const { request } = target.protocol === 'https:' ? await import('node:https') : await import('node:http')
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(target, { ...options, signal }, resolve)
        .on('error', reject)
        .end(body)
    })
    return response.destroy()
  } catch (cause) {
    if (signal.aborted) throw failure(`${target.host} did not answer within ${LIMIT_MS / 1_000} s`)
    throw failure(`${target.host} cannot be reached: ${(errorsOf(cause)[0] as Error).message.trim()}`)
  }
}

const failure = (message: string): CairnError => new CairnError('UNREACHABLE', message)
