/** Opening and serving the libp2p streams of admitted connections. */
import { CairnError, type PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import type { ByteChannel } from '../channels/channel.ts'
import { STREAMS_PER_PROTOCOL_MAX } from '../channels/libp2p.ts'
import { streamChannel } from '../channels/stream.ts'
import { CONTROL_PROTOCOL } from './control.ts'
import type { Role } from './handshake.ts'
import type { Links } from './links.ts'
import { connectionLost, type LinkEvents } from './peers.ts'

export const BULK_PROTOCOL = '/cairn/bulk/1'
/** The bulk protocol on the control connection, for small requests. */
export const SMALL_BULK_PROTOCOL = '/cairn/small-bulk/1'
export const PROTOCOLS: Record<Role, string> = { control: CONTROL_PROTOCOL, bulk: BULK_PROTOCOL }

export async function openChannel(
  links: Links,
  peer: PeerId,
  role: Role,
  { stallMs, protocol = PROTOCOLS[role] }: { stallMs: number; protocol?: string }
): Promise<ByteChannel> {
  const connection = await links.connection(peer, role)
  const stream = await connection
    .newStream(protocol, { maxOutboundStreams: STREAMS_PER_PROTOCOL_MAX })
    .catch((cause) => Promise.reject(connectionLost(peer, cause)))
  const channel = streamChannel(stream, peer, { stallMs })
  if (links.roleOf(connection) === 'bulk') closeWhenUnused(connection, channel)
  return channel
}

/** Caches one channel per peer. Reopens it after it ends, and when there is a better path. */
export function cacheChannels(
  open: (peer: PeerId) => Promise<ByteChannel>,
  pathGeneration: Links['pathGeneration']
): (peer: PeerId) => Promise<ByteChannel> {
  const channels = new Map<PeerId, { channel: ByteChannel; generation: number }>()
  return async (peer) => {
    const generation = pathGeneration(peer)
    const cached = channels.get(peer)
    if (cached !== undefined && !cached.channel.gone.aborted) {
      if (cached.generation === generation) return cached.channel
      channels.delete(peer)
      void cached.channel.close()
    }
    const channel = await open(peer)
    channels.set(peer, { channel, generation })
    channel.gone.addEventListener('abort', () => {
      if (channels.get(peer)?.channel === channel) channels.delete(peer)
    })
    return channel
  }
}

function closeWhenUnused(connection: Connection, channel: ByteChannel): void {
  channel.gone.addEventListener('abort', () => {
    if (connection.status !== 'open' || connection.streams.length > 0) return
    connection.close().catch((cause) => connection.abort(cause))
  })
}

export async function serveUntilEnd(
  peer: PeerId,
  channel: ByteChannel,
  serve: (peer: PeerId, channel: ByteChannel) => Promise<void>,
  on: Pick<LinkEvents, 'rejected'>
): Promise<void> {
  try {
    await serve(peer, channel)
    await channel.close()
  } catch (cause) {
    channel.abort(cause as Error)
    if (CairnError.is(cause, 'BAD_MESSAGE')) on.rejected(peer, cause)
  }
}
