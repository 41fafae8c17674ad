/** One request for blocks on a lane, with credit-based flow control. */
import { type BlockKey, CairnError } from '@cairn/core'
import { creditOf, encodeHeader, malformed, type OutEntry, readEntries } from '../channels/frame.ts'
import { NO_PROOFS_FROM, WANT_CREDIT_BYTES, type WantType } from './bulk-server.ts'
import type { Lane, Pending } from './lane.ts'

/** Credit is returned in steps of a quarter of the window, to keep credit frames rare. */
const CREDIT_STEP_BYTES = WANT_CREDIT_BYTES / 4

export interface FetchedBlock extends Pick<OutEntry, 'uncompressedSize'> {
  key: BlockKey
  /** Absent if the peer does not have it. The caller must verify the bytes. */
  bytes?: Uint8Array
  proofs: readonly Uint8Array[]
}

/** Called once per key, in any order. The returned promise applies backpressure to the sender. */
export type BlockConsumer = (block: FetchedBlock) => void | Promise<void>

interface BlockRequest {
  signal: AbortSignal
  type: WantType
  withoutClaims: boolean
  onBlock: BlockConsumer
  onWorking(): void
}

/** Requests keys and delivers the responses, within the credit of one request. */
export async function requestBlocks(
  lane: Lane,
  keys: readonly BlockKey[],
  { signal, type, withoutClaims, onBlock, onWorking }: BlockRequest
): Promise<void> {
  const id = lane.nextId++ + (withoutClaims ? NO_PROOFS_FROM : 0)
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
