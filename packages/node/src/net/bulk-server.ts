/**
 * Server side of `/cairn/bulk/1`. It acknowledges each pushed frame once it is durable, and sends requested
 * blocks within the requester's credit. Memory is bounded per peer and in total; exceeding the credit is a
 * protocol violation.
 */
import type { PeerId } from '@cairn/core'
import type { ByteChannel } from '../channels/channel.ts'
import { ACCEPTS_PACKED_ID, encodeHeader, type Message, malformed, readMessage } from '../channels/frame.ts'
import type { BulkServer, ServerBudgets, Session } from './bulk-session.ts'
import { readPush } from './push-server.ts'
import type { ScheduledChannel } from './scheduled-channel.ts'
import { addCredit, cancelWant, startWant } from './want-server.ts'

export * from './bulk-session.ts'

/** Serves one stream until it ends. @throws CairnError BAD_MESSAGE, or UNREACHABLE when it was lost */
export async function serveBulk(
  channel: ByteChannel,
  from: PeerId,
  {
    onCall,
    reports,
    ...shared
  }: {
    server: BulkServer
    budgets: ServerBudgets
    reports?: Pick<ScheduledChannel, 'startReports' | 'onReport'>
    onCall?(header: Message & { type: 'call' }): Promise<void>
  }
): Promise<void> {
  const session: Session = {
    channel,
    from,
    ...shared,
    wants: new Map(),
    unacknowledgedBytes: 0,
    isReported: false
  }
  try {
    let next = await readMessage(channel)
    if (next?.type === 'open' && reports !== undefined) {
      session.isReported = true
      reports.startReports(next.sender === 'server' ? 'sender' : 'receiver')
      if (next.sender === 'client')
        channel.send([encodeHeader({ type: 'working', id: ACCEPTS_PACKED_ID })]).catch(channel.abort)
      next = await readMessage(channel)
    }
    for (; next !== undefined; next = await readMessage(channel)) {
      if (next.type === 'push' || next.type === 'forward') await readPush(session, next)
      else if ('keys' in next) startWant(session, next)
      else if (next.type === 'report') reports?.onReport(next)
      else if (next.type === 'call' && onCall !== undefined) await onCall(next)
      else if (next.type === 'credit') addCredit(session, next.id, next.bytes)
      else if (next.type === 'cancel') cancelWant(session, next.id)
      else throw malformed(`unexpected "${next.type}" sent to the server`)
    }
  } finally {
    for (const id of [...session.wants.keys()]) cancelWant(session, id)
  }
}
