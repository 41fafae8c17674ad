/**
 * Receive buffer of a channel, with backpressure and stall detection. Bytes go straight into a waiting
 * reader's buffer; the rest is buffered up to a limit.
 */
import { copyInto } from '@cairn/blocks'
import type { CairnError } from '@cairn/core'

/** High and low watermarks of unread bytes: the wire pauses at the first and resumes at the second. */
const READ_AHEAD_BYTES_MAX = 1024 * 1024
export const READ_AHEAD_BYTES_LOW = 256 * 1024

/** A pending read. */
interface Due {
  target: Uint8Array
  filled: number
  patient: boolean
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
  #held = 0
  #offset = 0
  #movedMs = 0
  #isPaused = false
  #end: 'open' | 'ended' | 'failed' = 'open'
  #due: Due | undefined
  #watch: NodeJS.Timeout | undefined
  /** Received so far. */
  bytes = 0

  constructor(options: ReadAheadOptions) {
    this.#options = options
  }

  /** As `ByteChannel.fill`. */
  fill(target: Uint8Array, patient = false): Promise<boolean> {
    if (this.#due !== undefined) return Promise.reject(new RangeError('two reads at once'))
    let filled = 0
    // Loop, because `#take` may resume the wire, which may deliver more bytes synchronously.
    while (this.#held > 0 && filled < target.length) {
      filled += this.#take(filled === 0 ? target : target.subarray(filled))
    }
    if (filled === target.length) return Promise.resolve(true)
    return new Promise((resolve, reject) => {
      const due = { target, filled, patient, sinceMs: performance.now(), resolve, reject }
      if (this.#end !== 'open') return this.#conclude(due)
      this.#due = due
      if (this.#isAwaited()) this.#arm(this.#options.stallMs)
    })
  }

  /** As `WireEvents.received`. */
  received(piece: Uint8Array, isReused = false): boolean {
    this.bytes += piece.length
    this.#movedMs = performance.now()
    const due = this.#due
    const part = due === undefined ? 0 : Math.min(piece.length, due.target.length - due.filled)
    if (due !== undefined && part > 0) {
      copyInto(due.target, part === piece.length ? piece : piece.subarray(0, part), due.filled)
      this.#advance(due, part)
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
    this.#held += piece.length
    if (this.#held < READ_AHEAD_BYTES_MAX || this.#isPaused) return
    this.#isPaused = true
    this.#options.wire().pause()
  }

  /** Copies buffered bytes to the target and returns their count. */
  #take(target: Uint8Array): number {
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
    this.#held -= at
    if (this.#isPaused && this.#held <= READ_AHEAD_BYTES_LOW && this.#end !== 'failed') {
      this.#isPaused = false
      this.#options.wire().resume()
    }
    return at
  }

  #advance(due: Due, length: number): void {
    due.filled += length
    if (due.filled < due.target.length) this.#arm(this.#options.stallMs)
    else {
      this.#due = undefined
      due.resolve(true)
    }
  }

  /** Whether a pending read is subject to the stall timeout. */
  #isAwaited(): boolean {
    return this.#due !== undefined && (!this.#due.patient || this.#due.filled > 0)
  }

  /** Uses one timer per channel rather than per read. */
  #arm(ms: number): void {
    this.#watch ??= setTimeout(() => this.#checkPending(), ms).unref()
  }

  #checkPending(): void {
    this.#watch = undefined
    // let the event loop deliver bytes buffered by the kernel first
    setImmediate(() => {
      if (!this.#isAwaited() || this.#watch !== undefined) return
      const { stallMs, stalled } = this.#options
      const quietMs = performance.now() - Math.max(this.#movedMs, this.#due?.sinceMs ?? 0)
      if (quietMs >= stallMs) stalled()
      else this.#arm(stallMs - quietMs)
    })
  }

  #clear(): void {
    clearTimeout(this.#watch)
    this.#watch = undefined
    const due = this.#due
    this.#due = undefined
    if (due !== undefined) this.#conclude(due)
  }

  #conclude({ filled, patient, resolve, reject }: Due): void {
    if (this.#end === 'ended' && filled === 0 && patient) resolve(false)
    else reject(this.#options.lost())
  }
}
