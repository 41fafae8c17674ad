/** Ed25519 in JavaScript, for pages served over plain HTTP. The smaller of noble's two implementations. */
import { getPublicKey, hashes, sign, verify } from '@noble/ed25519'
import { sha512 } from '@noble/hashes/sha2.js'

export function loadEd25519() {
  hashes.sha512 ??= sha512
  return { getPublicKey, sign, verify }
}
