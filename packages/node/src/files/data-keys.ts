/**
 * Envelope encryption of single objects. Each has a random data key, which is stored only wrapped: by the
 * key that its client sends, or else by the owner's. Unwrapping is the check of that key.
 */
import { randomBytes } from 'node:crypto'
import { keyFor, SECRET_BYTES, unwrapSecret, wrapSecret } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Files } from '../api/files.ts'
import type { Shell } from '../shell/shell.ts'

export type DataKeysDeps = Pick<Shell, 'secrets'>

export function createDataKeys(shell: DataKeysDeps): NonNullable<Files['dataKeys']> {
  const wrappingKeys = async (customerKey: Uint8Array | undefined): Promise<string[]> =>
    (customerKey === undefined ? await shell.secrets() : [customerKey]).map((key) =>
      Buffer.from(keyFor(key, 'data key wrapping')).toString('base64url')
    )
  return {
    async create(customerKey) {
      const [wrappingKey] = await wrappingKeys(customerKey)
      if (wrappingKey === undefined) {
        throw new CairnError('WRONG_SECRET', 'this node has no encryption key', {
          hint: 'create one with cairn key phrase, and enter it on the other nodes with cairn key recover'
        })
      }
      const key = new Uint8Array(randomBytes(SECRET_BYTES))
      return { key, wrapped: await wrapSecret(key, wrappingKey) }
    },
    async unwrap(wrapped, customerKey) {
      for (const wrappingKey of await wrappingKeys(customerKey)) {
        const key = await unwrapSecret(wrapped, wrappingKey)
        if (key !== undefined) return key
      }
      return undefined
    }
  }
}
