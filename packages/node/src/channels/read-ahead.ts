/**
 * Receive buffer of a channel, with backpressure and stall detection. Bytes go straight into a waiting
 * reader's buffer; the rest is buffered up to a limit.
 */
import { copyInto } from '@cairn/blocks'
import type { CairnError } from '@cairn/core'

/** High and low watermarks of unread bytes: the wire pauses at the first and resumes at the second. */
const READ_AHEAD_BYTES_MAX = 1024 * 1024
export const READ_AHEAD_BYTES_LOW = 256 * 1024

interface PendingRead {
  target: Uint8Array
  filled: number
  mayIdle: boolean
  sinceMs: number
  resolve(isComplete: boolean): void
  reject(error: Error): void
}

interface ReadAheadOptions {
  stallMs: number
  stalled(): void
  lost(): CairnError
  /** The source of the bytes. A function, because the wire is created later. */
  wire(): { pause(): void; resume(): void }
}

export class ReadAhead {
  readonly #options: ReadAheadOptions
  /** Unread pieces, their total size, and the read offset in the first piece. */
  readonly #pieces: Uint8Array[] = []
  #buffered = 0
  #offset = 0
  #receivedMs = 0
  #isPaused = false
  #end: 'open' | 'ended' | 'failed' = 'open'
  #read: PendingRead | undefined
  #stallTimer: NodeJS.Timeout | undefined
  /** Received so far. */
  bytes = 0

  constructor(options: ReadAheadOptions) {
    this.#options = options
  }

  /** As `ByteChannel.fill`. */
  fill(target: Uint8Array, mayIdle = false): Promise<boolean> {
    if (this.#read !== undefined) return Promise.reject(new RangeError('two reads at once'))
    let filled = 0
    // Loop, because `#dequeue` may resume the wire, which may deliver more bytes synchronously.
    while (this.#buffered > 0 && filled < target.length) {
      filled += this.#dequeue(filled === 0 ? target : target.subarray(filled))
    }
    if (filled === target.length) return Promise.resolve(true)
    return new Promise((resolve, reject) => {
      const read = { target, filled, mayIdle, sinceMs: performance.now(), resolve, reject }
      if (this.#end !== 'open') return this.#conclude(read)
      this.#read = read
      if (this.#isAwaited()) this.#arm(this.#options.stallMs)
    })
  }

  /** As `WireEvents.received`. */
  received(piece: Uint8Array, isReused = false): boolean {
    this.bytes += piece.length
    this.#receivedMs = performance.now()
    const read = this.#read
    const part = read === undefined ? 0 : Math.min(piece.length, read.target.length - read.filled)
    if (read !== undefined && part > 0) {
      copyInto(read.target, part === piece.length ? piece : piece.subarray(0, part), read.filled)
      this.#advance(read, part)
    }
    if (part === piece.length) return true
    const rest = piece.subarray(part)
    this.#enqueue(isReused ? Buffer.from(rest) : rest)
    return isReused
  }

  onEnd(): void {
    if (this.#end === 'open') this.#end = 'ended'
    this.#clear()
  }

  /** Marks the stream as failed, unless it has already ended cleanly. */
  fail(): void {
    if (this.#end === 'open') this.#end = 'failed'
    this.#clear()
  }

  #enqueue(piece: Uint8Array): void {
    this.#pieces.push(piece)
    this.#buffered += piece.length
    if (this.#buffered < READ_AHEAD_BYTES_MAX || this.#isPaused) return
    this.#isPaused = true
    this.#options.wire().pause()
  }

  /** Copies buffered bytes to the target and returns their count. */
  #dequeue(target: Uint8Array): number {
    let at = 0
    for (let piece = this.#pieces[0]; piece !== undefined && at < target.length; piece = this.#pieces[0]) {
      const part = piece.subarray(this.#offset, this.#offset + target.length - at)
      copyInto(target, part, at)
      at += part.length
      this.#offset += part.length
      if (this.#offset < piece.length) break
      this.#pieces.shift()
      this.#offset = 0
    }
    this.#buffered -= at
    if (this.#isPaused && this.#buffered <= READ_AHEAD_BYTES_LOW && this.#end !== 'failed') {
      this.#isPaused = false
      this.#options.wire().resume()
    }
    return at
  }

  #advance(read: PendingRead, length: number): void {
    read.filled += length
    if (read.filled < read.target.length) this.#arm(this.#options.stallMs)
    else {
      this.#read = undefined
      read.resolve(true)
    }
  }

  /** Whether a pending read is subject to the stall timeout. */
  #isAwaited(): boolean {
    return this.#read !== undefined && (!this.#read.mayIdle || this.#read.filled > 0)
  }

  /** Uses one timer per channel rather than per read. */
  #arm(ms: number): void {
    this.#stallTimer ??= setTimeout(() => this.#checkPending(), ms).unref()
  }

  #checkPending(): void {
    this.#stallTimer = undefined
    // let the event loop deliver bytes buffered by the kernel first
    setImmediate(() => {
      if (!this.#isAwaited() || this.#stallTimer !== undefined) return
      const { stallMs, stalled } = this.#options
      const quietMs = performance.now() - Math.max(this.#receivedMs, this.#read?.sinceMs ?? 0)
      if (quietMs >= stallMs) stalled()
      else this.#arm(stallMs - quietMs)
    })
  }

  #clear(): void {
    clearTimeout(this.#stallTimer)
    this.#stallTimer = undefined
    const read = this.#read
    this.#read = undefined
    if (read !== undefined) this.#conclude(read)
  }

  #conclude({ filled, mayIdle, resolve, reject }: PendingRead): void {
    if (this.#end === 'ended' && filled === 0 && mayIdle) resolve(false)
    else reject(this.#options.lost())
  }
}
