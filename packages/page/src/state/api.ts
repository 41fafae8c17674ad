/** JSON requests to the routes of this node that the client library does not wrap. */
import { toRefName } from '@cairn/core'
import { signal } from '@preact/signals'
import { NOT_RUNNING } from '../text/verdict.ts'
import { token } from './state.ts'

export const unansweredRequests = signal(0)

/** `fetch`, with an error that says what to do if the node does not answer. */
export async function request(path: string, init: RequestInit): Promise<Response> {
  try {
    return await fetch(path, init)
  } catch (cause) {
    if (init.signal?.aborted) throw cause
    unansweredRequests.value = unansweredRequests.peek() + 1
    throw new Error(`${NOT_RUNNING.title}. ${NOT_RUNNING.action.text}`, { cause })
  }
}

export function authorization(): Record<string, string> {
  return token.value === undefined ? {} : { authorization: `Bearer ${token.value}` }
}

/** @throws Error with the node's message */
export async function api<T>(method: 'GET' | 'POST' | 'DELETE', path: string, body?: object): Promise<T> {
  const headers = { ...authorization(), ...(body && { 'content-type': 'application/json' }) }
  return jsonOf(await request(`/v1/${path}`, { method, headers, body: body ? JSON.stringify(body) : null }))
}

/** @throws Error with the node's message and `code` */
export async function jsonOf<T>(response: Response): Promise<T> {
  // A slow request has begun with status 200 before it fails, so the body decides.
  const answer = (await response.json()) as T & { error?: { message: string; code?: string } }
  if (response.ok && answer.error === undefined) return answer
  const { message = `the node answered ${response.status}`, code } = answer.error ?? {}
  throw Object.assign(new Error(message), { code })
}

export const bucketPath = (name: string): string => `buckets/${encodeURIComponent(toRefName(name))}`
