/** Decryption in the browser, with the key from the recovery phrase. */
import { type Client, createClient } from '@cairn/client'
import { computed } from '@preact/signals'
import { client, encryptionKey, token } from './state.ts'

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

/** In a public network, new content needs the key. */
export async function encryptsUploads(): Promise<boolean> {
  return (await connected().node()).network.rules !== undefined
}
