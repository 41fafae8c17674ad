/** JSON requests to the routes of this node that the client library does not wrap. */
import { token } from './state.ts'

/** @throws Error with the node's message */
export async function api<T>(method: 'GET' | 'POST' | 'DELETE', path: string, body?: object): Promise<T> {
  const headers = {
    ...(token.value === undefined ? {} : { authorization: `Bearer ${token.value}` }),
    ...(body === undefined ? {} : { 'content-type': 'application/json' })
  }
  const response = await fetch(`/v1/${path}`, { method, headers, body: body ? JSON.stringify(body) : null })
  // A slow request has begun with status 200 before it fails, so the body decides.
  const answer = (await response.json()) as T & { error?: { message: string } }
  if (response.ok && answer.error === undefined) return answer
  throw new Error(answer.error?.message ?? `the node answered ${response.status}`)
}

/** Runs `work` on each item, a few at a time, and stops at the first failure. */
export async function forEach<T>(
  items: AsyncIterable<T> | Iterable<T>,
  work: (item: T) => Promise<unknown>
): Promise<void> {
  const queue = (async function* () {
    yield* items
  })()
  const worker = async (): Promise<void> => {
    for await (const item of queue) await work(item)
  }
  const results = await Promise.allSettled(Array.from({ length: REQUESTS_MAX }, worker))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

/** Browsers open six connections to a host, and the event stream takes one. */
const REQUESTS_MAX = 4
