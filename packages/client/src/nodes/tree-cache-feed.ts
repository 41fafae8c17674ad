/**
 * Hand-over of encrypted metadata to a node's tree cache. A node recognizes the metadata of a plain tree by
 * itself, but cannot tell an encrypted folder from an encrypted file.
 */
import { CairnError } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import { toNodeInfo } from './json.ts'
import { jsonPost, type Nodes } from './nodes.ts'

/** A request ends after this many bytes of blocks. With one more block it still fits the route's limit. */
const REQUEST_BYTES = 512 * 1024

/** Whether the nodes of each client have a tree cache. */
const hasCache = new WeakMap<Nodes, boolean>()

export interface TreeCacheFeed {
  /** The bytes are valid only until the promise settles. */
  add(bytes: Uint8Array): Promise<void>
  flush(): Promise<void>
}

export function createTreeCacheFeed(nodes: Nodes, signal: AbortSignal | undefined): TreeCacheFeed {
  const pending: Uint8Array[] = []
  let pendingBytes = 0
  const flush = async (): Promise<void> => {
    const batch = pending.splice(0)
    pendingBytes = 0
    if (batch.length === 0) return
    try {
      if (!hasCache.has(nodes)) {
        const { cachesTrees } = toNodeInfo(await nodes.anyJson({ path: '/v1/node', signal }))
        hasCache.set(nodes, cachesTrees === true)
      }
      if (hasCache.get(nodes) !== true) return
      const blocks = batch.map((bytes) => base64url.baseEncode(bytes))
      await nodes.anyJson({ ...jsonPost('/v1/tree-cache', { blocks }, signal), repeatable: true })
    } catch (error) {
      // The blocks are stored elsewhere, so a refusal is no reason to fail a put or a read.
      signal?.throwIfAborted()
      if (!CairnError.is(error)) throw error
    }
  }
  return {
    async add(bytes) {
      if (hasCache.get(nodes) === false) return
      pending.push(new Uint8Array(bytes))
      pendingBytes += bytes.length
      if (pendingBytes >= REQUEST_BYTES) await flush()
    },
    flush
  }
}
