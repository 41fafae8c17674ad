/** Sign-in state: the node's token, a restricted token, or none. */
import { unwrapSecret } from '@cairn/blocks/internal'
import { CairnError, createClient } from '@cairn/client'
import { hashOfSection, parseRoute } from '../text/route.ts'
import { request } from './api.ts'
import { chooseFrontPage } from './front-page.ts'
import { revokeLocalKey, setLocalKey } from './local.ts'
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
import { forgetStoredKey, lock, unlock, unlockIfRemembered } from './unlock.ts'

/** Storage key of the token. Storage is scoped to the node's address and port. */
const TOKEN_STORAGE_KEY = 'cairn-token'

const RETRY_MS = 5_000

let polling: AbortController | undefined
/** Resolves once the stored token or the link's code has been applied. */
let started = Promise.resolve()

/** The single-use sign-in code that `cairn open` and `cairn start` put into the URL, and the wrapped key. */
const CODE = /^#sign-in=([\w-]+)(?:&unlock=(.*))?$/

/** Starts with the stored token. A hidden tab makes no requests. */
export function startSession(): void {
  if (!CODE.test(location.hash)) started = useStoredToken()
  onHash()
  addEventListener('hashchange', onHash)
  document.addEventListener('visibilitychange', () => {
    if (document.visibilityState === 'hidden') polling?.abort()
    else restartPolling()
  })
}

function onHash(): void {
  const [, code, wrapped] = CODE.exec(location.hash) ?? []
  const landing = location.search === '?backups' ? hashOfSection('Backups') : '' // after the first start
  if (code !== undefined) history.replaceState(undefined, '', `/${landing}`) // no code stays in the history
  dismissDone()
  route.value = parseRoute(location.hash)
  if (code !== undefined) {
    started = exchange(code).then(
      (reply) => useSignInLink(reply, wrapped),
      (error: Error) => {
        signInError.value = error.message
        return useStoredToken()
      }
    )
  }
  void started.then(chooseFrontPage)
}

const useStoredToken = (): Promise<void> => applyToken(localStorage.getItem(TOKEN_STORAGE_KEY) ?? undefined)

interface SignInReply {
  token: string
  wrappingKey?: string | undefined
  localKey?: string | undefined
}

async function useSignInLink(
  { token, wrappingKey, localKey }: SignInReply,
  wrapped: string | undefined
): Promise<void> {
  try {
    await signIn(token, localKey)
    if (wrapped === undefined) return
    const secret = wrappingKey === undefined ? undefined : await unwrapSecret(wrapped, wrappingKey)
    if (secret === undefined)
      throw new Error(
        'you are signed in, but the link is too old or too short to unlock. Run cairn open again'
      )
    await unlock(secret, { isRemembered: true })
    await loadNames()
  } catch (error) {
    signInError.value = (error as Error).message
  }
}

async function exchange(code: string): Promise<SignInReply> {
  const response = await request('/v1/sign-in', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ code })
  })
  const reply = (await response.json()) as Partial<SignInReply> & {
    error?: { message: string; hint?: string }
  }
  if (reply.token !== undefined) return { ...reply, token: reply.token }
  throw new CairnError('UNAUTHORIZED', [reply.error?.message, reply.error?.hint].filter(Boolean).join('; '))
}

/** @throws CairnError UNAUTHORIZED for another node's token; the session is then unchanged */
export async function signIn(token: string, localKey?: string): Promise<void> {
  rights.value = await rightsOf(token)
  signInError.value = ''
  // Both keys work only with the token that they came with.
  const isOther = token !== localStorage.getItem(TOKEN_STORAGE_KEY)
  if (isOther) forgetStoredKey()
  if (isOther || localKey !== undefined) setLocalKey(localKey)
  localStorage.setItem(TOKEN_STORAGE_KEY, token)
  await applyToken(token)
}

/** The browser forgets the token even if the nodes cannot revoke it. @throws what the revocation throws */
export async function signOut(): Promise<void> {
  const { id, signIn: isSignIn } = rights.value
  localStorage.removeItem(TOKEN_STORAGE_KEY)
  lock()
  try {
    await revokeLocalKey().finally(() => isSignIn && id !== undefined && client.value?.tokens.rm(id))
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
  if (currentToken.value !== token) return
  rights.value = loaded
  if (loaded.may.length === 0) return
  await unlockIfRemembered().then(loadNames, (error: Error) => {
    signInError.value = `encrypted files stay locked: ${error.message}`
  })
}

function restartPolling(): void {
  polling?.abort()
  if (client.value === undefined || document.visibilityState === 'hidden') return
  polling = new AbortController()
  startPolling(client.value, { signal: polling.signal, onChange: loadNames })
  void loadNames()
}

async function rightsOf(token: string): Promise<Rights> {
  const response = await request('/v1/token', { headers: { authorization: `Bearer ${token}` } })
  const reply = (await response.json()) as Rights & { error?: { message: string } }
  if (response.ok) return reply
  const code = response.status === 401 ? 'UNAUTHORIZED' : 'UNREACHABLE'
  throw new CairnError(code, reply.error?.message ?? 'this node does not accept the token')
}
