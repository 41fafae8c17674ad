/** The requests that create and revoke this browser's sign-ins. */
import { CairnError, createClient } from '@cairn/client'
import { jsonOf, request } from './api.ts'
import type { Rights } from './state.ts'

/**
 * Storage key of the ids of this browser's sign-ins. A new one does not revoke the one that it replaces,
 * which an upload in another tab may still use. Signing out revokes them all.
 */
const IDS_STORAGE_KEY = 'cairn-sign-ins'
/** The most ids that are stored. A sign-in that so many have replaced is in no tab any more. */
const IDS_MAX = 20

export interface SignInReply {
  token: string
  wrappingKey?: string | undefined
  localKey?: string | undefined
}

const bearer = (token: string) => ({ authorization: `Bearer ${token}` })

/** @throws Error with the code UNAUTHORIZED, unless the node accepts the token or cannot tell */
export async function rightsOf(token: string): Promise<Rights> {
  return jsonOf(await request('/v1/token', { headers: bearer(token) }))
}

export async function exchange(code: string): Promise<SignInReply> {
  const headers = { 'content-type': 'application/json' }
  return jsonOf(await request('/v1/sign-in', { method: 'POST', headers, body: JSON.stringify({ code }) }))
}

/** A node's own token cannot be revoked, so the browser never keeps it. */
export const isNodeToken = ({ may, signIn }: Rights): boolean => may.includes('all') && !signIn

/** Returns the token of a new sign-in. */
export async function exchangeNodeToken(token: string): Promise<string> {
  const link = await request('/v1/sign-ins', { method: 'POST', headers: bearer(token) })
  const [, code = ''] = (await jsonOf<{ path: string }>(link)).path.split('#sign-in=')
  return (await exchange(code)).token
}

const storedIds = (): string[] => localStorage.getItem(IDS_STORAGE_KEY)?.split(' ') ?? []

export function recordSignIn({ id, signIn }: Rights): void {
  if (!signIn || id === undefined || storedIds().includes(id)) return
  localStorage.setItem(IDS_STORAGE_KEY, [...storedIds(), id].slice(-IDS_MAX).join(' '))
}

/** Forgets the ids, and returns them, oldest first. */
export function takeSignIns(): string[] {
  const ids = storedIds()
  localStorage.removeItem(IDS_STORAGE_KEY)
  return ids
}

/** @param ids the last is that of `token`, which authorizes all revocations */
export async function revokeSignIns(token: string, ids: readonly string[]): Promise<void> {
  const { tokens } = createClient({ urls: [location.origin], token }).admin
  const revoke = (id: string) =>
    tokens.rm(id).catch((error: unknown) => {
      const isGone = CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'UNAUTHORIZED')
      if (!isGone) throw error
    })
  // Without a quorum, an earlier shared sign-in must not keep a local one valid.
  await Promise.all(ids.slice(0, -1).map(revoke)).finally(() => Promise.all(ids.slice(-1).map(revoke)))
}
