/** Byzantine node for tests: forwards requests to an honest node and falsifies the responses. */
import { createServer, type IncomingMessage } from 'node:http'
import { listening } from './listening.ts'

export type Json = Record<string, unknown>

/** Returns a replacement response, or undefined to pass the real one through. */
export type Lie = (requested: { method: string; path: string; body: Json }, answer: Json) => Json | undefined

export interface Liar {
  url: string
  lie: Lie
  /** Lies told so far. */
  lies: number
  close(): Promise<void>
}

export async function startLiar(upstream: string): Promise<Liar> {
  const liar: Liar = { url: '', lie: () => undefined, lies: 0, close: async () => {} }
  const server = createServer(async (req, res) => {
    const { method = 'GET', url: path = '/' } = req
    const sent = await bodyOf(req)
    const { 'content-type': type, authorization } = req.headers
    const headers = { ...(type && { 'content-type': type }), ...(authorization && { authorization }) }
    const requested = await fetch(upstream + path, {
      method,
      headers,
      ...(sent === '' ? {} : { body: sent })
    })
    const reported = Buffer.from(await requested.arrayBuffer())
    if (requested.headers.get('content-type')?.includes('json') !== true) {
      res.writeHead(requested.status, Object.fromEntries(requested.headers)) // block responses pass through
      return void res.end(reported)
    }
    const text = reported.toString()
    const body = sent.startsWith('{') ? (JSON.parse(sent) as Json) : {}
    const lie = liar.lie({ method, path, body }, JSON.parse(text) as Json)
    if (lie !== undefined) liar.lies++
    res.writeHead(lie === undefined ? requested.status : 200, { 'content-type': 'application/json' })
    res.end(lie === undefined ? text : JSON.stringify(lie))
  })
  return Object.assign(liar, await listening(server))
}

async function bodyOf(req: IncomingMessage): Promise<string> {
  const parts: Buffer[] = []
  for await (const part of req as AsyncIterable<Buffer>) parts.push(part)
  return Buffer.concat(parts).toString()
}
