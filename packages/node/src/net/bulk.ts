/**
 * Client side of block transfer: `sendBlocks` and `fetchBlocks`, with credit-based flow control. Blocks share
 * frames, which are acknowledged once durable. Pushes, reads and repair use separate lanes, to avoid
 * head-of-line blocking, and so do small requests where bandwidth is scarce.
 */
import { type BlockKey, CairnError, type PeerId, SMALL_REQUEST_BYTES } from '@cairn/core'
import { checkEntry, type OutEntry, WANT_KEYS_MAX } from '../channels/frame.ts'
import { TOO_LARGE, type WantType } from './bulk-server.ts'
import { type Lane, type LaneOptions, openLane } from './lane.ts'
import { framesOf, pushFrame, type SendOptions, sentBytesOf, sumOf } from './push-frames.ts'
import { type BlockConsumer, type FetchedBlock, requestBlocks } from './want-client.ts'

export type { FetchedBlock }

export interface FetchOptions {
  signal?: AbortSignal
  claimsOnly?: boolean
  /** For a reader, which stores nothing. The claims of a small block are larger than the block. */
  withoutClaims?: boolean
  /** For repair: uses a separate stream, and has lower priority than readers. */
  yields?: boolean
  /** No reader waits, so the peer may refuse blocks that a put is about to deliver. */
  isBackground?: boolean | undefined
  /** The blocks are part of a large write. */
  isForwarded?: boolean | undefined
  onBlock: BlockConsumer
}

export interface Bulk {
  /** Once it settles, the entries' bytes are not used any more. */
  sendBlocks(to: PeerId, entries: readonly OutEntry[], options: SendOptions): Promise<void>
  fetchBlocks(from: PeerId, keys: readonly BlockKey[], options: FetchOptions): Promise<void>
  /** Transfers in progress, and block bytes pushed and fetched since startup. */
  stats(): TransferStats
  close(): void
}

interface TransferStats {
  transfers: number
  pushedBytes: number
  fetchedBytes: number
}

type Purpose = 'push' | 'small push' | 'fetch' | 'small fetch' | 'repair'

