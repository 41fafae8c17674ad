/** One request to a URL that the user has configured. */
import { unescape as percentDecode } from 'node:querystring'
import { CairnError } from '@cairn/core'

const LIMIT_MS = 30_000

interface WebhookRequest {
  method: 'GET' | 'POST'
  headers?: Record<string, string>
  body?: string
}

/** A user and password in the URL are sent as Basic authentication. @throws unless the status is 2xx */
export async function callWebhook(url: string, { headers, ...request }: WebhookRequest): Promise<void> {
  // `fetch` refuses a URL with credentials, and would repeat the password in its error.
  const target = new URL(url)
  const credentials = Buffer.from(percentDecode(`${target.username}:${target.password}`))
  const auth = credentials.length > 1 ? { authorization: `Basic ${credentials.toString('base64')}` } : {}
  target.username = target.password = ''
  const response = await fetch(target, {
    ...request,
    headers: { ...headers, ...auth },
    redirect: 'error',
    signal: AbortSignal.timeout(LIMIT_MS)
  })
  await response.body?.cancel()
  if (!response.ok) throw new CairnError('UNREACHABLE', `${target.host} answered ${response.status}`)
}
