/** Block fetching from a node's file gateway, as share links use it: no token, and every block verified. */
import { loadHashOf, verifyBlock } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Fetch } from '../nodes/nodes.ts'
import { reasonOf } from '../nodes/responses.ts'
import type { FetchBlock } from './fetch-blocks.ts'

/** Timeout of a request, ms. It is long because the node may have to search for the block. */
const TIMEOUT_MS = 30_000

/** @param next the fallback for blocks that the server does not return, if any */
export function blocksByUrl(server: string, fetch: Fetch, next: FetchBlock | undefined): FetchBlock {
  let isUnreachable = false
  const fetchFromServer: FetchBlock = async (cid, { signal } = {}) => {
    const limit = AbortSignal.timeout(TIMEOUT_MS)
    const own = signal === undefined ? limit : AbortSignal.any([signal, limit])
    const answer = await fetch(`${server}/ipfs/${cid}?format=raw`, { signal: own }).catch((cause) => {
      signal?.throwIfAborted()
      isUnreachable = next !== undefined
      throw new CairnError('UNREACHABLE', `${server} can't be reached: ${reasonOf(cause)}`, { cause })
    })
    if (!answer.ok) {
      await answer.body?.cancel()
      throw new CairnError('NO_PROVIDER', `${server} has no block ${cid} (${answer.status})`, {
        hint: 'the link may have expired or been revoked: ask for a new one'
      })
    }
    const bytes = new Uint8Array(await answer.arrayBuffer())
    await loadHashOf(cid)
    verifyBlock(cid, bytes)
    return bytes
  }
  return async (cid, options) => {
    if (next === undefined) return fetchFromServer(cid, options)
    if (isUnreachable) return next(cid, options)
    return fetchFromServer(cid, options).catch((error: unknown) => {
      options?.signal?.throwIfAborted()
      return next(cid, options).catch(() => {
        throw error // the link's own server gives the most useful error
      })
    })
  }
}
