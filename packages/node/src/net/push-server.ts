/** Serving of pushed and forwarded frames. Each is answered once its blocks are durable. */
import { blockBuffers } from '@cairn/store'
import type { Release } from '../base/semaphore.ts'
import {
  bytesOf,
  creditOf,
  encodeHeader,
  type Message,
  malformed,
  type OutEntry,
  proofBytesOf,
  readEntries,
  reasonOf
} from '../channels/frame.ts'
import {
  type Answer,
  frameCost,
  NO_PROOFS_FROM,
  PUSH_CREDIT_BYTES,
  reportWorking,
  type Session
} from './bulk-session.ts'

type Push = Message & { type: 'push' | 'forward' }

export async function readPush(session: Session, push: Push): Promise<void> {
  const { entries: listing, packedBytes } = push
  const { channel, budgets } = session
  const bytes = creditOf(listing)
  const cost = frameCost(push.type === 'forward' ? push.bytes : bytes)
  session.unacknowledgedBytes += cost
  if (session.unacknowledgedBytes > PUSH_CREDIT_BYTES) throw malformed('more than the credit allows')
  await budgets.receiving.take(bytes, channel.gone)
  try {
    const entries = await readEntries(channel, listing, packedBytes)
    budgets.receivedBytes +=
      bytesOf(listing) - (packedBytes === undefined ? 0 : proofBytesOf(listing) - packedBytes)
    void answerPush(session, push, { entries, cost }).finally(() => budgets.receiving.give(bytes))
  } catch (cause) {
    budgets.receiving.give(bytes)
    throw cause
  }
}

async function answerPush(
  session: Session,
  push: Push,
  { entries, cost }: { entries: OutEntry[]; cost: number }
): Promise<void> {
  const { id } = push
  const { items, receipt } = await receive(session, push, entries)
  const outcomes = items.map(({ outcome, reason }) => ({
    outcome,
    reason: reason === undefined ? undefined : reasonOf(reason)
  }))
  session.unacknowledgedBytes -= cost // before the answer, because the peer may use the credit at once
  try {
    await session.channel.send([encodeHeader({ type: 'answer', id, outcomes, receipt })])
  } catch {
    // The stream is gone. The blocks stay stored, and the sender retries.
  }
}

async function store({ server, from }: Session, id: number, entries: OutEntry[]): Promise<Answer> {
  try {
    return await server.receive(from, entries, id < NO_PROOFS_FROM)
  } finally {
    for (const { bytes } of entries) if (bytes !== undefined) blockBuffers.give(bytes)
  }
}

/** A block that the forwarder does not deliver is answered as absent, and the writer then sends it itself. */
async function storeForwarded(
  session: Session,
  push: Push & { type: 'forward' },
  claims: OutEntry[]
): Promise<Answer> {
  const { budgets, channel, server } = session
  const stopWorking = reportWorking(session, push.id, () => true)
  let release: Release | undefined
  try {
    release = await budgets.forwarded.acquire(push.bytes, channel.gone)
    const entries = (await server.fetchForwarded?.(claims, push, channel.gone)) ?? claims
    stopWorking()
    return await store(session, push.id, entries)
  } finally {
    stopWorking()
    release?.()
  }
}

async function receive(session: Session, push: Push, entries: OutEntry[]): Promise<Answer> {
  try {
    const answer = await (push.type === 'forward'
      ? storeForwarded(session, push, entries)
      : store(session, push.id, entries))
    if (answer.items.length === entries.length) return answer
    throw new RangeError(`${answer.items.length} outcomes for ${entries.length} entries`)
  } catch (cause) {
    return { items: entries.map(({ key }) => ({ key, outcome: 'failed', reason: reasonOf(cause) })) }
  }
}
