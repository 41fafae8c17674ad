/** The interface of the peer transport (`transport.ts`). */
import type { DiscoveryMode, PeerId, Uplink } from '@cairn/core'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import type { Flow } from '../api/flow.ts'
import type { ByteChannel } from '../channels/channel.ts'
import type { Credentials, Network } from '../home/network.ts'
import type { Bulk } from './bulk.ts'
import type { BulkServer } from './bulk-server.ts'
import type { Calls } from './calls.ts'
import type { LaneOptions } from './lane.ts'
import type { Links } from './links.ts'
import type { OwnAddresses } from './own-addresses.ts'
import type { LinkEvents, LinkOptions } from './peers.ts'
import type { PrivateAdmission } from './private-handshake.ts'
import type { RelayRefusal } from './relay-limit.ts'
import type { RelayServerOptions } from './relay-server.ts'
import type { Rpc, RpcResponder } from './rpc.ts'

export interface TransportLimits {
  bulkStallMs: number
  handshakeMs: number
}

export interface TransportEvents extends LinkEvents {
  /** A control frame has arrived. @throws CairnError WRONG_VERSION to refuse a peer that is too old */
  message(peer: PeerId, bytes: Uint8Array): void
  /** A peer was discovered on the LAN. Recently refused peers are omitted. */
  found(peer: PeerId, addresses: string[]): void
  /** This node has reached its owner's limit on volume, and relays no more blocks. */
  relayLimited?: RelayServerOptions['onLimit']
  fetchProgress?: LaneOptions['onFetchProgress']
}

export interface TransportOptions extends Pick<LinkOptions, 'routesTo' | 'observers' | 'isBehindNat'> {
  /** From probes. A handshake takes longer, even in a LAN. */
  shortestRttMs?(peer: PeerId): number | undefined
  privateKey: Ed25519PrivateKey
  listen: readonly string[]
  /** Addresses to advertise instead of those in `listen`. Port 0 stands for the listening port. */
  advertise?: readonly string[] | undefined
  /**
   * The network's credentials: complete, from an invite, or empty. If empty, the first node of an open
   * network supplies them.
   */
  admission: Credentials
  /** Present in a private network. */
  privateAdmission?: PrivateAdmission | undefined
  /**
   * The permissionless network is confined to this machine or LAN, so private addresses are dialled and
   * advertised, as they always are in other networks.
   */
  local?: boolean | undefined
  /** Whether LAN discovery runs continuously. */
  mdns?: boolean
  limits?: Partial<TransportLimits>
  /** Timeout multiplier for connection setup. Default 1. */
  timeoutFactor?: number | undefined
  /** The account of relayed bytes. */
  egress?: RelayServerOptions['egress']
  on: TransportEvents
  bulk: BulkServer
  responderOf?: ((subject: string) => RpcResponder | undefined) | undefined
  /** Replaces the channel that a peer is served on. */
  wrapChannel?: (channel: ByteChannel) => ByteChannel
  /**
   * The TLS bulk port. If 0 or absent, the system chooses one. False disables TLS bulk channels in both
   * directions.
   */
  bulkPort?: number | false | undefined
}

export interface Transport
  extends Pick<Links, 'dial' | 'disconnect' | 'setAddresses' | 'connectedPeers' | 'rttMs' | 'hostOf'>,
    Pick<Links, 'probeAddresses' | 'probePort' | 'canDial' | 'observeHost' | 'reserve' | 'improvePath'>,
    Pick<OwnAddresses, 'lacksAddress' | 'setExternal'>,
    Pick<Bulk, 'sendBlocks' | 'fetchBlocks'>,
    Pick<Calls, 'call'>,
    Pick<Rpc, 'ask'> {
  readonly id: PeerId
  /** The send scheduler of all block transfers. */
  readonly uplink: Uplink
  /** Warnings about the listen and advertise addresses. */
  readonly notes: readonly string[]
  /** The advertised addresses, with `/p2p`. Those that others can use are first. */
  addresses(): string[]
  relayRefusal: RelayRefusal
  /** Resolves once there is a connection to a peer, by any route. @throws CairnError */
  connect(peer: PeerId): Promise<unknown>
  /** Closes the connections to a peer if it does not answer on them. */
  checkPath(peer: PeerId): Promise<void>
  /** The network, once its credentials are complete. */
  network(): Network | undefined
  /** The ports on which this node listens for peers. */
  ports(): number[]
  /** Whether peers are untrusted, so that HTTP URLs are neither accepted from them nor advertised. */
  hasUntrustedPeers(): boolean
  /** Sends a control frame of at most 64 KiB, or 1 MiB in a private network. It may get lost. */
  send(peer: PeerId, bytes: Uint8Array): void
  /**
   * Whether this node may use LAN discovery. Unless `mdns` is set, it requires a non-loopback address and a
   * private network, because an open network admits anyone who discovers it.
   */
  usesDiscovery(): boolean
  /** Sets the discovery mode: query now, only respond, or `off`. With `mdns` the node always does both. */
  discover(how: DiscoveryMode): void
  droppedFrames(): number
  /** Open bulk channels by TLS. The others are libp2p streams. */
  tlsChannels(): { dialled: number; accepted: number }
  flow(): Omit<Flow, 'puttingBytes' | 'repaired' | 'asked'>
  close(): Promise<void>
}
