/**
 * Connections to other members. They are dialled when needed (`dials.ts`), and nothing is said on them before
 * a hello admits them (`handshake.ts`). One is for control, one for bulk. A peer is connected from its first
 * admitted connection to the end of its last.
 */
import type { CairnError, PeerId } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { perHost } from '../channels/host-limit.ts'
import type { Role } from './admission.ts'
import { canDial, connectionTo, dialAny, hostOf, reachAnew, reaches } from './dials.ts'
import { answerHello, awaitHello, roleOf } from './handshake.ts'
import { countOf, createRefusals, type LinkOptions, refusedBy, type State, setAddresses } from './peers.ts'

export const HELLO_MS = 5_000

/** Inbound connections of one host that have said no hello yet. */
const STRANGERS_OF_HOST_MAX = 128

export interface Links {
  /**
   * Connects, says hello, and resolves with the peer's id. With `peer`, one that was refused lately is not
   * tried again. Without it a person asks, and every address is tried.
   * @throws CairnError
   */
  dial(addresses: readonly string[], peer?: PeerId): Promise<PeerId>
  /** Dials a peer anew, though it may be connected. Resolves with the address that worked, if one did. */
  reach(peer: PeerId, addresses: readonly string[]): Promise<string | undefined>
  /** An admitted connection for a role. Dials if there is none. @throws CairnError UNREACHABLE and more */
  connection(peer: PeerId, role: Role): Promise<Connection>
  /** `isHidden`: nobody can dial it, so it is asked to dial this node whenever there is something to say. */
  setAddresses(peer: PeerId, addresses: readonly string[], isHidden?: boolean): void
  isHidden(peer: PeerId): boolean
  /** Whether a peer can be dialled at its addresses, whatever connections there are. */
  canDial(peer: PeerId): Promise<boolean>
  /** Ends all connections to a peer. The next frame dials again. */
  disconnect(peer: PeerId): void
  connectedPeers(): PeerId[]
  rttMs(peer: PeerId): number | undefined
  /**
   * The role that a connection was admitted for; undefined if it was not. Waits for a hello of this node's.
   */
  roleOf(connection: Connection): Promise<Role | undefined>
  /** Answers a hello. */
  greeted(stream: Stream, connection: Connection): Promise<void>
  /** Where a connected peer is, as this node sees it. */
  hostOf(peer: PeerId): string | undefined
  /** Whether a connected peer is reached by a new connection to this port of where it is. */
  reaches(peer: PeerId, port: number): Promise<boolean>
  /** The reason if this peer was refused a short while ago. */
  refused(peer: PeerId): CairnError | undefined
  close(): void
}

export function createLinks(options: LinkOptions): Links {
  const { patience = 1, helloMs } = options
  const state: State = {
    ...options,
    patience,
    helloMs: patience * helloMs,
    peers: new Map(),
    dials: new Map(),
    admitted: new WeakMap(),
    greetings: new WeakMap(),
    refusals: createRefusals(),
    strangers: new Map(),
    ofHost: perHost(STRANGERS_OF_HOST_MAX),
    closed: false
  }
  const { peers } = state
  options.libp2p.addEventListener('connection:open', ({ detail }) => awaitHello(state, detail))
  return {
    dial: (addresses, expected) => dialAny(state, addresses, expected),
    reach: (id, addresses) => reachAnew(state, id, addresses),
    connection: (id, role) => connectionTo(state, id, role),
    setAddresses(id, addresses, isHidden = false) {
      setAddresses(state, id, addresses)
      const peer = peers.get(id)
      if (peer !== undefined) peer.isHidden = isHidden
    },
    isHidden: (id) => peers.get(id)?.isHidden === true,
    canDial: (id) => canDial(state, id),
    disconnect(id) {
      const { control = [], bulk = [] } = peers.get(id)?.connections ?? {}
      for (const connection of [...control, ...bulk]) connection.abort(new Error('given up'))
    },
    connectedPeers: () => [...peers].filter(([, peer]) => countOf(peer) > 0).map(([id]) => id),
    rttMs: (id) => peers.get(id)?.rttMs,
    roleOf: (connection) => roleOf(state, connection),
    greeted: (stream, connection) => answerHello(state, stream, connection),
    hostOf: (id) => hostOf(state, id),
    reaches: (id, port) => reaches(state, id, port),
    refused: (id) => refusedBy(state, id),
    close() {
      state.closed = true
    }
  }
}
