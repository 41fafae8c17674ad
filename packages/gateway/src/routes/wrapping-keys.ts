/**
 * Keys under which the user's encryption key travels to a browser, and rests there. The node has only the
 * wrapping key, and the link or the browser only the ciphertext, so neither reveals anything by itself.
 */
import { createHash, randomBytes } from 'node:crypto'
import { SECRET_BYTES } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import type { CairnNode } from '@cairn/node'

/** How long a sign-in link can unlock, ms: enough for a browser to start, or to paste the link into one. */
const UNLOCK_MS = 300_000
/** As many as there can be unused sign-in codes. */
const PENDING_MAX = 100

export interface WrappingKeys {
  /** Creates the key for a sign-in link. It exists only in memory. */
  add(code: string): string
  /** Returns the key of a sign-in link, once. */
  take(code: string): string | undefined
  /**
   * The key for a browser's storage. The browser keeps it only sealed, and the node opens it only for the
   * same token, so it ends with that sign-in.
   * @param sealed from an earlier call. Without it, a new key is created
   * @throws CairnError WRONG_SECRET
   */
  forStorage(token: string, sealed?: string): { wrappingKey: string; sealed: string }
}

export function createWrappingKeys(node: Pick<CairnNode, 'seal' | 'unseal'>): WrappingKeys {
  const pending = createLru<string, string>({
    max: PENDING_MAX,
    ttl: { ms: UNLOCK_MS, nowMs: () => performance.now() }
  })
  const newKey = (): string => randomBytes(SECRET_BYTES).toString('base64url')
  const seal = (text: string): string => Buffer.from(node.seal(Buffer.from(text))).toString('base64url')
  return {
    add(code) {
      const key = newKey()
      pending.set(code, key)
      return key
    },
    take(code) {
      const key = pending.peek(code)
      pending.delete(code)
      return key
    },
    forStorage(token, earlier) {
      // The prefix also keeps this from opening anything else that the node has sealed.
      const prefix = `wrapping-key/1 ${createHash('sha256').update(token).digest('base64url')} `
      const encrypted = earlier ?? seal(prefix + newKey())
      const text = Buffer.from(node.unseal(Buffer.from(encrypted, 'base64url'))).toString()
      if (text.startsWith(prefix)) return { wrappingKey: text.slice(prefix.length), sealed: encrypted }
      throw new CairnError('WRONG_SECRET', 'this browser was unlocked under another sign-in', {
        hint: 'run cairn open'
      })
    }
  }
}
