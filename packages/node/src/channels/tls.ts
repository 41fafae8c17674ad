/**
 * Channel over TLS 1.3 with a pre-shared key (RFC 8446 §2.2) and no certificate. Only the two nodes know the
 * key, so it authenticates both; X25519 adds forward secrecy. It needs half the CPU time of a libp2p stream,
 * because encryption happens in the socket layer.
 */
import { constants } from 'node:crypto'
import { type ConnectionOptions, connect, type EphemeralKeyInfo, type TLSSocket } from 'node:tls'
import { recordGarbage } from '@cairn/blocks'
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError } from '@cairn/core'
import { type ByteChannel, type ChannelLimits, makeChannel, type Wire, type WireEvents } from './channel.ts'

/**
 * TLS options of both ends. The cipher is the fastest measured, and uses the default PSK hash. A single curve
 * avoids a HelloRetryRequest. Session tickets are off, because each key is single-use.
 */
export const TLS_OPTIONS = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256',
  ecdhCurve: 'X25519',
  secureOptions: constants.SSL_OP_NO_TICKET
} as const

/** Bytes per socket write. A write that does not complete within the timeout is a stall. */
const SLICE_BYTES = 256 * 1024
/** Size of the read buffer: the largest TLS record (RFC 8446 §5.1). */
const RECORD_BYTES = 16 * 1024

export interface TlsTarget {
  host: string
  port: number
  /** The PSK identity. Sent in the clear. */
  identity: string
  key: Uint8Array
}

export interface ConnectOptions {
  peer: string
  limits: ChannelLimits
  signal: AbortSignal
  /** Idle timeout, ms. Absent if the channel's user handles it. */
  idleMs?: number
}

/** A channel on the side that accepted the connection, after the handshake. */
export function acceptedChannel(socket: TLSSocket, peer: string, limits: ChannelLimits): ByteChannel {
  return makeChannel(peer, limits, (events) => {
    socket.on('data', (piece: Buffer) => {
      if (events.received(piece)) freeNow(piece)
      else recordGarbage(piece.length)
    })
    return socketWire(socket, events)
  })
}

/**
 * Connects a channel. Resolves once the peer has proved the key; no data is sent before that.
 * @throws CairnError UNREACHABLE, TIMEOUT
 */
export async function connectChannel(
  { host, port, identity, key }: TlsTarget,
  { peer, limits, signal, idleMs }: ConnectOptions
): Promise<ByteChannel> {
  let socket: TLSSocket | undefined
  const channel = makeChannel(peer, limits, (events) => {
    // One buffer of its own, not the reader's: those are shared memory, which crashes `onread` on Node 26.
    const buffer = Buffer.allocUnsafeSlow(RECORD_BYTES)
    const onread = { buffer, callback: (count: number) => events.received(buffer.subarray(0, count), true) }
    // The types of tls.connect lack `onread`.
    const options: ConnectionOptions & { onread: typeof onread } = {
      ...TLS_OPTIONS,
      host,
      port,
      onread,
      ca: [],
      checkServerIdentity: () => new Error('a certificate instead of the key'),
      pskCallback: () => ({ psk: key, identity })
    }
    socket = connect(options)
    socket.setNoDelay()
    if (idleMs !== undefined) socket.setTimeout(idleMs, () => socket?.destroy())
    return socketWire(socket, events)
  })
  try {
    await awaitHandshake(socket as unknown as TLSSocket, signal)
    return channel
  } catch (cause) {
    const message = `${peer} can't be reached by TLS at ${host}:${port}`
    const error = new CairnError(signal.aborted ? 'TIMEOUT' : 'UNREACHABLE', message, { cause })
    channel.abort(error)
    throw error
  }
}

/** Resolves once the handshake is complete and the peer has proved the key. */
function awaitHandshake(socket: TLSSocket, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason)
    if (signal.aborted) return onAbort()
    signal.addEventListener('abort', onAbort, { once: true })
    socket.once('error', reject)
    socket.once('close', () => reject(new Error('closed during the handshake')))
    socket.once('secureConnect', () => {
      signal.removeEventListener('abort', onAbort)
      // A PSK handshake counts as a reused session. The key exchange is required for forward secrecy.
      if (!socket.isSessionReused()) reject(new Error('a certificate instead of the key'))
      else if (!isEphemeral(socket.getEphemeralKeyInfo()))
        reject(new Error('a handshake without a key exchange'))
      else resolve()
    })
  })
}

function isEphemeral(info: EphemeralKeyInfo | object | null): boolean {
  return info !== null && 'name' in info && info.name !== undefined
}

/** Splits long parts and joins short ones: each write costs a system call, and wakes the peer. */
function* slicesOf(chunk: readonly Uint8Array[]): Generator<{ parts: Uint8Array[]; bytes: number }> {
  let slice = { parts: [] as Uint8Array[], bytes: 0 }
  for (const bytes of chunk) {
    for (let from = 0; from < bytes.length; from += SLICE_BYTES) {
      const part = bytes.subarray(from, from + SLICE_BYTES)
      if (slice.bytes + part.length > SLICE_BYTES) {
        yield slice
        slice = { parts: [], bytes: 0 }
      }
      slice.parts.push(part)
      slice.bytes += part.length
    }
  }
  if (slice.bytes > 0) yield slice
}

function socketWire(socket: TLSSocket, events: WireEvents): Wire {
  let sentBytes = 0
  let wake: (() => void) | undefined
  let problem: Error | undefined
  socket.on('end', () => events.onEnd())
  socket.on('error', (error) => {
    problem = error
  })
  socket.on('close', () => {
    events.closed(problem)
    wake?.()
  })
  /** Uses the write callback, because `drain` does not fire below the socket's high-water mark. */
  const writeSlice = (slice: readonly Uint8Array[], limitMs: number): Promise<boolean> =>
    new Promise((resolve) => {
      const finish = (isWritten: boolean): void => {
        clearTimeout(timer)
        wake = undefined
        resolve(isWritten)
      }
      const timer = setTimeout(() => finish(false), limitMs)
      wake = () => finish(true)
      socket.cork()
      for (const [i, part] of slice.entries()) socket.write(part, i === slice.length - 1 ? wake : undefined)
      socket.uncork()
    })

  return {
    get sentBytes() {
      return sentBytes
    },
    async write(chunk, stallMs) {
      for (const { parts, bytes } of slicesOf(chunk)) {
        if (!(await writeSlice(parts, stallMs))) return false
        // checked here, because `closed` comes in a later turn, which a sender in a loop would never reach
        if (socket.destroyed) throw problem ?? new Error('the socket is closed')
        sentBytes += bytes
      }
      return true
    },
    pause: () => void socket.pause(),
    resume: () => void socket.resume(),
    end: (limitMs) =>
      new Promise((resolve, reject) => {
        if (socket.destroyed) return resolve()
        const timer = setTimeout(() => reject(new Error('it did not close')), limitMs)
        socket.once('close', () => {
          clearTimeout(timer)
          resolve()
        })
        socket.destroySoon()
      }),
    destroy(reason) {
      problem ??= reason
      socket.destroy()
    }
  }
}
