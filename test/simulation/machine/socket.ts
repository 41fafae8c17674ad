/**
 * One end of a TCP connection: ordered delivery with the latency and rate of the lines. While the path is
 * down, a segment is retransmitted with exponential backoff, until the connection times out.
 */
import { Duplex } from 'node:stream'
import { runAs } from './context.ts'
import { errnoError, later, type Machine, type Process } from './machine.ts'
import type { Random } from './random.ts'
import { areApart, isLoopback, latencyMs, publicAddressOf } from './routes.ts'
import type { ScheduledEvent } from './scheduler.ts'

const SEGMENT_BYTES_MAX = 64 * 1024
/** A write completes once no more than this waits for the line. */
const SEND_BUFFER_BYTES = 128 * 1024
/** Linux's retransmission timeouts, and the time after which it gives up (`tcp_retries2`), ms. */
const RETRY_MS_MIN = 200
const RETRY_MS_MAX = 120_000
const GIVE_UP_MS = 925_000
/**
 * Pauses between the pieces of a split write, ms. They range from none, over a call to the disk, to a round
 * trip between nodes, so that a piece arrives before, while or after a handler begins to read.
 */
const PAUSES_MS = [0, 0, 0.01, 0.1, 1, 30]
const HEADER_END = '\r\n\r\n'

type Segment = Buffer | 'FIN' | 'RST'
type Done = (error?: Error | null) => void

export interface SocketOptions {
  allowHalfOpen?: boolean
  /** Whether both ends of the connection split their writes at seeded positions. */
  splitsWrites?: boolean
  onread?: { buffer: Uint8Array | (() => Uint8Array); callback(count: number, into: Uint8Array): unknown }
}

