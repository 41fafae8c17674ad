/**
 * A stream of bytes in both directions that slows down a sender that is too fast. Bulk frames and control
 * frames use it. The bytes go over a libp2p stream or a TLS socket (`Wire`). What both have in common is
 * here: sending in turn, reading into the reader's own buffer, reading ahead up to a limit, and telling a
 * stall from a slow link.
 */
import { CairnError } from '@cairn/core'
import { READ_AHEAD_BYTES_LOW, ReadAhead } from './read-ahead.ts'

/** Bytes that the wire gets at a time, or up to twice as many. A sender has these in memory. */
const WRITE_BYTES_MAX = 1024 * 1024
/** Smaller parts are first copied together, because a list of thousands is slower than the copy. A guess. */
const SMALL_PART_BYTES = 16 * 1024

export type Parts = readonly Uint8Array[] | (() => readonly Uint8Array[])

export function partsOf(parts: Parts): readonly Uint8Array[] {
  return typeof parts === 'function' ? parts() : parts
}

export interface ByteChannel {
  /** Bytes sent so far. On a slow link they still grow, and in a stall they do not. */
  readonly sentBytes: number
  readonly receivedBytes: number
  /** Aborted with the reason once nothing more can be sent. */
  readonly gone: AbortSignal
  /**
   * Resolves once the wire has taken all parts, whose memory can then be used again. Calls are sent whole,
   * one after another. If `parts` is a function, it is called when its turn comes.
   */
  send(parts: Parts): Promise<void>
  /**
   * Fills `target`. Resolves with false if the stream ends cleanly before its first byte. One call at a time.
   * @param patient whether silence before the first byte is fine: it is between frames, and not within one
   */
  fill(target: Uint8Array, patient?: boolean): Promise<boolean>
  /** Reads bytes and drops them. */
  skip(bytes: number): Promise<void>
  close(): Promise<void>
  abort(reason: Error): void
}

export interface ChannelLimits {
  /** If no byte is taken or given for this long while one is due, the channel is aborted with TIMEOUT. */
  stallMs: number
}

/** What transports a channel's bytes. */
export interface Wire {
  readonly sentBytes: number
  /** Resolves with true once everything was sent, with false if nothing moved. Rejects if it is gone. */
  write(chunk: readonly Uint8Array[], stallMs: number): Promise<boolean>
  pause(): void
  resume(): void
  /** Ends this side. Resolves once everything written was sent. */
  end(limitMs: number): Promise<void>
  destroy(reason: Error): void
}

/** What a wire tells its channel. */
export interface WireEvents {
  /** Returns whether all of it was copied, so that its memory can be freed. */
  received(piece: Uint8Array): boolean
  /** For a wire that reads into given memory: where the next bytes go, never empty; and how many came. */
  space(): Uint8Array
  filled(bytes: number): void
  ended(): void
  closed(cause?: unknown): void
}

export function makeChannel(
  peer: string,
  { stallMs }: ChannelLimits,
  wireOn: (events: WireEvents) => Wire
): ByteChannel {
  const gone = new AbortController()
  let turn: Promise<void> = Promise.resolve()

  const lost = (cause?: unknown): CairnError => {
    if (CairnError.is(gone.signal.reason)) return gone.signal.reason
    return new CairnError('UNREACHABLE', `lost the connection to ${peer}`, { cause })
  }
  const abort = (reason: Error): void => {
    gone.abort(reason)
    wire.destroy(reason)
    incoming.fail()
  }
  const stalled = (): void =>
    abort(new CairnError('TIMEOUT', `the transfer with ${peer} stalled for ${stallMs / 1000} s`))
  const incoming = new ReadAhead({ stallMs, stalled, lost, wire: () => wire })
  const wire: Wire = wireOn({
    received: (piece) => incoming.received(piece),
    space: () => incoming.space(),
    filled: (count) => incoming.filled(count),
    ended: () => incoming.ended(),
    closed(cause) {
      gone.abort(lost(cause))
      incoming.fail()
    }
  })
  const write = async (chunk: readonly Uint8Array[]): Promise<void> => {
    if (gone.signal.aborted) throw lost()
    try {
      if (!(await wire.write(chunk, stallMs))) stalled()
    } catch (cause) {
      throw lost(cause)
    }
    if (gone.signal.aborted) throw lost()
  }

  return {
    get sentBytes() {
      return wire.sentBytes
    },
    get receivedBytes() {
      return incoming.bytes
    },
    gone: gone.signal,
    send(parts) {
      const mine = turn.then(async () => {
        for (const chunk of chunksOf(partsOf(parts))) await write(chunk)
      })
      turn = mine.catch(() => {}) // its caller hears of it, and the next call sees that the channel is gone
      return mine
    },
    fill: (target, patient) => incoming.fill(target, patient),
    async skip(bytes) {
      const scrap = new Uint8Array(Math.min(bytes, READ_AHEAD_BYTES_LOW))
      for (let left = bytes; left > 0; left -= scrap.length) await incoming.fill(scrap.subarray(0, left))
    },
    async close() {
      await turn
      try {
        await wire.end(stallMs)
      } catch (cause) {
        abort(lost(cause))
      }
    },
    abort
  }
}

/** Splits parts into lists of some `WRITE_BYTES_MAX`, and joins small neighbours. */
function* chunksOf(parts: readonly Uint8Array[]): Generator<Uint8Array[]> {
  let chunk: Uint8Array[] = []
  let small: Uint8Array[] = []
  let size = 0
  const join = (): void => {
    if (small.length === 1) chunk.push(small[0] as Uint8Array)
    else if (small.length > 1) chunk.push(Buffer.concat(small))
    small = []
  }
  for (const part of parts) {
    for (let from = 0; from < part.length; from += WRITE_BYTES_MAX) {
      const piece = part.length <= WRITE_BYTES_MAX ? part : part.subarray(from, from + WRITE_BYTES_MAX)
      size += piece.length
      if (piece.length > SMALL_PART_BYTES) join()
      if (piece.length > SMALL_PART_BYTES) chunk.push(piece)
      else small.push(piece)
      if (size < WRITE_BYTES_MAX) continue
      join()
      yield chunk
      chunk = []
      size = 0
    }
  }
  join()
  if (chunk.length > 0) yield chunk
}
