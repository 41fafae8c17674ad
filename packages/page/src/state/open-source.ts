/** The choice of a source for content of this network: plain, or decrypted with the user's key. */
import { CairnError } from '@cairn/core'
import type { Cid } from './listing.ts'
import { encryptedSource, plainSource, type Source } from './source.ts'
import { encryptionKey, isOwner, rights } from './state.ts'
import { connected, reader } from './unlock.ts'

/** @throws CairnError WRONG_SECRET if the content is encrypted with a key that the user has not entered */
export async function openSource(root: Cid, signal?: AbortSignal): Promise<Source> {
  const [client, key] = [connected(reader), encryptionKey.value]
  if (!(await client.content.isEncrypted(root, { signal }))) return plainSource(client, root)
  if (key === undefined) throw new CairnError('WRONG_SECRET', 'this is encrypted')
  await client.getBlock(root, { signal, decrypt: true })
  return encryptedSource(client, root, key, isOwner.value || rights.value.may.includes('read'))
}
