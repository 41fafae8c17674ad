/** Decryption in the browser, with the key from the recovery phrase. */
import { type Client, createClient } from '@cairn/client'
import { signal } from '@preact/signals'
import { encryptionKey, token } from './state.ts'

/** Plaintext names of encrypted content, by root CID. */
export const decryptedNames = signal<ReadonlyMap<string, string>>(new Map())

export function decryptingClient(key: Uint8Array): Client {
  const auth = token.value === undefined ? {} : { token: token.value }
  return createClient({ url: location.origin, ...auth, secrets: [key] })
}

export async function loadDecryptedNames(): Promise<void> {
  const { value: key } = encryptionKey
  const names = new Map<string, string>()
  if (key !== undefined) {
    const client = decryptingClient(key)
    const all: { root?: unknown; name?: string | undefined }[] = [...(await client.refs.list({ all: true }))]
    for await (const pin of client.pins.list()) all.push(pin)
    for (const { root, name } of all) if (name && !name.startsWith('encrypted:')) names.set(`${root}`, name)
  }
  if (encryptionKey.value === key) decryptedNames.value = names
}
