/** A minimal HTTP client on persistent connections. `fetch` would use more CPU than some servers. */
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'

const TIMEOUT_MS = 120_000
/** Shorter than any server's idle timeout, so that no request meets a closing connection. */
const IDLE_MS = 2_000

export interface Exchange {
  method: string
  headers?: Readonly<Record<string, string>>
  body?: Buffer | undefined
}

const agent = new Agent({ keepAlive: true, timeout: IDLE_MS })

/** The caller must read the response to its end. @throws Error unless it is a success */
export async function exchange(url: URL, { method, headers, body }: Exchange): Promise<IncomingMessage> {
  const all = { ...headers, 'content-length': body?.length ?? 0 }
  const sent = request(url, { method, headers: all, agent, timeout: TIMEOUT_MS }).end(body)
  sent.once('timeout', () => sent.destroy(new Error(`${method} ${url}: no response`)))
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  if ((response.statusCode as number) < 300) return response
  throw new Error(`${method} ${url}: ${response.statusCode} ${await text(response)}`)
}