export function createBulk(options: LaneOptions & { isConstrained(peer: PeerId): boolean }): Bulk {
  const lanes = new Map<string, Promise<Lane>>()
  const closing = new AbortController()
  const stats: TransferStats = { transfers: 0, pushedBytes: 0, fetchedBytes: 0 }
  const counted = (transfer: Promise<void>): Promise<void> => {
    stats.transfers++
    return transfer.finally(() => stats.transfers--)
  }

  const laneOf = (peer: PeerId, purpose: Purpose): Promise<Lane> => {
    const name = `${purpose} ${peer} ${options.pathGeneration(peer)}`
    const known = lanes.get(name)
    if (known !== undefined) return known
    const mode = { isPush: purpose.endsWith('push'), isSmall: purpose.startsWith('small') }
    const opening = openLane(peer, options, { ...mode, signal: closing.signal, carriesBlocks: true })
    const forget = (): void => {
      if (lanes.get(name) === opening) lanes.delete(name)
    }
    lanes.set(name, opening)
    opening.then((lane) => {
      if (lane.channel.gone.aborted) forget()
      else lane.channel.gone.addEventListener('abort', forget)
    }, forget)
    return opening
  }

  const fetchOn = async (
    purpose: Purpose,
    from: PeerId,
    keys: readonly BlockKey[],
    request: FetchOptions
  ) => {
    request.signal?.throwIfAborted()
    if (keys.length === 0) return
    const lane = await orAbort(laneOf(from, purpose), request.signal)
    const type: WantType = purpose === 'small fetch' ? 'small-want' : wantTypeOf(lane, request)
    const onWorking = () => options.onFetchProgress(from, 0)
    const onBlock: BlockConsumer = (block) => {
      stats.fetchedBytes += block.bytes?.length ?? 0
      return request.onBlock(block)
    }
    const blockRequest = { type, withoutClaims: request.withoutClaims === true, onBlock, onWorking }
    const fetching = runConcurrently([lane.channel.gone, request.signal], async (start, signal) => {
      for (let at = 0; at < keys.length; at += WANT_KEYS_MAX) {
        await lane.wants.take(1, signal)
        start(requestBlocks(lane, keys.slice(at, at + WANT_KEYS_MAX), { ...blockRequest, signal }))
      }
    })
    await counted(fetching)
  }

  return {
    async sendBlocks(to, entries, { signal, unsigned = false, forwarder, onProgress, onAnswer }) {
      for (const entry of entries) checkEntry(entry)
      signal?.throwIfAborted()
      if (entries.length === 0) return
      const frames = [...framesOf(entries)]
      const isSmall = forwarder !== undefined || sumOf(frames, 'bytes') <= SMALL_REQUEST_BYTES
      const lane = await orAbort(
        laneOf(to, isSmall && options.isConstrained(to) ? 'small push' : 'push'),
        signal
      )
      const push = {
        unsigned,
        isSmall,
        onAnswer,
        forwarder: lane.isReported ? forwarder : undefined,
        onProgress: () => onProgress?.(sumOf(frames, 'writtenBytes'))
      }
      const pushing = runConcurrently([lane.channel.gone, signal], async (start, signal) => {
        for (const frame of frames) {
          await lane.pushCredit.take(frame.cost, signal)
          if (signal.aborted) lane.pushCredit.give(frame.cost) // it was aborted at the same moment
          signal.throwIfAborted()
          const pushed = pushFrame(lane, frame, { ...push, signal }).then(() => {
            if (push.forwarder === undefined) stats.pushedBytes += sentBytesOf(frame)
          })
          start(pushed)
        }
      })
      await counted(pushing)
    },
    async fetchBlocks(from, keys, request) {
      const { claimsOnly, yields, isBackground, isForwarded } = request
      if (claimsOnly || yields || isBackground || isForwarded || !options.isConstrained(from))
        return await fetchOn(yields ? 'repair' : 'fetch', from, keys, request)
      // Only the holder knows the sizes. A large block takes much longer than the additional round trip.
      const large: BlockKey[] = []
      const onBlock: BlockConsumer = (block) =>
        isTooLarge(block) ? void large.push(block.key) : request.onBlock(block)
      await fetchOn('small fetch', from, keys, { ...request, onBlock })
      if (large.length === 0) return
      options.onFetchProgress(from, 0)
      await fetchOn('fetch', from, large, request)
    },
    stats: () => ({ ...stats }),
    close() {
      const end = new CairnError('UNREACHABLE', 'this node is stopping')
      closing.abort(end)
      for (const lane of lanes.values()) {
        lane.then(
          ({ channel }) => channel.abort(end),
          () => {} // the callers of a lane that never opened get its error
        )
      }
    }
  }
}

function wantTypeOf({ isReported }: Lane, { claimsOnly, yields, isBackground }: FetchOptions): WantType {
  if (claimsOnly) return 'ask'
  if (yields) return 'pull'
  return isBackground && isReported ? 'urgent-pull' : 'want'
}

function isTooLarge({ bytes, proofs: [reason] }: FetchedBlock): boolean {
  return bytes === undefined && reason !== undefined && Buffer.from(reason).toString() === TOO_LARGE
}

/**
 * Runs tasks concurrently. The first failure aborts the rest and is thrown. `signal` aborts on a failure or
 * with any of the given signals. It uses listeners, because `AbortSignal.any` signals are garbage-collected
 * late.
 */
async function runConcurrently(
  signals: readonly (AbortSignal | undefined)[],
  run: (start: (part: Promise<void>) => void, signal: AbortSignal) => Promise<void>
): Promise<void> {
  const stop = new AbortController()
  const propagate = ({ target }: Event): void => stop.abort((target as AbortSignal).reason)
  const parts: Promise<void>[] = []
  let failure: unknown
  const recordFailure = (cause: unknown): void => {
    failure ??= cause
    stop.abort(cause)
  }
  for (const source of signals) {
    if (source?.aborted === true) stop.abort(source.reason)
    source?.addEventListener('abort', propagate)
  }
  try {
    await run((part) => parts.push(part.catch(recordFailure)), stop.signal).catch(recordFailure)
    await Promise.all(parts)
  } finally {
    for (const source of signals) source?.removeEventListener('abort', propagate)
  }
  if (failure !== undefined) throw failure
}

function orAbort<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    signal.addEventListener('abort', abort, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}
