/**
 * Bidirectional byte channel with backpressure, used for bulk and control frames. It runs over a `Wire` (a
 * libp2p stream or a TLS socket) and adds ordered sends, reads into the caller's buffer, bounded read-ahead
 * and stall detection.
 */
import { CairnError, type SendPriority } from '@cairn/core'
import { READ_AHEAD_BYTES_LOW, ReadAhead } from './read-ahead.ts'

/** Target size of one write to the wire; a write may reach twice this. The sender holds it in memory. */
const WRITE_BYTES_MAX = 1024 * 1024
/** Smaller parts are concatenated, because a list of thousands costs more than the copy. An estimate. */
const SMALL_PART_BYTES = 16 * 1024

export type Parts = readonly Uint8Array[] | (() => readonly Uint8Array[])

export function partsOf(parts: Parts): readonly Uint8Array[] {
  return typeof parts === 'function' ? parts() : parts
}

/** Input for the send scheduler, on a channel that has one. */
export interface SendHints {
  priority?: SendPriority
  onProgress?: ((writtenBytes: number) => void) | undefined
}

export interface ByteChannel {
  /** Bytes sent so far. The count grows on a slow link but not during a stall. */
  readonly sentBytes: number
  readonly receivedBytes: number
  /** Aborted with the reason once nothing more can be sent. */
  readonly gone: AbortSignal
  /**
   * Resolves once the wire has accepted all parts, so their memory can be reused. Sends never interleave. If
   * `parts` is a function, it is called when the send starts.
   */
  send(parts: Parts, hints?: SendHints): Promise<void>
  /** Sets the function that is called whenever bytes arrive. */
  watchArrivals?(listener: () => void): void
  /**
   * Fills `target`. Resolves with false if the stream ends cleanly before the first byte. One call at a time.
   * @param mayIdle allows unlimited silence before the first byte, as between frames
   */
  fill(target: Uint8Array, mayIdle?: boolean): Promise<boolean>
  skip(bytes: number): Promise<void>
  close(): Promise<void>
  abort(reason: Error): void
}

export interface ChannelLimits {
  /** The channel aborts with TIMEOUT if a pending read or write makes no progress for this long. */
  stallMs: number
}

/** The transport below a channel. */
export interface Wire {
  readonly sentBytes: number
  /** Resolves with true once everything is sent, or false on a stall. Rejects if the wire is closed. */
  write(chunk: readonly Uint8Array[], stallMs: number): Promise<boolean>
  pause(): void
  resume(): void
  /** Ends this side. Resolves once everything written was sent. */
  end(limitMs: number): Promise<void>
  destroy(reason: Error): void
}

export interface WireEvents {
  /**
   * Returns true if the whole piece was copied, so that its memory can be freed.
   * @param isReused the wire overwrites the piece after this call, so it is always copied
   */
  received(piece: Uint8Array, isReused?: boolean): boolean
  onEnd(): void
  closed(cause?: unknown): void
}

export function makeChannel(
  peer: string,
  { stallMs }: ChannelLimits,
  wireOn: (events: WireEvents) => Wire
): ByteChannel {
  const gone = new AbortController()
  let tail: Promise<void> = Promise.resolve()
  let onArrival: (() => void) | undefined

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
    received(piece, isReused) {
      onArrival?.()
      return incoming.received(piece, isReused)
    },
    onEnd: () => incoming.onEnd(),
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
      const sending = tail.then(async () => {
        for (const chunk of chunksOf(partsOf(parts))) await write(chunk)
      })
      tail = sending.catch(() => {}) // the caller handles the failure; the next send finds the channel closed
      return sending
    },
    watchArrivals(listener) {
      onArrival = listener
    },
    fill: (target, mayIdle) => incoming.fill(target, mayIdle),
    async skip(bytes) {
      const discarded = new Uint8Array(Math.min(bytes, READ_AHEAD_BYTES_LOW))
      for (let left = bytes; left > 0; left -= discarded.length)
        await incoming.fill(discarded.subarray(0, left))
    },
    async close() {
      await tail
      try {
        await wire.end(stallMs)
      } catch (cause) {
        abort(lost(cause))
      }
    },
    abort
  }
}

/** Splits parts into lists of about `WRITE_BYTES_MAX`, and concatenates adjacent small parts. */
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
