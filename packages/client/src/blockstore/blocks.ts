/**
 * IPFS blocks as the values of a bucket. The key is the block's CID with the raw codec, and the value is an
 * opaque file. So the bucket retains a block of any codec and hash function, and no node follows its links.
 */
import {
  type BlockOperations,
  CODECS,
  checkBlockSize,
  checkKey,
  cidOf,
  digest,
  HASHES,
  type HashName,
  loadHash,
  textOfCid
} from '@cairn/blocks'
import { CairnError, equalBytes } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { BucketDependencies } from '../upload/bucket.ts'
import type { Bucket } from '../upload/bucket-types.ts'
import { withRecentBlocks } from './recent.ts'
import { createValues } from './values.ts'

/** Keys per request of a listing: the most that a node returns. */
const PAGE_KEYS = 1_000

const HASH_NAMES = new Map<number, HashName>(
  Object.entries(HASHES).map(([name, code]) => [code, name as HashName])
)

export function blocksInBucket(deps: BucketDependencies, name: string, bucket: Bucket): BlockOperations {
  const values = createValues(deps, name, bucket)
  return withRecentBlocks({
    async has(cid, signal) {
      const found = await values.info(keyOf(cid), signal)
      // Helia skips the put of a block that the store has, so a lost block would stay lost.
      return found !== undefined && found.lost !== true
    },
    async get(cid, signal) {
      const found = await values.get(keyOf(cid), signal)
      if (found !== undefined) await verify(cid, found)
      return found?.bytes
    },
    async put(cid, bytes, signal) {
      checkBlockSize(bytes)
      const value = { key: keyOf(cid), cid: cidOf(bytes), bytes }
      await verify(cid, value)
      await values.put(value, signal)
    },
    delete: async (cid, signal) => await values.delete(keyOf(cid), signal),
    async *list(signal) {
      // Each page reads the latest state. The caller may delete blocks meanwhile, which frees earlier ones.
      for (let after: string | undefined; ;) {
        const page = await bucket.list({ after, limit: PAGE_KEYS, signal })
        yield* page.flatMap(({ key }) => cidIn(key) ?? [])
        if (page.length < PAGE_KEYS) return
        after = page.at(-1)?.key
      }
    }
  })
}

/** @throws CairnError BAD_NAME if the CID is too long, which must not fail the other calls of a batch */
function keyOf({ multihash }: CID): string {
  const key = textOfCid(CID.createV1(CODECS.raw, multihash).bytes)
  checkKey(key)
  return key
}

/** Undefined for a key that is not a block's. Other programs may keep files in the same bucket. */
function cidIn(key: string): CID | undefined {
  try {
    const cid = CID.parse(key)
    return keyOf(cid) === key ? cid : undefined
  } catch {
    return undefined // not a CID
  }
}

/**
 * Checks a value against the block's CID, if Cairn has its hash function. Any value has been checked against
 * `file.cid`, the SHA-256 that was taken at its put. @throws CairnError BLOCK_CORRUPT
 */
async function verify(cid: CID, file: { cid: CID; bytes: Uint8Array }): Promise<void> {
  const { multihash } = cid
  if (file.cid.code === CODECS.raw && equalBytes(multihash.bytes, file.cid.multihash.bytes)) return
  if (await mayHaveHash(file.bytes, multihash)) return
  throw new CairnError(
    'BLOCK_CORRUPT',
    `the ${file.bytes.length} bytes do not match the hash of block ${cid}`,
    {
      hint: 'put the block again, with the bytes that its CID was computed from'
    }
  )
}

async function mayHaveHash(bytes: Uint8Array, expected: CID['multihash']): Promise<boolean> {
  if (expected.code === identity.code) return equalBytes(bytes, expected.digest)
  const hash = HASH_NAMES.get(expected.code)
  if (hash === undefined) return true
  await loadHash(hash)
  // A multihash may be truncated, and one of BLAKE3 also extended.
  const actual = digest(hash, bytes).subarray(0, expected.digest.length)
  return equalBytes(actual, expected.digest.subarray(0, actual.length))
}
