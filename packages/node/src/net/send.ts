/**
 * Encoding and sending of control messages. A message that cannot be encoded is a bug; it is logged and
 * dropped, and the protocol recovers as from any lost message.
 */
import { encodeMessage, MESSAGE_BYTES_MAX, type Message, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'

/** Minimum interval between log lines about dropped messages, ms. */
const LOG_INTERVAL_MS = 60_000

export type Send = (to: PeerId, message: Message) => void

export function createSend(by: {
  send(to: PeerId, bytes: Uint8Array, message: Message): void
  log(level: 'error', text: string): void
  nowMs(): number
}): Send {
  /** The last encoding, cached because a message often goes to several peers in a row. */
  let last: { message: Message; bytes: Uint8Array | undefined } | undefined
  let loggedMs = Number.NEGATIVE_INFINITY
  /** Messages dropped since the last log line. */
  let leftOut = 0

  const logDrop = (message: Message, cause: unknown): void => {
    leftOut++
    if (by.nowMs() < loggedMs + LOG_INTERVAL_MS) return
    const what = `dropped messages that cannot be encoded: ${leftOut}, the last of type "${message.type}"`
    const why = asCairnError(cause).message
    by.log('error', `${what} (${why}). This is a bug in Cairn: please report it`)
    loggedMs = by.nowMs()
    leftOut = 0
  }
  const bytesOf = (message: Message): Uint8Array | undefined => {
    try {
      const bytes = encodeMessage(message)
      if (bytes.length <= MESSAGE_BYTES_MAX) return bytes
      throw new RangeError(`${bytes.length} bytes exceed the limit of ${MESSAGE_BYTES_MAX}`)
    } catch (cause) {
      logDrop(message, cause)
      return undefined
    }
  }
  return (to, message) => {
    if (last?.message !== message) last = { message, bytes: bytesOf(message) }
    if (last.bytes !== undefined) by.send(to, last.bytes, message)
  }
}