export class Socket extends Duplex {
  readonly process: Process
  localAddress = ''
  localPort = 0
  remoteAddress = ''
  remotePort = 0
  readonly remoteFamily = 'IPv4'
  bytesRead = 0
  timeout = 0
  /** Set by Node's HTTP module. Until it is closed, this native object retains the whole simulated world. */
  parser?: { close(): void } | null
  #peer: Socket | undefined
  /** The machine's public address when the connection was made. Under a new one, the connection is dead. */
  #publicAddress = ''
  readonly #outbox: { segment: Segment; arrivalMs: number }[] = []
  readonly #inbox: Segment[] = []
  readonly #onread: SocketOptions['onread']
  readonly #splitsWrites: boolean
  #readBuffer: Uint8Array | undefined
  #isReading = true
  #hasSentEnd = false
  #activeAtMs = 0
  #idleCheck: ScheduledEvent | undefined
  readonly #onProcessEnd = (): void => {
    if (this.process.machine.isOn) this.#sendEnd('FIN')
    else this.#outbox.length = 0
    if (this.parser) setImmediate(() => this.parser?.close()) // it may be parsing right now
  }

  constructor(process: Process, { allowHalfOpen = false, splitsWrites = false, onread }: SocketOptions) {
    super({ allowHalfOpen, highWaterMark: SEGMENT_BYTES_MAX })
    this.process = process
    this.#onread = onread
    this.#splitsWrites = splitsWrites
    process.cleanups.add(this.#onProcessEnd)
  }

  get readyState(): string {
    return this.destroyed ? 'closed' : this.#peer ? 'open' : 'opening'
  }

  get #machine(): Machine {
    return this.process.machine
  }

  get #nowMs(): number {
    return this.#machine.world.scheduler.nowMs
  }

  /** Completes the handshake at this end. */
  attach(peer: Socket): void {
    this.#peer = peer
    this.#publicAddress = publicAddressOf(this.#machine)
  }

  override _writev(chunks: { chunk: Uint8Array }[], done: Done): void {
    if (this.#peer === undefined) return void this.once('connect', () => this._writev(chunks, done))
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk))
    const { random } = this.#machine.world
    const isSplit = this.#splitsWrites || this.#peer.#splitsWrites
    let delayMs = 0
    for (const piece of isSplit ? piecesOf(bytes, random) : [bytes]) {
      for (let at = 0; at < piece.length; at += SEGMENT_BYTES_MAX)
        this.#send(piece.subarray(at, at + SEGMENT_BYTES_MAX), delayMs)
      if (isSplit) delayMs += random.pick(PAUSES_MS)
    }
    this.#activeAtMs = this.#nowMs
    const waitMs = this.#machine.lineFreeAtMs - this.#nowMs - this.#sendingMs(SEND_BUFFER_BYTES)
    if (waitMs > 0 && !isLoopback(this.remoteAddress)) later(this.process, waitMs, done)
    else done()
  }

  override _final(done: Done): void {
    this.#sendEnd('FIN')
    done()
  }

  override _destroy(error: Error | null, done: Done): void {
    this.process.cleanups.delete(this.#onProcessEnd)
    this.setTimeout(0)
    this.#sendEnd('FIN')
    // Node reports a failed dial before any timer fires. A timeout in between would remove its listener.
    if (error !== null && this.#peer === undefined) done(error)
    else later(this.process, 0, () => done(error))
  }

  override _read(): void {}

  override pause(): this {
    this.#isReading = false
    return super.pause()
  }

  override resume(): this {
    this.#isReading = true
    if (this.#inbox.length > 0) later(this.process, 0, () => this.#drainInbox())
    return super.resume()
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  resetAndDestroy(): this {
    this.#sendEnd('RST')
    return this.destroy()
  }

  setTimeout(ms: number, onTimeout?: () => void): this {
    if (onTimeout) this.once('timeout', onTimeout)
    if (this.#idleCheck) this.#idleCheck.run = undefined
    this.timeout = ms
    this.#activeAtMs = this.#nowMs
    const check = (): void => {
      const leftMs = this.#activeAtMs + ms - this.#nowMs
      this.#idleCheck = later(this.process, leftMs < 1 ? ms : leftMs, check)
      if (leftMs < 1) this.emit('timeout')
    }
    if (ms > 0) this.#idleCheck = later(this.process, ms, check)
    return this
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  #sendingMs(bytes: number): number {
    return (bytes * 8000) / this.#machine.line.bitsPerSecond
  }

  #sendEnd(segment: 'FIN' | 'RST'): void {
    if (this.#peer !== undefined && !this.#hasSentEnd) this.#send(segment)
    this.#hasSentEnd = true
  }

  #send(segment: Segment, delayMs = 0): void {
    const machine = this.#machine
    const to = this.#peer!.#machine
    if (to !== machine)
      machine.lineFreeAtMs = Math.max(machine.lineFreeAtMs, this.#nowMs) + this.#sendingMs(segment.length)
    const arrivalMs = (to === machine ? this.#nowMs : machine.lineFreeAtMs) + latencyMs(machine, to) + delayMs
    if (this.#outbox.push({ segment, arrivalMs }) === 1) this.#transmit(arrivalMs - this.#nowMs, 0)
  }

  /** The kernel sends, so this goes on after the process has ended. */
  #transmit(delayMs: number, stalledMs: number): void {
    this.#machine.world.scheduler.after(Math.max(0, delayMs), undefined, () => {
      const peer = this.#peer!
      if (this.#outbox.length === 0) return
      const isUp = this.#isReachable() && peer.#isReachable() && !areApart(this.#machine, peer.#machine)
      if (isUp || peer.#machine === this.#machine) return this.#deliver(peer)
      if (stalledMs > GIVE_UP_MS) return this.#abort('ETIMEDOUT')
      const retryMs = Math.min(RETRY_MS_MAX, RETRY_MS_MIN + stalledMs)
      this.#transmit(retryMs, stalledMs + retryMs)
    })
  }

  #isReachable(): boolean {
    const machine = this.#machine
    return machine.isOn && !machine.line.isCut && publicAddressOf(machine) === this.#publicAddress
  }

  #deliver(peer: Socket): void {
    const { segment } = this.#outbox.shift()!
    const [next] = this.#outbox
    if (next !== undefined) this.#transmit(next.arrivalMs - this.#nowMs, 0)
    const [from, to] = [this.#machine, peer.#machine]
    from.world.messages?.update(`${this.#nowMs} ${from.name} ${this.localPort} ${to.name} `).update(segment)
    for (const { traffic } of to === from ? [] : [from, to]) {
      traffic.segments++
      traffic.bytes += typeof segment === 'string' ? 0 : segment.length
    }
    if (segment === 'RST') peer.#abort('ECONNRESET')
    else if (!peer.process.isDead && !peer.destroyed) runAs(peer.process, () => peer.#receive(segment))
    // The reset follows what the peer sent before it closed.
    else if (segment !== 'FIN' && peer.#outbox.length === 0) this.#abort('ECONNRESET')
  }

  #abort(code: string): void {
    this.#outbox.length = 0
    this.#hasSentEnd = true
    if (!this.process.isDead) runAs(this.process, () => this.destroy(errnoError(code, this.remoteAddress)))
  }

  #receive(segment: Buffer | 'FIN'): void {
    this.#activeAtMs = this.#nowMs
    if (segment !== 'FIN') this.bytesRead += segment.length
    if (this.#onread === undefined && segment !== 'FIN') return void this.push(segment)
    this.#inbox.push(segment)
    this.#drainInbox()
  }

  /** With `onread`, Node fills the caller's buffer, and asks for the next one right after the callback. */
  #drainInbox(): void {
    const onread = this.#onread
    const nextBuffer = () => (typeof onread?.buffer === 'function' ? onread.buffer() : onread!.buffer)
    while (this.#inbox.length > 0 && !this.destroyed && (this.#isReading || onread === undefined)) {
      const segment = this.#inbox.shift()!
      if (typeof segment === 'string') {
        this.push(null)
        return void this.read(0)
      }
      const into = this.#readBuffer ?? nextBuffer()
      const count = segment.copy(into)
      if (count < segment.length) this.#inbox.unshift(segment.subarray(count))
      if (onread?.callback(count, into) === false) this.#isReading = false
      this.#readBuffer = nextBuffer()
    }
  }
}

/** Cuts a write at seeded positions, into two pieces on average. Some cuts end an HTTP header. */
function piecesOf(bytes: Buffer, random: Random): Buffer[] {
  if (bytes.length < 2 || random.below(2) === 0) return [bytes]
  const bodyAt = bytes.indexOf(HEADER_END) + HEADER_END.length
  const hasBody = bodyAt >= HEADER_END.length && bodyAt < bytes.length
  const cut = hasBody && random.below(2) === 0 ? bodyAt : 1 + random.below(bytes.length - 1)
  return [bytes.subarray(0, cut), ...piecesOf(bytes.subarray(cut), random)]
}
