/** Decryption in the browser, with the key from the recovery phrase. */
import { type Client, createClient } from '@cairn/client'
import { signal } from '@preact/signals'
import { encryptionKey, token } from './state.ts'

/** Plaintext names of encrypted content, by the key of their row. A name and its states share a root. */
export const decryptedNames = signal<ReadonlyMap<string, string>>(new Map())

export const plainName = ({ key, name }: { key: string; name: string }): string =>
  decryptedNames.value.get(key) ?? name

export function decryptingClient(key: Uint8Array): Client {
  const auth = token.value === undefined ? {} : { token: token.value }
  return createClient({ url: location.origin, ...auth, secrets: [key] })
}

export async function loadDecryptedNames(): Promise<void> {
  const { value: key } = encryptionKey
  const names = new Map<string, string>()
  if (key !== undefined) {
    const client = decryptingClient(key)
    for (const { owner, name, hiddenAs } of await client.refs.list({ all: true }))
      if (hiddenAs !== undefined) names.set(`name:${owner}/${hiddenAs}`, name)
    for await (const { root, name = '', hiddenAs } of client.pins.list())
      if (hiddenAs !== undefined) names.set(`pin:${root}/${hiddenAs}`, name)
  }
  if (encryptionKey.value === key) decryptedNames.value = names
}
