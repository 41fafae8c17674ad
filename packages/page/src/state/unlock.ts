/** Encryption and decryption in the browser, with the key from the recovery phrase. */
import { type Client, createClient, secretOf } from '@cairn/client'
import { computed } from '@preact/signals'
import { api } from './api.ts'
import { client, encryptionKey, token } from './state.ts'

/** Storage key of the recovery phrase. Storage is scoped to the node's address and port. */
const PHRASE_STORAGE_KEY = 'cairn-phrase'

/** @throws CairnError for an invalid phrase */
export function unlock(phrase: string, { isRemembered }: { isRemembered: boolean }): void {
  encryptionKey.value = secretOf(phrase)
  if (isRemembered) localStorage.setItem(PHRASE_STORAGE_KEY, phrase)
  else localStorage.removeItem(PHRASE_STORAGE_KEY)
}

export function lock(): void {
  localStorage.removeItem(PHRASE_STORAGE_KEY)
  encryptionKey.value = undefined
}

export function unlockIfRemembered(): void {
  const phrase = localStorage.getItem(PHRASE_STORAGE_KEY)
  if (phrase !== null) encryptionKey.value = secretOf(phrase)
}

/** The client for reads. Once the user has unlocked, it decrypts names and content. */
export const reader = computed((): Client | undefined => {
  if (encryptionKey.value === undefined) return client.value
  const auth = token.value === undefined ? {} : { token: token.value }
  return createClient({ url: location.origin, ...auth, secrets: [encryptionKey.value] })
})

export function connected(which: { readonly value: Client | undefined } = client): Client {
  if (which.value === undefined) throw new RangeError('no client yet')
  return which.value
}

/** Whether new content must be encrypted: by the node's setting, or because the network is public. */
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
