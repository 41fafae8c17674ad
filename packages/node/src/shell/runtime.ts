/**
 * The runtime of a node: the services on which every subsystem is built. It depends on none of them.
 * `../runtime.ts` starts it.
 */
import type { CairnError, Core, CoreAction, CoreEvent, Crypto, PeerId, TrustedHeaders } from '@cairn/core'
import type { Store } from '@cairn/store'
import type { Counters } from '../api/counters.ts'
import type { NodeEvent } from '../api/node.ts'
import type { Broadcast } from '../base/broadcast.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { Egress } from '../home/egress-limit.ts'
import type { Home } from '../home/home.ts'
import type { Losses } from '../home/loss-history.ts'
import type { Network } from '../home/network.ts'
import type { CompressionSetting, MinCopiesSetting } from '../home/network-settings.ts'
import type { SetUploadRate } from '../home/upload-rate.ts'
import type { LedgerSync } from '../net/ledger-sync.ts'
import type { PrivateAdmission } from '../net/private-handshake.ts'
import type { RpcResponder } from '../net/rpc.ts'
import type { Send } from '../net/send.ts'
import type { Transport } from '../net/transport-types.ts'
import type { Damage } from './reads.ts'
import type { WallClock } from './surroundings.ts'

export interface Runtime extends Keys, Settings, EventLoop, Lifetime, Diagnostics, Peers, Storage {}

interface Keys {
  readonly id: PeerId
  readonly crypto: Crypto
  /** Signs the claims of refs. */
  readonly claimer: Claimer
  /** The secrets of the encrypted buckets that this node serves. They are cached until a `reload`. */
  readonly secrets: (options?: { reload?: boolean }) => Promise<readonly Uint8Array[]>
  /** Headers of claims whose signature was verified. */
  readonly trusted: TrustedHeaders
}

interface Settings {
  readonly home: Home
  readonly network: Network
  readonly compression: CompressionSetting
  readonly minCopies: MinCopiesSetting
  readonly setUploadRate: SetUploadRate
}

interface EventLoop {
  readonly core: Core
  readonly coreRequests: Map<number, PendingRequest>
  readonly wallClock: WallClock
  dispatch(event: CoreEvent): void
  /** Resolves once the core has processed all events dispatched so far. */
  eventsProcessed(): Promise<void>
  /** Reports foreground traffic, so that repair is throttled. */
  recordForeground(): void
  /** The time of its last call, by `performance.now()`. */
  foregroundAtMs(): number
}

interface Lifetime {
  /** Tracks work that uses the disk, so that shutdown waits for it. So do `fsck` and `leave`. */
  during<T>(work: Promise<T>): Promise<T>
  /** Resolves once the currently tracked work has ended. */
  drained(): Promise<void>
  /** @throws CairnError UNREACHABLE once shutdown has begun */
  usable(): void
  /** Stops the node because of a fatal error. */
  fail(error: CairnError): void
}

interface Diagnostics {
  readonly events: Broadcast<NodeEvent>
  /** Incremented by every subsystem that does such work. */
  readonly counters: Counters
  log(level: 'info' | 'warn' | 'error', text: string): void
  /** A node's display name. */
  nameOf(peer: PeerId): string
  /** Remembers a node's name for the time in which gossip does not report it. */
  recordName(peer: PeerId, name: string | undefined): void
}

interface Peers {
  readonly transport: Transport
  /** Sends a control message to another node. */
  readonly send: Send
  readonly rpcHandlers: Map<string, RpcResponder>
  /** Egress accounting and limits. */
  readonly egress: Egress
  /** Undefined in an open or public network. */
  readonly privateNetwork: PrivateNetwork | undefined
}

interface Storage {
  readonly store: Store
  readonly damage: Damage
  readonly losses: Losses
  /** Reports a change of the store. The core receives the new slot summaries soon. */
  changed(): void
  /** Speeds up the delivery of slot summaries, because a status request needs them. */
  expediteSummaries(): void
  /** A peer has started anti-entropy with the hash `root`. Its message waits for the returned promise. */
  beforeCompare(by: PeerId, root: string): Promise<void> | undefined
  /** Resolves once the core knows of all store changes made before the call. */
  summariesDelivered(): Promise<void>
}

export interface PrivateNetwork extends Pick<PrivateAdmission, 'gatekeeper' | 'refusals'> {
  readonly sync: LedgerSync
  /** The names of the nodes that revocations have taken off the roster during this run. */
  readonly formerNames: Map<PeerId, string>
}

export interface PendingRequest {
  resolve(answer: CoreAnswer): void
  reject(error: CairnError): void
  /** Performs the RPC of a query. Resolves with whether the node answered. */
  call?: ((to: PeerId) => Promise<boolean>) | undefined
}

export type CoreAnswer = Extract<
  CoreAction,
  { type: 'surveyed' | 'inquired' | 'at-risk-listed' | 'queried' | 'challenged' }
>
