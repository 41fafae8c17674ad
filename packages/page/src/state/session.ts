/** Sign-in state: the node's token, a restricted token, or none. */
import { CairnError, createClient } from '@cairn/client'
import { ADMIN_HASH, parseRoute } from '../text/route.ts'
import { isAdmin, route } from './browse.ts'
import { loadNames } from './names.ts'
import { follow } from './polling.ts'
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
const KEPT_AS = 'cairn-token'

let following: AbortController | undefined

/** The single-use sign-in code that `cairn open` and `cairn start` put into the URL. */
const CODE = /^#sign-in=([\w-]+)$/

/** Starts with the stored token. A hidden tab makes no requests. */
export function open(): void {
  if (!CODE.test(location.hash)) void enter(localStorage.getItem(KEPT_AS) ?? undefined)
  onHash()
  addEventListener('hashchange', onHash)
  document.addEventListener('visibilitychange', () => {
    if (document.visibilityState === 'hidden') following?.abort()
    else begin()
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
    void enter(localStorage.getItem(KEPT_AS) ?? undefined)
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
  localStorage.setItem(KEPT_AS, token)
  await enter(token)
}

export function signOut(): void {
  localStorage.removeItem(KEPT_AS)
  encryptionKey.value = undefined
  void enter(undefined)
}

async function enter(token: string | undefined): Promise<void> {
  const url = location.origin
  currentToken.value = token
  client.value = createClient({ url, ...(token === undefined ? {} : { token }) })
  connectionError.value = undefined
  begin()
  rights.value = token === undefined ? { may: [] } : await rightsOf(token).catch(() => ({ may: [] }))
}

function begin(): void {
  following?.abort()
  if (client.value === undefined || document.visibilityState === 'hidden') return
  following = new AbortController()
  follow(client.value, { signal: following.signal, onChange: loadNames })
  void loadNames()
}

async function rightsOf(token: string): Promise<Rights> {
  const response = await fetch('/v1/token', { headers: { authorization: `Bearer ${token}` } })
  const reply = (await response.json()) as { may?: string[]; error?: { message: string } }
  if (response.ok) return { may: reply.may ?? [] }
  throw new CairnError('UNAUTHORIZED', reply.error?.message ?? 'this node does not accept the token')
}
