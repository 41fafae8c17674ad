/**
 * Client side of block transfer: `sendBlocks` and `fetchBlocks`, with credit-based flow control. Blocks share
 * frames, which are acknowledged once durable. Pushes, reads and repair use separate lanes, to avoid
 * head-of-line blocking.
 */
import { type BlockKey, CairnError, type PeerId } from '@cairn/core'
import {
  bytesOf,
  checkEntry,
  encodeEntries,
  encodeHeader,
  entryBytes,
  FRAME_ENTRIES_MAX,
  type Message,
  malformed,
  type OutEntry,
  readEntries,
  WANT_KEYS_MAX
} from '../channels/frame.ts'
import { type Answer, frameCost, UNSIGNED_FROM, WANT_CREDIT_BYTES } from './bulk-server.ts'
import { type Lane, type LaneOptions, openLane, type Pending } from './lane.ts'

/**
 * Maximum size of a pushed frame: three 1 MiB chunks with their claims. Each frame costs one sync, one
 * signature and one acknowledgement. The credit allows about five, which keeps disk and link busy.
 */
export const PUSH_FRAME_BYTES = 3.25 * 1024 * 1024
/** Credit is returned in steps of a quarter of the window, to keep credit frames rare. */
const CREDIT_BACK_BYTES = WANT_CREDIT_BYTES / 4

/** The response for one requested block. */
export interface Got {
  key: BlockKey
  /** Absent if the peer does not have it. The caller must verify the bytes. */
  bytes?: Uint8Array
  proofs: readonly Uint8Array[]
}

export interface SendOptions {
  signal?: AbortSignal
  /** Requests no receipt. */
  unsigned?: boolean
  /** Called for each frame, with its items and their receipt, as they become durable. */
  onAnswer(answer: Answer): void
}

export interface FetchOptions {
  signal?: AbortSignal
  /** Fetch only the claims. */
  claimsOnly?: boolean
  /** For repair: uses a separate stream, and has lower priority than readers. */
  yields?: boolean
  /** Called once per key, in any order. The returned promise applies backpressure to the sender. */
  onBlock(got: Got): void | Promise<void>
}

export interface Bulk {
  /** Once it settles, the entries' bytes are not used any more. */
  sendBlocks(to: PeerId, entries: readonly OutEntry[], options: SendOptions): Promise<void>
  fetchBlocks(from: PeerId, keys: readonly BlockKey[], options: FetchOptions): Promise<void>
  /** Transfers in progress, and block bytes pushed and fetched since startup. */
  moved(): Moved
  close(): void
}

interface Moved {
  transfers: number
  pushedBytes: number
  fetchedBytes: number
}

type Purpose = 'push' | 'fetch' | 'repair'

