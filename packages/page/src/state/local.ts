/** Local authority: the key that `cairn open` gives to a browser on the node's machine, and its calls. */
import { computed, signal } from '@preact/signals'
import type { LocalCalls } from '../text/local-calls.ts'
import { authorization, jsonOf, request as send } from './api.ts'
import { isOwner } from './state.ts'

const KEY_STORAGE_KEY = 'cairn-local-key'

const localKey = signal(localStorage.getItem(KEY_STORAGE_KEY) ?? undefined)

export const isLocal = computed(() => isOwner.value && localKey.value !== undefined)

export function setLocalKey(key: string | undefined): void {
  if (key === undefined) localStorage.removeItem(KEY_STORAGE_KEY)
  else localStorage.setItem(KEY_STORAGE_KEY, key)
  followLocalKey()
}

/** Adopts the stored key, which another tab may have changed. */
export function followLocalKey(): void {
  localKey.value = localStorage.getItem(KEY_STORAGE_KEY) ?? undefined
}

/** @throws Error with the node's message */
export async function local<Name extends keyof LocalCalls>(
  name: Name,
  request: LocalCalls[Name]['request'],
  abort?: AbortSignal
): Promise<LocalCalls[Name]['response']> {
  return jsonOf(await post(name, request, abort))
}

/** Sends its request before it returns, so the caller may forget the keys at once. */
export async function revokeLocalKey(): Promise<void> {
  if (!isLocal.value) return
  const response = await post('sign-out', {})
  if (response.status !== 401 && response.status !== 403) await jsonOf(response)
}

async function post(name: string, request: object, abort?: AbortSignal): Promise<Response> {
  const key = localKey.peek()
  const response = await send(`/v1/local/${name}`, {
    method: 'POST',
    headers: { ...authorization(), 'content-type': 'application/json', 'cairn-local-key': key ?? '' },
    body: JSON.stringify(request),
    signal: abort ?? null
  })
  // The key has expired. Another tab may have stored a newer one, which stays.
  if (response.status === 403 && localKey.peek() === key) localKey.value = undefined
  return response
}
