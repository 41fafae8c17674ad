/** Sign-in state: the node's token, a restricted token, or none. */
import { CairnError, createClient } from '@cairn/client'
import { parseRoute } from '../text/route.ts'
import { loadNames } from './names.ts'
import { startPolling } from './polling.ts'
import {
  client,
  connectionError,
  token as currentToken,
  type Rights,
  rights,
  route,
  signInError
} from './state.ts'
import { dismissDone } from './tasks.ts'
import { lock, unlockIfRemembered } from './unlock.ts'

/** Storage key of the token. Storage is scoped to the node's address and port. */
const TOKEN_STORAGE_KEY = 'cairn-token'

const RETRY_MS = 5_000

let polling: AbortController | undefined

/** The single-use sign-in code that `cairn open` and `cairn start` put into the URL. */
const CODE = /^#sign-in=([\w-]+)$/

/** Starts with the stored token. A hidden tab makes no requests. */
export function startSession(): void {
  unlockIfRemembered()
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
    dismissDone()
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
  rights.value = await rightsOf(token)
  signInError.value = ''
  localStorage.setItem(TOKEN_STORAGE_KEY, token)
  await applyToken(token)
}

/** The browser forgets the token even if the nodes cannot revoke it. @throws what the revocation throws */
export async function signOut(): Promise<void> {
  const { id, signIn: isSignIn } = rights.value
  localStorage.removeItem(TOKEN_STORAGE_KEY)
  lock()
  try {
    if (isSignIn && id !== undefined) await client.value?.tokens.rm(id)
  } finally {
    await applyToken(undefined)
  }
}

async function applyToken(token: string | undefined): Promise<void> {
  const url = location.origin
  currentToken.value = token
  client.value = createClient({ url, ...(token === undefined ? {} : { token }) })
  connectionError.value = undefined
  restartPolling()
  if (token === undefined) rights.value = { may: [] }
  else await loadRights(token)
}

/** Without a quorum the node cannot tell whether a token is valid, so the request is repeated. */
async function loadRights(token: string): Promise<void> {
  if (currentToken.value !== token) return
  const loaded = await rightsOf(token).catch((error: unknown) => {
    if (!CairnError.is(error, 'UNAUTHORIZED')) setTimeout(() => loadRights(token), RETRY_MS)
    return { may: [] }
  })
  if (currentToken.value === token) rights.value = loaded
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
  const reply = (await response.json()) as Rights & { error?: { message: string } }
  if (response.ok) return reply
  const code = response.status === 401 ? 'UNAUTHORIZED' : 'UNREACHABLE'
  throw new CairnError(code, reply.error?.message ?? 'this node does not accept the token')
}
