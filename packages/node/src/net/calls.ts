/**
 * RPC on a lane, for the requests that every S3 write and read makes. It costs far less CPU than a libp2p
 * stream. While the lane is not open or is silent, requests take the control connection. Between sites the
 * lane is itself a stream of that connection, and stays open, so that no request waits for a handshake.
 */
import { freeNow } from '@cairn/blocks/hashing'
import { CairnError, type PeerId } from '@cairn/core'
import type { ByteChannel } from '../channels/channel.ts'
import { encodeHeader, type Message, malformed, readContent, reasonOf } from '../channels/frame.ts'
import { type Lane, type LaneOptions, openLane } from './lane.ts'
import type { Rpc, RpcResponder } from './rpc.ts'

/** Memory for one peer's unanswered requests, bytes, and the least that one counts for. */
const SERVING_BYTES_MAX = 32 * 1024 * 1024
const CALL_BYTES_MIN = 64 * 1024

/** A lane that answers nothing for this long is bypassed, ms. TCP may take minutes to resume after a cut. */
const SILENT_MS = 1_000

interface CallLane extends Lane {
  repliedMs: number
}

/** By peer and generation of its path. */
type Lanes = Map<string, CallLane | 'opening'>

export interface Calls {
  /** Like `Rpc.ask`. */
  call: Rpc['ask']
  close(): void
}

export function createCalls(
  options: LaneOptions & { fallback: Rpc['ask']; isDistant(peer: PeerId): boolean }
): Calls {
  /** A peer may need both kinds in turn, because the first measurements overstate its distance. */
  const [near, distant]: [Lanes, Lanes] = [new Map(), new Map()]
  const closing = new AbortController()
  const stop = (lane: Lane) => lane.channel.abort(new CairnError('UNREACHABLE', 'this node is stopping'))
  const open = (lanes: Lanes, key: string, peer: PeerId): void => {
    const forget = () => void lanes.delete(key)
    lanes.set(key, 'opening')
    const isSmall = lanes === distant
    // The request that goes the other way reports why the peer is unreachable.
    openLane(peer, options, { signal: closing.signal, isPush: false, isSmall }).then((lane) => {
      if (closing.signal.aborted) stop(lane)
      if (lane.channel.gone.aborted) return forget()
      lanes.set(key, Object.assign(lane, { repliedMs: 0 }))
      lane.channel.gone.addEventListener('abort', forget)
    }, forget)
  }
  return {
    call(peer, subject, content) {
      const lanes = options.isDistant(peer) ? distant : near
      const key = `${peer} ${options.pathGeneration(peer)}`
      const lane = lanes.get(key)
      if (lane === undefined && !closing.signal.aborted) open(lanes, key, peer)
      return typeof lane === 'object' && (lanes === distant || !isSilent(lane))
        ? callOn(lane, subject, content)
        : options.fallback(peer, subject, content)
    },
    close() {
      closing.abort()
      for (const lane of [...near.values(), ...distant.values()]) if (lane !== 'opening') stop(lane)
    }
  }
}

/** Without further sends, the lane's stall timeout then closes it. */
function isSilent({ pending, repliedMs }: CallLane): boolean {
  const [oldest] = pending.values()
  return oldest !== undefined && performance.now() > Math.max(oldest.lastMessageMs, repliedMs) + SILENT_MS
}

function callOn(lane: CallLane, subject: string, content: Uint8Array): Promise<Uint8Array | undefined> {
  const { channel, pending, peer } = lane
  const id = lane.nextId++
  return new Promise((resolve, reject) => {
    const fail = (cause: unknown): void => {
      pending.delete(id)
      reject(new CairnError('UNREACHABLE', `${peer} did not answer the ${subject} request`, { cause }))
    }
    pending.set(id, {
      busy: false,
      lastMessageMs: performance.now(),
      fail,
      async receive(message) {
        lane.repliedMs = performance.now()
        if (message.type === 'failed') return fail(message.reason)
        if (message.type !== 'reply') throw malformed('a response that matches no call')
        const reply = await readContent(channel, message.size)
        pending.delete(id)
        resolve(reply.length === 0 ? undefined : reply)
      }
    })
    channel.send([encodeHeader({ type: 'call', id, subject, size: content.length }), content]).catch(fail)
  })
}

/**
 * Returns a function that reads the content of a call from the channel, and answers in the background.
 * A responder must copy what it retains, as `decode` does.
 */
export function callServer(
  channel: ByteChannel,
  from: PeerId,
  responderOf: (subject: string) => RpcResponder | undefined
): (header: Message & { type: 'call' }) => Promise<void> {
  let servingBytes = 0
  const replyTo = async (id: number, subject: string, content: Uint8Array): Promise<Uint8Array[]> => {
    const cost = Math.max(content.length, CALL_BYTES_MIN)
    servingBytes += cost
    try {
      if (servingBytes > SERVING_BYTES_MAX) throw new CairnError('BUSY', 'too many concurrent requests')
      // An empty reply means that the subject is unsupported.
      const reply = (await responderOf(subject)?.(from, content)) ?? new Uint8Array()
      return [encodeHeader({ type: 'reply', id, size: reply.length }), reply]
    } catch (cause) {
      return [encodeHeader({ type: 'failed', id, reason: reasonOf(cause) })]
    } finally {
      servingBytes -= cost
    }
  }
  return async ({ id, subject, size }) => {
    const content = await readContent(channel, size)
    replyTo(id, subject, content)
      .then(channel.send)
      .then(() => freeNow(content))
      .catch(channel.abort)
  }
}
