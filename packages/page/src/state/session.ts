/** Sign-in state: the node's token, a restricted token, or none. */
import { CairnError, createClient } from '@cairn/client'
import { ADMIN_HASH, parseRoute } from '../text/route.ts'
import { isAdmin, route } from './browse.ts'
import { loadNames } from './names.ts'
import { startPolling } from './polling.ts'
import {
  client,
  connectionError,
  token as currentToken,
  encryptionKey,
  type Rights,
  rights,
  signInError
} from './state.ts'

/** Storage key of the token. Storage is scoped to the node's address and port. */
const TOKEN_STORAGE_KEY = 'cairn-token'

let polling: AbortController | undefined

/** The single-use sign-in code that `cairn open` and `cairn start` put into the URL. */
const CODE = /^#sign-in=([\w-]+)$/

/** Starts with the stored token. A hidden tab makes no requests. */
export function startSession(): void {
  if (!CODE.test(location.hash)) void applyToken(localStorage.getItem(TOKEN_STORAGE_KEY) ?? undefined)
  onHash()
  addEventListener('hashchange', onHash)
  document.addEventListener('visibilitychange', () => {
    if (document.visibilityState === 'hidden') polling?.abort()
    else restartPolling()
  })
}

function onHash(): void {
  const [, code] = CODE.exec(location.hash) ?? []
  if (code === undefined) {
    isAdmin.value = location.hash === ADMIN_HASH
    route.value = parseRoute(location.hash)
    return
  }
  history.replaceState(undefined, '', '/') // first, so that the code stays out of the browser history
  exchange(code).then(signIn, (error: Error) => {
    signInError.value = error.message
    void applyToken(localStorage.getItem(TOKEN_STORAGE_KEY) ?? undefined)
  })
}

async function exchange(code: string): Promise<string> {
  const response = await fetch('/v1/sign-in', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ code })
  })
  const reply = (await response.json()) as { token?: string; error?: { message: string; hint?: string } }
  if (reply.token !== undefined) return reply.token
  throw new CairnError('UNAUTHORIZED', [reply.error?.message, reply.error?.hint].filter(Boolean).join('; '))
}

/** @throws CairnError UNAUTHORIZED for another node's token; the session is then unchanged */
export async function signIn(token: string): Promise<void> {
  await rightsOf(token)
  signInError.value = ''
  localStorage.setItem(TOKEN_STORAGE_KEY, token)
  await applyToken(token)
}

export function signOut(): void {
  localStorage.removeItem(TOKEN_STORAGE_KEY)
  encryptionKey.value = undefined
  void applyToken(undefined)
}

async function applyToken(token: string | undefined): Promise<void> {
  const url = location.origin
  currentToken.value = token
  client.value = createClient({ url, ...(token === undefined ? {} : { token }) })
  connectionError.value = undefined
  restartPolling()
  rights.value = token === undefined ? { may: [] } : await rightsOf(token).catch(() => ({ may: [] }))
}

function restartPolling(): void {
  polling?.abort()
  if (client.value === undefined || document.visibilityState === 'hidden') return
  polling = new AbortController()
  startPolling(client.value, { signal: polling.signal, onChange: loadNames })
  void loadNames()
}

async function rightsOf(token: string): Promise<Rights> {
  const response = await fetch('/v1/token', { headers: { authorization: `Bearer ${token}` } })
  const reply = (await response.json()) as { may?: string[]; error?: { message: string } }
  if (response.ok) return { may: reply.may ?? [] }
  throw new CairnError('UNAUTHORIZED', reply.error?.message ?? 'this node does not accept the token')
}
