/** Block fetching from a file server or link server: no token, and every block verified. */
import { loadHashOf, readLinkRoot, verifyBlock } from '@cairn/blocks'
import { BLOCK_BYTES_MAX, CairnError, concat } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Fetch } from '../nodes/nodes.ts'
import { piecesOf, reasonOf } from '../nodes/responses.ts'
import { guardProgress, type ProgressGuard } from '../nodes/stall-guard.ts'
import type { FetchBlock } from './fetch-blocks.ts'

/**
 * Timeout without progress on any request, ms: with a fallback, and without. The server is silent while it
 * fetches a block over its own line.
 */
const STALL_MS = 30_000
const LAST_STALL_MS = 300_000

/** @param next the fallback for blocks that the server does not return, if any */
export function blocksByUrl(server: string, fetch: Fetch, next: FetchBlock | undefined): FetchBlock {
  let isUnreachable = false
  /** Names the link whose root was read last, because a link server serves only the blocks of links. */
  let ofLink = ''
  /** The requests share a line, and a browser queues most of them, so the progress of one counts for all. */
  const guards = new Set<ProgressGuard>()
  const extendAll = (): void => {
    for (const guard of guards) guard.extend()
  }
  const fetchFromServer: FetchBlock = (cid, { signal } = {}) => {
    const guard = guardProgress({ url: server }, () => (next ? STALL_MS : LAST_STALL_MS), extendAll)
    guards.add(guard)
    return fetchGuarded(cid, guard, signal).finally(() => {
      guards.delete(guard)
      guard.stop()
    })
  }
  const fetchGuarded = async (cid: CID, guard: ProgressGuard, signal: AbortSignal | undefined) => {
    const own = signal === undefined ? guard.signal : AbortSignal.any([signal, guard.signal])
    const answer = await fetch(`${server}/ipfs/${cid}?format=raw${ofLink}`, { signal: own }).catch(
      (cause) => {
        signal?.throwIfAborted()
        isUnreachable = next !== undefined
        throw new CairnError('UNREACHABLE', `${server} can't be reached: ${reasonOf(cause)}`, { cause })
      }
    )
    if (!answer.ok) {
      await answer.body?.cancel()
      throw new CairnError('NO_PROVIDER', `${server} has no block ${cid} (${answer.status})`, {
        hint: 'the link may have expired or been revoked: ask for a new one'
      })
    }
    const pieces: Uint8Array[] = []
    let length = 0
    for await (const piece of guard.watch(piecesOf(answer))) {
      pieces.push(piece)
      length += piece.length
      if (length > BLOCK_BYTES_MAX) break // it fails verification
    }
    guard.progress()
    const bytes = concat(pieces)
    await loadHashOf(cid)
    verifyBlock(cid, bytes)
    if (readLinkRoot(cid, bytes) !== undefined) ofLink = `&link=${cid}`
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
