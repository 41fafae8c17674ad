/** Key digests: eight bytes for each key that a requester has, so that the peer lists only the others. */
import type { PeerId } from '../base/block.ts'
import { concat, fromHex } from '../base/bytes.ts'
import { DATA_LIMITS as LIMITS } from '../base/limits.ts'
import {
  type CompareAction,
  KEY_DIGEST_BYTES,
  type Listed,
  type Lists,
  type SlotRequest
} from './messages.ts'

/**
 * Offset of the key bytes used for digests, in hex digits: after the hash code, length and slot. Every digest
 * has at least 32 bytes.
 */
const KEY_DIGEST_FROM = 8
const KEY_DIGEST_WINDOWS = 32 - 2 - KEY_DIGEST_BYTES + 1

/** Requests the keys of these slots, with digests of our own keys so that the peer omits them. */
export function requestDelta(
  { to, slots }: { to: PeerId; slots: readonly SlotRequest[] },
  nonce: number,
  lists: Lists
) {
  const messages: SlotRequest[][] = []
  let bytes = Number.POSITIVE_INFINITY
  slots.forEach((slot, i) => {
    const all = lists[i] ?? []
    const own = all.filter(({ replicas }) => replicas === slot.replicas)
    const have = all.length < LIMITS.pageKeys ? concat(own.map((one) => keyDigest(one, nonce))) : undefined
    bytes += have?.length ?? 0
    if (bytes > LIMITS.haveBytes) {
      messages.push([])
      bytes = have?.length ?? 0
    }
    messages.at(-1)?.push({ ...slot, have })
  })
  return messages.map((some): CompareAction => {
    return { type: 'send', to, message: { type: 'list', nonce, slots: some } }
  })
}

/**
 * An eight-byte digest of a key and its claims. The nonce selects the key bytes, so a crafted collision works
 * for one nonce only.
 */
export function keyDigest({ key, claims }: Pick<Listed, 'key' | 'claims'>, nonce: number): Uint8Array {
  const at = KEY_DIGEST_FROM + 2 * (nonce % KEY_DIGEST_WINDOWS)
  const digest = fromHex(key.slice(at, at + 2 * KEY_DIGEST_BYTES))
  const of = fromHex(claims)
  return digest.map((byte, i) => byte ^ (of[i] ?? 0))
}
