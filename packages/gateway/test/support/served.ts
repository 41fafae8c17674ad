/** A node behind an HTTP server, and requests to it as programs and browsers send them. */
import { request } from 'node:http'
import { type Block, cidOf } from '@cairn/blocks'
import { concat } from '@cairn/core'
import * as assert from 'uvu/assert'
import type { Route } from '../../src/index.ts'
import { type ServeOptions, serveNode as serveDirectly } from '../../src/serve.ts'
import { type Lone, loneNode } from './lone.ts'
import { serveNode } from './splitting.ts'

export const ID = '00112233445566778899aabbccddeeff'
export const CID_TEXT = cidOf(Uint8Array.of(1)).toString()

export interface Served {
  node: Lone
  url: string
  host: string
  stops: () => number
  held: () => { sending: number; answering: number }
  close: () => Promise<void>
}

export interface ServedOptions extends Partial<ServeOptions> {
  /** Without the splitting proxy, for a test of the order or the number of connections. */
  direct?: true
}

export async function served({ direct, ...options }: ServedOptions = {}, node = loneNode()): Promise<Served> {
  let stops = 0
  const serving = await (direct ? serveDirectly : serveNode)(node, { onStop: () => stops++, ...options })
  return {
    node,
    url: serving.url,
    host: new URL(serving.url).host,
    stops: () => stops,
    held: serving.held,
    close: () => serving.close()
  }
}

/** Wraps a test body so that a server runs for its duration. */
export function during(
  body: (at: Served) => Promise<void>,
  options: ServedOptions = {},
  node = loneNode()
): () => Promise<void> {
  return async () => {
    const at = await served(options, node)
    try {
      await body(at)
    } finally {
      await at.close()
    }
  }
}

export interface Answer {
  status: number
  headers: NodeJS.Dict<string | string[]>
  body: string
}

/** Sends a request like `fetch`, but allows any Host and Origin. */
export async function ask(
  url: string,
  {
    method = 'GET',
    headers = {},
    body = ''
  }: {
    method?: string
    headers?: Record<string, string>
    body?: string | Uint8Array
  } = {}
): Promise<Answer> {
  const { promise, resolve, reject } = Promise.withResolvers<Answer>()
  const req = request(url, { method, headers, agent: false }, (res) => {
    let text = ''
    res.setEncoding('utf8').on('data', (part) => {
      text += part
      if (res.headers['content-type'] === 'application/x-ndjson') res.destroy() // endless
    })
    if (res.headers['content-type'] === 'application/x-ndjson') res.destroy()
    res.on('close', () => resolve({ status: res.statusCode ?? 0, headers: res.headers, body: text }))
    res.on('error', () => {})
  })
  req.on('error', reject)
  req.end(body)
  return promise
}

export function urlOf(base: string, route: Route): string {
  return base + route.path.replace(':cid', CID_TEXT).replace(':id', ID)
}

export function withToken({ token }: { token: string }): { authorization: string } {
  return { authorization: `Bearer ${token}` }
}

/** The headers with which a request to the route passes the guard. */
export function rightHeaders(route: Route, token: string): Record<string, string> {
  return {
    ...(route.access === 'open' ? {} : withToken({ token })),
    ...(route.body === 'json' ? { 'content-type': 'application/json' } : {}),
    ...(route.body === 'car' ? { 'content-type': 'application/vnd.ipld.car' } : {})
  }
}

export async function all<T>(source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = []
  for await (const item of source) items.push(item)
  return items
}

export async function collect(source: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  return concat(await all(source))
}

export function someBlocks(count: number, size: number): Block[] {
  return Array.from({ length: count }, (_, i) => {
    const bytes = new Uint8Array(size).fill(i + 1)
    return { cid: cidOf(bytes), bytes }
  })
}

export function send(
  at: Served,
  body: Uint8Array,
  query = '',
  type = 'application/vnd.ipld.car'
): Promise<Answer> {
  const headers = { authorization: `Bearer ${at.node.token}`, 'content-type': type }
  return ask(`${at.url}/v1/uploads/${ID}/blocks${query}`, { method: 'POST', headers, body })
}

export function errorOf(answer: Answer): string {
  return JSON.parse(answer.body).error.code
}

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  for (let i = 0; i < 6_000; i++) {
    if (await condition()) return
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
  assert.unreachable('waited a minute')
}

export async function askBlocks(at: Served, blocks: readonly Block[]): Promise<Response> {
  return fetch(`${at.url}/v1/blocks`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ cids: blocks.map(({ cid }) => cid.toString()) })
  })
}
