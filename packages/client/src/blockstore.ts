/** A blockstore for Helia and other IPFS libraries, over the network. */
import { type BlockOperations, type Blockstore, blockstoreOver } from '@cairn/blocks'
import type { Client } from './api.ts'
import { LOAD_BLOCKS, type WithBlocks } from './upload/bucket-blocks.ts'
import type { Bucket } from './upload/bucket-types.ts'

export type { BlockBytes, Blockstore, BlockstoreCallOptions, BlockstorePair, Many } from '@cairn/blocks'

/**
 * An `interface-blockstore` whose blocks are retained in this bucket, which the first put creates. A put that
 * resolves is durable, and any number of programs may write at once. Concurrent calls share requests.
 */
export function cairnBlockstore(client: Pick<Client, 'bucket'>, name: string): Blockstore {
  const bucket = client.bucket(name) as Bucket & WithBlocks
  let loaded: Promise<BlockOperations> | undefined
  const blocks = (): Promise<BlockOperations> => {
    loaded ??= bucket[LOAD_BLOCKS]()
    return loaded
  }
  return blockstoreOver({
    has: async (cid, signal) => (await blocks()).has(cid, signal),
    get: async (cid, signal) => (await blocks()).get(cid, signal),
    put: async (cid, bytes, signal) => (await blocks()).put(cid, bytes, signal),
    delete: async (cid, signal) => (await blocks()).delete(cid, signal),
    async *list(signal) {
      yield* (await blocks()).list(signal)
    }
  })
}