export function createBulk(options: LaneOptions): Bulk {
  const lanes = new Map<string, Promise<Lane>>()
  const closing = new AbortController()
  const moved: Moved = { transfers: 0, pushedBytes: 0, fetchedBytes: 0 }
  const counted = (transfer: Promise<void>): Promise<void> => {
    moved.transfers++
    return transfer.finally(() => moved.transfers--)
  }

  const laneOf = (peer: PeerId, purpose: Purpose): Promise<Lane> => {
    const name = `${purpose} ${peer}`
    const known = lanes.get(name)
    if (known !== undefined) return known
    const how = { signal: closing.signal, gives: purpose === 'push' }
    const opening = openLane(peer, options, how)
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
    async sendBlocks(to, entries, { signal, unsigned = false, onAnswer }) {
      for (const entry of entries) checkEntry(entry)
      signal?.throwIfAborted()
      if (entries.length === 0) return
      const lane = await orAbort(laneOf(to, 'push'), signal)
      const pushing = all([lane.channel.gone, signal], async (start, until) => {
        for (const frame of framesOf(entries)) {
          await lane.pushCredit.take(frame.cost, until)
          if (until.aborted) lane.pushCredit.give(frame.cost) // it was aborted at the same moment
          until.throwIfAborted()
          const pushed = pushFrame(lane, frame, { until, unsigned, onAnswer }).then(() => {
            moved.pushedBytes += frame.bytes
          })
          start(pushed)
        }
      })
      await counted(pushing)
    },
    async fetchBlocks(from, keys, { signal, claimsOnly = false, yields = false, onBlock }) {
      signal?.throwIfAborted()
      if (keys.length === 0) return
      const lane = await orAbort(laneOf(from, yields ? 'repair' : 'fetch'), signal)
      const type = claimsOnly ? 'ask' : yields ? 'pull' : 'want'
      const taken = (got: Got): void | Promise<void> => {
        moved.fetchedBytes += got.bytes?.length ?? 0
        return onBlock(got)
      }
      const fetching = all([lane.channel.gone, signal], async (start, until) => {
        for (let at = 0; at < keys.length; at += WANT_KEYS_MAX) {
          await lane.wants.take(1, until)
          start(wantKeys(lane, keys.slice(at, at + WANT_KEYS_MAX), { until, type, onBlock: taken }))
        }
      })
      await counted(fetching)
    },
    moved: () => ({ ...moved }),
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
 * Runs tasks concurrently. The first failure aborts the rest and is thrown. `until` aborts on a failure or
 * with any of the given signals. It uses listeners, because `AbortSignal.any` signals are garbage-collected
 * late.
 */
async function all(
  enders: readonly (AbortSignal | undefined)[],
  run: (start: (part: Promise<void>) => void, until: AbortSignal) => Promise<void>
): Promise<void> {
  const stop = new AbortController()
  const leave = ({ target }: Event): void => stop.abort((target as AbortSignal).reason)
  const parts: Promise<void>[] = []
  let failure: unknown
  const recordFailure = (cause: unknown): void => {
    failure ??= cause
    stop.abort(cause)
  }
  for (const ender of enders) {
    if (ender?.aborted === true) stop.abort(ender.reason)
    ender?.addEventListener('abort', leave)
  }
  try {
    await run((part) => parts.push(part.catch(recordFailure)), stop.signal).catch(recordFailure)
    await Promise.all(parts)
  } finally {
    for (const ender of enders) ender?.removeEventListener('abort', leave)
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

interface Frame {
  entries: OutEntry[]
  bytes: number
  cost: number
}

function* framesOf(entries: readonly OutEntry[]): Generator<Frame> {
  let frame: OutEntry[] = []
  let size = 0
  for (const entry of entries) {
    const bytes = entryBytes(entry)
    if (frame.length === FRAME_ENTRIES_MAX || (frame.length > 0 && size + bytes > PUSH_FRAME_BYTES)) {
      yield { entries: frame, bytes: size, cost: frameCost(size) }
      frame = []
      size = 0
    }
    frame.push(entry)
    size += bytes
  }
  yield { entries: frame, bytes: size, cost: frameCost(size) }
}

/**
 * Sends one frame and waits for its acknowledgement, which returns the frame's credit even after an abort. An
 * aborted call settles only when the send has finished, because the bytes are in use until then. A frame that
 * has not started is not sent.
 */
function pushFrame(
  lane: Lane,
  frame: Frame,
  { until, unsigned, onAnswer }: { until: AbortSignal } & Required<Pick<SendOptions, 'unsigned' | 'onAnswer'>>
): Promise<void> {
  const id = lane.nextId++ + (unsigned ? UNSIGNED_FROM : 0)
  return new Promise((resolve, reject) => {
    const giveUp = (error: unknown): void => void sending.then(() => reject(error))
    const quit = (): void => giveUp(until.reason)
    until.addEventListener('abort', quit, { once: true })
    const settle = (act: () => void): void => {
      until.removeEventListener('abort', quit)
      lane.pending.delete(id)
      lane.pushCredit.give(frame.cost)
      act()
    }
    const pending: Pending = {
      busy: true, // while queued for sending
      lastMessageMs: performance.now(),
      receive(message) {
        if (message.type !== 'answer' || message.outcomes.length !== frame.entries.length) {
          throw malformed('a response that matches no push')
        }
        const answer = answerOf(frame, message)
        settle(() => {
          if (!until.aborted) attempt(() => onAnswer(answer), resolve, reject)
        })
      },
      fail: (error) => settle(() => giveUp(error))
    }
    let isWanted = true
    const parts = (): readonly Uint8Array[] => {
      isWanted = !until.aborted
      return isWanted ? encodeEntries('push', id, frame.entries) : []
    }
    const sent = (): void => {
      pending.busy = false
      pending.lastMessageMs = performance.now()
      if (!isWanted) pending.fail(until.reason)
    }
    lane.pending.set(id, pending)
    const sending = lane.channel.send(parts).then(sent, (cause) => lane.pending.get(id)?.fail(cause))
  })
}

function attempt(act: () => void, resolve: () => void, reject: (cause: unknown) => void): void {
  try {
    act()
    resolve()
  } catch (cause) {
    reject(cause)
  }
}

function answerOf(frame: Frame, { outcomes, receipt }: Extract<Message, { type: 'answer' }>): Answer {
  const items = outcomes.map(({ outcome, reason }, i) => {
    const { key } = frame.entries[i] as OutEntry
    return { key, outcome, ...(reason === undefined ? {} : { reason }) }
  })
  return { items, ...(receipt === undefined ? {} : { receipt }) }
}

/** Requests keys and delivers the responses, within the credit of one request. */
async function wantKeys(
  lane: Lane,
  keys: readonly BlockKey[],
  {
    until,
    type,
    onBlock
  }: { until: AbortSignal; type: 'want' | 'pull' | 'ask'; onBlock: FetchOptions['onBlock'] }
): Promise<void> {
  const id = lane.nextId++
  const missing = new Set(keys)
  let under = 0
  let used = 0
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
          const bytes = bytesOf(message.entries)
          under += bytes
          if (under > WANT_CREDIT_BYTES) throw malformed('more than the credit allows')
          for (const { key } of message.entries) {
            if (!missing.delete(key)) throw malformed('a block that was not asked for')
          }
          const entries = await readEntries(lane.channel, message.entries)
          consuming = consuming.then(async () => {
            pending.busy = true
            for (const entry of entries) if (!until.aborted) await onBlock(entry)
            pending.busy = false
            pending.lastMessageMs = performance.now()
            under -= bytes
            used += bytes
            if (missing.size === 0) return
            if (used < CREDIT_BACK_BYTES) return
            const back = used
            used = 0
            await lane.channel.send([encodeHeader({ type: 'credit', id, bytes: back })])
          })
          consuming.catch(reject)
          if (missing.size === 0) consuming.then(resolve, reject)
        },
        fail: reject
      }
      if (until.aborted) return reject(until.reason)
      until.addEventListener('abort', () => reject(until.reason), { once: true })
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
