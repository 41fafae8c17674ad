/** The shared context of a running node: core, event loop, store, transport and subsystems. */
import type { CairnError, Core, CoreEvent, Crypto, PeerId, TrustedHeaders } from '@cairn/core'
import type { Store } from '@cairn/store'
import type { NodeEvent } from '../api/node.ts'
import type { Broadcast } from '../base/broadcast.ts'
import type { RoundTrips } from '../base/round-trips.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { Lending } from '../home/egress-limit.ts'
import type { Home } from '../home/home.ts'
import type { Network } from '../home/network.ts'
import type { RpcResponder } from '../net/rpc.ts'
import type { Send } from '../net/send.ts'
import type { Transport } from '../net/transport.ts'
import type {
  Clocks,
  Damage,
  NetworkScrubs,
  NodeMirrors,
  NodeRefs,
  Outside,
  Reads,
  Uploads
} from './subsystems.ts'

export interface Shell {
  readonly id: PeerId
  readonly home: Home
  /** What goes to other members. */
  readonly lending: Lending
  readonly network: Network
  readonly crypto: Crypto
  /** Signs the claims of refs. */
  readonly claimer: Claimer
  /** Of the owners whose encrypted buckets this node serves. */
  readonly secrets: () => Promise<readonly Uint8Array[]>
  readonly core: Core
  readonly store: Store
  readonly transport: Transport
  /** Sends a message to another member. */
  readonly send: Send
  /** Who answers the questions of other members, by subject. */
  readonly answerers: Map<string, RpcResponder>
  readonly uploads: Uploads
  readonly reads: Reads
  readonly damage: Damage
  readonly clocks: Clocks
  readonly outside: Outside
  readonly scrubs: NetworkScrubs
  readonly refs: NodeRefs
  readonly mirrors: NodeMirrors
  readonly events: Broadcast<NodeEvent>
  readonly roundTrips: RoundTrips
  /** Headers of claims whose signature was verified. */
  readonly trusted: TrustedHeaders
  /** Callers that wait for answers of the members, by the number of their request. */
  readonly asked: Map<number, Asking>
  dispatch(event: CoreEvent): void
  /** Resolves once the core has taken everything that was dispatched before the call. */
  taken(): Promise<void>
  /** Somebody's read or write is being served, so repair should leave room. */
  served(): void
  /** The store has changed. The core soon hears what. */
  changed(): void
  /** Somebody asks how safe the data is, so the core should hear soon what has changed. */
  hasten(): void
  /** Another member compares with us, and its hash is `root`. Its message waits for what this returns. */
  compared(by: PeerId, root: string): Promise<void> | undefined
  /** Resolves once the core knows everything that changed on disk before the call. */
  told(): Promise<void>
  /** Work that uses the disk. A stop waits for it. */
  during<T>(work: Promise<T>): Promise<T>
  /** Resolves once the present work has ended. */
  settled(): Promise<void>
  /** @throws CairnError UNREACHABLE once the node was told to stop */
  usable(): void
  /** A member's name, as people know it. */
  nameOf(peer: PeerId): string
  log(level: 'info' | 'warn' | 'error', text: string): void
  /** Something broke that must not: the node stops. */
  fail(error: CairnError): void
}

export interface Asking {
  resolve(answer: Answered): void
  reject(error: CairnError): void
}

export type Answered = Extract<
  import('@cairn/core').CoreAction,
  { type: 'surveyed' } | { type: 'inquired' } | { type: 'doomed' } | { type: 'challenged' }
>
