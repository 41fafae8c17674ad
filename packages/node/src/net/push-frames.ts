/** The frames of a push: their size, and the sending of one until it is answered. */
import type { PeerId } from '@cairn/core'
import {
  encodeEntries,
  encodeForward,
  encodePacked,
  entryBytes,
  FRAME_ENTRIES_MAX,
  type Message,
  malformed,
  type OutEntry,
  savedBytesOf
} from '../channels/frame.ts'
import { type Answer, frameCost, NO_PROOFS_FROM } from './bulk-server.ts'
import type { Lane, Pending } from './lane.ts'

/**
 * Maximum size of a pushed frame: three 1 MiB chunks with their claims. Each frame costs one sync, one
 * signature and one acknowledgement. The credit allows about five, which keeps disk and link busy.
 */
export const PUSH_FRAME_BYTES = 3.25 * 1024 * 1024

export interface SendOptions {
  signal?: AbortSignal
  /** Requests no receipt. */
  unsigned?: boolean
  /** Sends only the claims, and has the peer fetch the bytes from this node. */
  forwarder?: PeerId | undefined
  /** Called regularly while the transfer moves or waits for this node's uplink. */
  onProgress?(writtenBytes: number): void
  /** Called for each frame, with its items and their receipt, as they become durable. */
  onAnswer(answer: Answer): void
}

interface Frame {
  entries: OutEntry[]
  bytes: number
  cost: number
  writtenBytes: number
  /** What packing its proofs has saved. */
  unsentProofBytes: number
}

export function sumOf(frames: readonly Frame[], field: 'bytes' | 'writtenBytes'): number {
  return frames.reduce((sum, frame) => sum + frame[field], 0)
}

interface PushOptions extends Pick<SendOptions, 'forwarder' | 'onAnswer'> {
  signal: AbortSignal
  unsigned: boolean
  isSmall: boolean
  onProgress(): void
}

export function* framesOf(entries: readonly OutEntry[]): Generator<Frame> {
  let frame: OutEntry[] = []
  let size = 0
  for (const entry of entries) {
    const bytes = entryBytes(entry)
    if (frame.length === FRAME_ENTRIES_MAX || (frame.length > 0 && size + bytes > PUSH_FRAME_BYTES)) {
      yield frameOf(frame, size)
      frame = []
      size = 0
    }
    frame.push(entry)
    size += bytes
  }
  yield frameOf(frame, size)
}

function frameOf(entries: OutEntry[], bytes: number): Frame {
  return { entries, bytes, cost: frameCost(bytes), writtenBytes: 0, unsentProofBytes: 0 }
}

/** The bytes that follow the header of a frame that was pushed. */
export function sentBytesOf({ bytes, entries, unsentProofBytes }: Frame): number {
  return bytes - savedBytesOf(entries) - unsentProofBytes
}

function encodeFrame(id: number, frame: Frame, forwarder: PeerId | undefined): Uint8Array[] {
  const { entries } = frame
  const parts = encodePacked(id, entries, forwarder)
  if (parts === undefined)
    return forwarder === undefined
      ? encodeEntries('push', id, entries)
      : encodeForward(id, entries, forwarder)
  const proofBytes = entries.flatMap(({ proofs }) => proofs).reduce((sum, { length }) => sum + length, 0)
  frame.unsentProofBytes = proofBytes - (parts[1] as Uint8Array).length
  return parts
}

/**
 * Sends one frame and waits for its acknowledgement, which returns the frame's credit even after an abort. An
 * aborted call settles only when the send has finished, because the bytes are in use until then. A frame that
 * has not started is not sent.
 */
export function pushFrame(
  lane: Lane,
  frame: Frame,
  { signal, unsigned, isSmall, forwarder, onProgress, onAnswer }: PushOptions
): Promise<void> {
  const id = lane.nextId++ + (unsigned ? NO_PROOFS_FROM : 0)
  return new Promise((resolve, reject) => {
    const rejectAfterSend = (error: unknown): void => void sending.then(() => reject(error))
    const onAbort = (): void => rejectAfterSend(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    const settle = (act: () => void): void => {
      signal.removeEventListener('abort', onAbort)
      lane.pending.delete(id)
      lane.pushCredit.give(frame.cost)
      act()
    }
    const progress = (writtenBytes: number): void => {
      frame.writtenBytes = writtenBytes
      pending.lastMessageMs = performance.now()
      onProgress()
    }
    const pending: Pending = {
      busy: true, // while queued for sending
      ...(forwarder !== undefined && { onWorking: () => progress(frame.writtenBytes) }),
      lastMessageMs: performance.now(),
      receive(message) {
        if (message.type !== 'answer' || message.outcomes.length !== frame.entries.length) {
          throw malformed('a response that matches no push')
        }
        const answer = answerOf(frame, message)
        settle(() => {
          if (!signal.aborted) attempt(() => onAnswer(answer), resolve, reject)
        })
      },
      fail: (error) => settle(() => rejectAfterSend(error))
    }
    let isWanted = true
    const parts = (): readonly Uint8Array[] => {
      isWanted = !signal.aborted
      return isWanted ? encodeFrame(id, frame, forwarder) : []
    }
    const sent = (): void => {
      frame.writtenBytes = sentBytesOf(frame)
      pending.busy = false
      pending.lastMessageMs = performance.now()
      if (!isWanted) pending.fail(signal.reason)
    }
    lane.pending.set(id, pending)
    const hints = { priority: isSmall ? 'small' : 'large', onProgress: progress } as const
    const sending = lane.channel.send(parts, hints).then(sent, (cause) => lane.pending.get(id)?.fail(cause))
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
