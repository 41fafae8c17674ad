/** Opening and serving the libp2p streams of admitted connections. */
import { CairnError, type PeerId } from '@cairn/core'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import type { ByteChannel } from '../channels/channel.ts'
import { type Parts, STREAMS_A_PROTOCOL_MAX } from '../channels/libp2p.ts'
import { streamChannel } from '../channels/stream.ts'
import { CONTROL_PROTOCOL } from './control.ts'
import type { Role } from './handshake.ts'
import type { Links } from './links.ts'

export const BULK_PROTOCOL = '/cairn/bulk/1'
export const PROTOCOLS: Record<Role, string> = { control: CONTROL_PROTOCOL, bulk: BULK_PROTOCOL }

interface Rejections {
  /** A peer violated a protocol. */
  rejected(who: string, error: CairnError): void
}

export async function openChannel(
  links: Links,
  peer: PeerId,
  { role, stallMs }: { role: Role; stallMs: number }
): Promise<ByteChannel> {
  const connection = await links.connection(peer, role)
  const channel = streamChannel(await openStream(connection, role, peer), peer, { stallMs })
  if (role === 'bulk') closeWhenUnused(connection, channel)
  return channel
}

async function openStream(connection: Connection, role: Role, peer: PeerId): Promise<Stream> {
  try {
    return await connection.newStream(PROTOCOLS[role], { maxOutboundStreams: STREAMS_A_PROTOCOL_MAX })
  } catch (cause) {
    throw new CairnError('UNREACHABLE', `lost the connection to ${peer}`, { cause })
  }
}

/** Caches one channel per peer, and reopens it after it ends. */
export function keptChannels(
  open: (peer: PeerId) => Promise<ByteChannel>
): (peer: PeerId) => Promise<ByteChannel> {
  const channels = new Map<PeerId, ByteChannel>()
  return async (peer) => {
    const kept = channels.get(peer)
    if (kept !== undefined && !kept.gone.aborted) return kept
    const channel = await open(peer)
    channels.set(peer, channel)
    channel.gone.addEventListener('abort', () => {
      if (channels.get(peer) === channel) channels.delete(peer)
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

interface InboundContext {
  role: Role
  links: Links
  on: Rejections
  stallMs: number
  serve(peer: PeerId, channel: ByteChannel): Promise<void>
}

/** Serves a stream that a peer opened, if its connection was admitted for that role. */
export async function serveStream(
  stream: Stream,
  connection: Connection,
  how: InboundContext
): Promise<void> {
  const role = await how.links.roleOf(connection)
  if (role !== how.role) return stream.abort(new Error('not admitted'))
  const peer = connection.remotePeer.toString() as PeerId
  const channel = streamChannel(stream, peer, { stallMs: how.stallMs })
  await serveUntilEnd(peer, channel, how.serve, how.on)
}

export async function serveUntilEnd(
  peer: PeerId,
  channel: ByteChannel,
  serve: (peer: PeerId, channel: ByteChannel) => Promise<void>,
  on: Rejections
): Promise<void> {
  try {
    await serve(peer, channel)
    await channel.close()
  } catch (cause) {
    channel.abort(cause as Error)
    if (CairnError.is(cause, 'BAD_MESSAGE')) on.rejected(peer, cause)
  }
}

export type Offer = (
  protocol: string,
  maxInboundStreams: number,
  answer: (stream: Stream, connection: Connection) => Promise<void>
) => Promise<void>

export const peerOf = ({ remotePeer }: Connection) => remotePeer.toString() as PeerId

/** Registers protocols that are served only on admitted control connections. */
export function offerTo(libp2p: Libp2p<Parts>, { roleOf }: Links): Offer {
  return (protocol, maxInboundStreams, answer) =>
    libp2p.handle(
      protocol,
      async (stream, connection) => {
        if ((await roleOf(connection)) === 'control') await answer(stream, connection)
        else stream.abort(new Error('not admitted'))
      },
      { maxInboundStreams }
    )
}
