/**
 * Client side of block transfer: `sendBlocks` and `fetchBlocks`, with credit-based flow control. Blocks share
 * frames, which are acknowledged once durable. Pushes, reads and repair use separate lanes, to avoid
 * head-of-line blocking, and so do small pushes where bandwidth is scarce.
 */
import { type BlockKey, CairnError, type PeerId, SMALL_REQUEST_BYTES } from '@cairn/core'
import {
  checkEntry,
  creditOf,
  encodeHeader,
  malformed,
  type OutEntry,
  readEntries,
  savedBytesOf,
  WANT_KEYS_MAX
} from '../channels/frame.ts'
import { WANT_CREDIT_BYTES, type WantType } from './bulk-server.ts'
import { type Lane, type LaneOptions, openLane, type Pending } from './lane.ts'
import { framesOf, pushFrame, type SendOptions, sumOf } from './push-frames.ts'

/** Credit is returned in steps of a quarter of the window, to keep credit frames rare. */
const CREDIT_STEP_BYTES = WANT_CREDIT_BYTES / 4

export interface FetchedBlock extends Pick<OutEntry, 'uncompressedSize'> {
  key: BlockKey
  /** Absent if the peer does not have it. The caller must verify the bytes. */
  bytes?: Uint8Array
  proofs: readonly Uint8Array[]
}

export interface FetchOptions {
  signal?: AbortSignal
  claimsOnly?: boolean
  /** For repair: uses a separate stream, and has lower priority than readers. */
  yields?: boolean
  /** No reader waits, so the peer may refuse blocks that a put is about to deliver. */
  isBackground?: boolean | undefined
  /** Called once per key, in any order. The returned promise applies backpressure to the sender. */
  onBlock(block: FetchedBlock): void | Promise<void>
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

type Purpose = 'push' | 'small push' | 'fetch' | 'repair'

export function createBulk(options: LaneOptions & { isConstrained(peer: PeerId): boolean }): Bulk {
  const lanes = new Map<string, Promise<Lane>>()
  const closing = new AbortController()
  const stats: TransferStats = { transfers: 0, pushedBytes: 0, fetchedBytes: 0 }
  const counted = (transfer: Promise<void>): Promise<void> => {
    stats.transfers++
    return transfer.finally(() => stats.transfers--)
  }

  const laneOf = (peer: PeerId, purpose: Purpose): Promise<Lane> => {
    const name = `${purpose} ${peer}`
    const known = lanes.get(name)
    if (known !== undefined) return known
    const openOptions = { signal: closing.signal, isPush: purpose.endsWith('push'), carriesBlocks: true }
    const opening = openLane(peer, options, openOptions)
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
        ...{ unsigned, isSmall, onAnswer, forwarder: lane.isReported ? forwarder : undefined },
        onProgress: () => onProgress?.(sumOf(frames, 'writtenBytes'))
      }
      const pushing = runConcurrently([lane.channel.gone, signal], async (start, signal) => {
        for (const frame of frames) {
          await lane.pushCredit.take(frame.cost, signal)
          if (signal.aborted) lane.pushCredit.give(frame.cost) // it was aborted at the same moment
          signal.throwIfAborted()
          const pushed = pushFrame(lane, frame, { ...push, until: signal }).then(() => {
            if (push.forwarder === undefined) stats.pushedBytes += frame.bytes - savedBytesOf(frame.entries)
          })
          start(pushed)
        }
      })
      await counted(pushing)
    },
    async fetchBlocks(
      from,
      keys,
      { signal, claimsOnly = false, yields = false, isBackground = false, onBlock }
    ) {
      signal?.throwIfAborted()
      if (keys.length === 0) return
      const lane = await orAbort(laneOf(from, yields ? 'repair' : 'fetch'), signal)
      const type = claimsOnly
        ? 'ask'
        : yields
          ? 'pull'
          : isBackground && lane.isReported
            ? 'urgent-pull'
            : 'want'
      const onWorking = () => options.onFetchProgress(from, 0)
      const deliver = (block: FetchedBlock): void | Promise<void> => {
        stats.fetchedBytes += block.bytes?.length ?? 0
        return onBlock(block)
      }
      const fetching = runConcurrently([lane.channel.gone, signal], async (start, signal) => {
        for (let at = 0; at < keys.length; at += WANT_KEYS_MAX) {
          await lane.wants.take(1, signal)
          start(
            requestBlocks(lane, keys.slice(at, at + WANT_KEYS_MAX), {
              until: signal,
              type,
              onBlock: deliver,
              onWorking
            })
          )
        }
      })
      await counted(fetching)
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

/** Requests keys and delivers the responses, within the credit of one request. */
async function requestBlocks(
  lane: Lane,
  keys: readonly BlockKey[],
  {
    until: signal,
    type,
    onBlock,
    onWorking
  }: { until: AbortSignal; type: WantType; onBlock: FetchOptions['onBlock']; onWorking(): void }
): Promise<void> {
  const id = lane.nextId++
  const missing = new Set(keys)
  let unconsumedBytes = 0
  let consumedBytes = 0
  let consuming: Promise<void> = Promise.resolve()
  try {
    await new Promise<void>((resolve, reject) => {
      const pending: Pending = {
        busy: false,
        lastMessageMs: performance.now(),
        async receive(message) {
          if (message.type === 'failed') {
            return reject(
              new CairnError('NO_PROVIDER', `${lane.peer} can't serve the blocks: ${message.reason}`)
            )
          }
          if (message.type !== 'blocks') throw malformed('a response that matches no request')
          const bytes = creditOf(message.entries)
          unconsumedBytes += bytes
          if (unconsumedBytes > WANT_CREDIT_BYTES) throw malformed('more than the credit allows')
          for (const { key } of message.entries) {
            if (!missing.delete(key)) throw malformed('a block that was not asked for')
          }
          const entries = await readEntries(lane.channel, message.entries)
          consuming = consuming.then(async () => {
            pending.busy = true
            for (const entry of entries) if (!signal.aborted) await onBlock(entry)
            pending.busy = false
            pending.lastMessageMs = performance.now()
            unconsumedBytes -= bytes
            consumedBytes += bytes
            if (missing.size === 0) return
            if (consumedBytes < CREDIT_STEP_BYTES) return
            const credit = consumedBytes
            consumedBytes = 0
            await lane.channel.send([encodeHeader({ type: 'credit', id, bytes: credit })])
          })
          consuming.catch(reject)
          if (missing.size === 0) consuming.then(resolve, reject)
        },
        onWorking,
        fail: reject
      }
      if (signal.aborted) return reject(signal.reason)
      signal.addEventListener('abort', () => reject(signal.reason), { once: true })
      lane.pending.set(id, pending)
      lane.channel.send([encodeHeader({ type, id, keys: [...missing] })]).catch(reject)
    })
  } catch (cause) {
    if (!lane.channel.gone.aborted)
      void lane.channel.send([encodeHeader({ type: 'cancel', id })]).catch(() => {})
    throw cause
  } finally {
    lane.pending.delete(id)
    lane.wants.give(1)
  }
}
