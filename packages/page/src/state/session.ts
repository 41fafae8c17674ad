/**
 * Sign-in state: a sign-in, a restricted token, or none. The browser's storage has that state, and every tab
 * follows it.
 */
import { unwrapSecret } from '@cairn/blocks'
import { createClient } from '@cairn/client'
import { hashOfSection, parseRoute } from '../text/route.ts'
import { sentence } from '../text/verdict.ts'
import { chooseFrontPage } from './front-page.ts'
import { followLocalKey, revokeLocalKey, setLocalKey } from './local.ts'
import { loadNames, names, namesError, trash } from './names.ts'
import { startPolling } from './polling.ts'
import { scheduleStates } from './schedules.ts'
import {
  exchange,
  exchangeNodeToken,
  isNodeToken,
  recordSignIn,
  revokeSignIns,
  rightsOf,
  type SignInReply,
  takeSignIns
} from './sign-ins.ts'
import {
  activity,
  client,
  connectionError,
  token as currentToken,
  lockCount,
  type Rights,
  rights,
  route,
  signInError
} from './state.ts'
import { forgetSummary } from './summary.ts'
import { concealFinished, dismissDone, runTask } from './tasks.ts'
import { followLock, forgetStoredKey, lock, unlock, unlockIfRemembered } from './unlock.ts'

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
  addEventListener('storage', followStorage)
  addEventListener('pageshow', followStorage) // a page in the back-forward cache gets no storage events
  lockCount.subscribe((count) => count > 0 && discardPlaintext())
  connectionError.subscribe((error) => error?.code === 'UNAUTHORIZED' && onRefused(currentToken.value))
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
        signInError.value = `${sentence(error.message)} Open Cairn again for a new link.`
        return useStoredToken()
      }
    )
  }
  void started.then(chooseFrontPage)
}

const storedToken = (): string | undefined => localStorage.getItem(TOKEN_STORAGE_KEY) ?? undefined
const useStoredToken = (): Promise<void> => applyToken(storedToken())

function followStorage(): void {
  followLock()
  followLocalKey()
  if (client.value === undefined || storedToken() === currentToken.value) return
  signInError.value = ''
  void useStoredToken().then(chooseFrontPage)
}

function discardPlaintext(): void {
  names.value = undefined
  trash.value = []
  activity.value = []
  scheduleStates.value = undefined
  forgetSummary()
  concealFinished()
  restartPolling()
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
      throw new Error('you are signed in, but the link is too old or too short to unlock. Open Cairn again')
    await unlock(secret, { isRemembered: true })
    await loadNames()
  } catch (error) {
    signInError.value = (error as Error).message
  }
}

/** @throws Error for another node's token; the session is then unchanged */
export async function signIn(token: string, localKey?: string): Promise<void> {
  const granted = await rightsOf(token)
  if (isNodeToken(granted)) return await signIn(await exchangeNodeToken(token))
  rights.value = granted
  signInError.value = ''
  // Both keys work only with the token that they came with.
  const isOther = token !== storedToken()
  if (isOther) forgetStoredKey()
  if (isOther || localKey !== undefined) setLocalKey(localKey)
  if (!granted.signIn) takeSignIns() // a restricted token cannot revoke them
  recordSignIn(granted)
  localStorage.setItem(TOKEN_STORAGE_KEY, token)
  await applyToken(token)
}

/** Every tab is signed out at once, also if the nodes cannot revoke the token. */
export async function signOut(): Promise<void> {
  const [token, revokingKey] = [currentToken.value, revokeLocalKey()]
  const ids = forgetSession()
  const revoke = (before?: Promise<void>): Promise<void> =>
    runTask('Revoking the sign-in', async () => {
      try {
        await Promise.resolve(before).finally(() => token && revokeSignIns(token, ids))
      } catch (error) {
        throw Object.assign(error as Error, { offer: { label: 'Try again', run: () => revoke() } })
      }
      return undefined
    })
  await revoke(revokingKey)
}

/** Returns the ids of the browser's sign-ins. */
function forgetSession(): string[] {
  localStorage.removeItem(TOKEN_STORAGE_KEY)
  setLocalKey(undefined)
  void applyToken(undefined)
  lock()
  return takeSignIns()
}

/** The token has expired or was revoked. */
function onRefused(token: string | undefined): void {
  if (token === undefined || token !== storedToken()) return
  forgetSession()
  signInError.value ||= 'your sign-in has ended. Sign in again'
}

async function applyToken(token: string | undefined): Promise<void> {
  const url = location.origin
  currentToken.value = token
  client.value = createClient({ urls: [url], ...(token === undefined ? {} : { token }) })
  connectionError.value = undefined
  namesError.value = undefined
  restartPolling()
  if (token === undefined) rights.value = { may: [] }
  else await loadRights(token)
}

/** Without a quorum the node cannot tell whether a token is valid, so the request is repeated. */
async function loadRights(token: string): Promise<void> {
  if (currentToken.value !== token) return
  const loaded = await rightsOf(token).catch(({ code }: { code?: string }): Rights => {
    if (code === 'UNAUTHORIZED') onRefused(token)
    else setTimeout(() => loadRights(token), RETRY_MS)
    return { may: [] }
  })
  if (currentToken.value !== token) return
  rights.value = loaded
  recordSignIn(loaded)
  if (isNodeToken(loaded)) {
    // An earlier version of the page has stored it.
    return await signIn(token).catch((error: Error) => {
      forgetSession()
      signInError.value = error.message
    })
  }
  if (loaded.may.length === 0) return
  try {
    await unlockIfRemembered()
    void loadNames() // a long list must not delay the unlock by a sign-in link
  } catch (error) {
    signInError.value = `encrypted files stay locked: ${(error as Error).message}`
  }
}

function restartPolling(): void {
  polling?.abort()
  if (client.value === undefined || document.visibilityState === 'hidden') return
  polling = new AbortController()
  startPolling(client.value, { signal: polling.signal, onChange: loadNames })
  void loadNames()
}
