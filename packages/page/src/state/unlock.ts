/** Encryption and decryption in the browser, with the key from `cairn open` or from the recovery phrase. */
import { unwrapSecret, wrapSecret } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { batch, computed } from '@preact/signals'
import { api } from './api.ts'
import { client, encryptionKey, lockCount, token } from './state.ts'

/** Storage key of the wrapped encryption key. Storage is scoped to the node's address and port. */
const KEY_STORAGE_KEY = 'cairn-wrapped-key'

/** Storage key of a value that each lock changes. A tab may hold the key without having stored it. */
const LOCK_STORAGE_KEY = 'cairn-last-lock'

let lastLock = localStorage.getItem(LOCK_STORAGE_KEY)

/** Only the node can open `sealed`, and it does so only while this browser's token is valid. */
const wrappingKeyOf = (earlier: { sealed?: string }) =>
  api<{ wrappingKey: string; sealed: string }>('POST', 'wrapping-key', earlier)

/** @param isRemembered needs a token */
export async function unlock(secret: Uint8Array, { isRemembered }: { isRemembered: boolean }): Promise<void> {
  if (isRemembered) {
    const { wrappingKey, sealed } = await wrappingKeyOf({})
    localStorage.setItem(KEY_STORAGE_KEY, `${sealed} ${await wrapSecret(secret, wrappingKey)}`)
  } else forgetStoredKey()
  encryptionKey.value = secret
}

export function forgetStoredKey(): void {
  localStorage.removeItem(KEY_STORAGE_KEY)
}

/** Locks every tab of this browser. */
export function lock(): void {
  forgetStoredKey()
  localStorage.setItem(LOCK_STORAGE_KEY, `${Math.random()}`)
  followLock()
}

/** Locks this tab, if any has locked since the last call. */
export function followLock(): void {
  const latest = localStorage.getItem(LOCK_STORAGE_KEY)
  if (latest === lastLock) return
  lastLock = latest
  batch(() => {
    encryptionKey.value = undefined
    lockCount.value++
  })
}

/**
 * A stored key that the node can never open again, as after `cairn key replace`, is dropped.
 * @throws Error if the node does not open the wrapping key for another reason
 */
export async function unlockIfRemembered(): Promise<void> {
  const stored = localStorage.getItem(KEY_STORAGE_KEY)
  if (stored === null) return
  const usedToken = token.value
  const [sealed = '', wrapped = ''] = stored.split(' ')
  const opened = await wrappingKeyOf({ sealed }).catch((error: Error & { code?: string }) => {
    if (error.code !== 'WRONG_SECRET') throw error
  })
  const secret = opened ? await unwrapSecret(wrapped, opened.wrappingKey) : undefined
  // The user may have locked, or signed in or out, meanwhile.
  if (localStorage.getItem(KEY_STORAGE_KEY) !== stored || token.value !== usedToken) return
  if (secret === undefined) forgetStoredKey()
  encryptionKey.value = secret
}

/** The client for reads. Once the user has unlocked, it decrypts names and content. */
export const reader = computed((): Client | undefined => {
  if (encryptionKey.value === undefined) return client.value
  const auth = token.value === undefined ? {} : { token: token.value }
  return createClient({ urls: [location.origin], ...auth, secrets: [encryptionKey.value] })
})

export function connected(which: { readonly value: Client | undefined } = client): Client {
  if (which.value === undefined) throw new RangeError('no client yet')
  return which.value
}

/** Whether new content must be encrypted: by the node's setting, or because each person owns their data. */
export async function encryptsUploads(): Promise<boolean> {
  return (await api<{ encrypt: boolean }>('GET', 'upload-settings')).encrypt
}

/**
 * The client that stores new content, and whether it must encrypt.
 * @param askForPhrase resolves once the user has unlocked or cancelled
 * @throws Error if the key is needed, and the user has not entered it
 */
export async function writer(askForPhrase: () => Promise<void>): Promise<{ to: Client; encrypt: boolean }> {
  if (!(await encryptsUploads())) return { to: connected(), encrypt: false }
  if (encryptionKey.value === undefined) await askForPhrase()
  if (encryptionKey.value === undefined)
    throw new Error('Nothing was stored: this node encrypts new content, which needs the recovery phrase.')
  return { to: connected(reader), encrypt: true }
}
