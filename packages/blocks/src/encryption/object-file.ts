/**
 * Encryption of one object's file with a data key of its own, for S3's server-side encryption. Only the
 * leaves are encrypted. The nodes stay plain and declare the plaintext's sizes, so that ranges, joins, repair
 * and collection need no key. Specified in docs/internals/encrypted-format.md.
 */
import { randomBytes } from '@noble/hashes/utils.js'
import type { CID } from 'multiformats/cid'
import { decrypt, encrypt } from '#cipher'
import { type Block, CODECS, type GetBlock } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import { fileOverCiphertext, makeBlock, type Root } from '../tree/file.ts'
import type { Memory } from './block-reader.ts'
import { keyFor } from './keys.ts'

/** Nonces are random, because the parts of an upload share a key. GCM allows 2^32 of them: 4 PiB. */
const NONCE_BYTES = 12
const OVERHEAD_BYTES = NONCE_BYTES + 16
const KEY_USE = 'object leaves'

/** Like `fileOver`. Each block has its own buffer, and the root is always a node. */
export function encryptedFileOver(
  dataKey: Uint8Array,
  leaves: AsyncIterable<Block>,
  memory: Pick<Memory, 'take'>
): AsyncGenerator<Block, Root> {
  const key = keyFor(dataKey, KEY_USE)
  async function* encrypted(): AsyncGenerator<Block> {
    for await (const { bytes } of leaves) {
      const leaf = memory.take(bytes.length + OVERHEAD_BYTES)
      const nonce = randomBytes(NONCE_BYTES)
      leaf.set(nonce)
      await encrypt({ key, nonce }, bytes, leaf.subarray(NONCE_BYTES))
      yield makeBlock(leaf, 'raw', 'sha2-256')
    }
  }
  return fileOverCiphertext(encrypted(), OVERHEAD_BYTES)
}

/** Returns leaves decrypted, for `readFile` with `isDecrypted`. They throw BAD_DAG under another key. */
export function decryptingLeaves(
  dataKey: Uint8Array,
  getBlock: GetBlock,
  memory: Pick<Memory, 'take' | 'give'>
): GetBlock {
  const key = keyFor(dataKey, KEY_USE)
  return async (cid: CID) => {
    const block = await getBlock(cid)
    if (cid.code !== CODECS.raw) return block
    const into = memory.take(Math.max(0, block.length - OVERHEAD_BYTES))
    const nonce = block.subarray(0, NONCE_BYTES)
    const plain = await decrypt({ key, nonce }, block.subarray(NONCE_BYTES), into)
    memory.give(block)
    if (plain !== undefined) return plain
    memory.give(into)
    return badDag(`${cid} was not encrypted with the key of its object`)
  }
}
