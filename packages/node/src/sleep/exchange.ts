/**
 * The exchange of inventories and sightings. A node pushes its latest batch to the online nodes. It *pulls*
 * from a peer when they meet, and whenever a push does not continue its copy: it asks for the peer's
 * positions and sightings, and then fetches the batches that it lacks, whoever their origin is.
 */
import {
  blockIdCodec,
  blockIdOf,
  blocksInFlight,
  bool,
  bytes,
  CairnError,
  continues,
  type Decoded,
  encode,
  isAhead,
  list,
  nextSequenceFor,
  optional,
  type PeerId,
  type Position,
  peerIdCodec,
  positionCodec,
  readBatch,
  SIGHTINGS_MAX,
  SIGNED_BATCH_BYTES_MAX,
  SLEEP_NODES_MAX,
  sightingCodec,
  slotOf,
  struct,
  u16
} from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { within } from '../base/within.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, type RpcQuery, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { InventoryTable } from './inventory-table.ts'

type ExchangeDeps = QueryDeps & Pick<Shell, 'network' | 'crypto'>

/** A page is closed at this size, bytes, or at this many batches. */
const PAGE = { bytes: 64 * 1024, batches: 512 }
/** Time for a page on a line of 256 kbit/s that also carries blocks, ms. */
const PAGE_MS = 15_000
/** Blocks in flight that a node reports. A count takes any others for a shortage. */
const IN_FLIGHT_MAX = 16_384

const positions = list(positionCodec, SLEEP_NODES_MAX)
const signedBatch = bytes(SIGNED_BATCH_BYTES_MAX)

const POSITIONS = {
  subject: 'inventory-positions',
  request: struct({
    positions,
    /** The receiver is to publish its changes first, and to report the blocks that it is writing. */
    isCounting: bool,
    /** This pull answers one of the receiver, which must not answer it with another. */
    isReply: bool
  }),
  response: struct({
    positions,
    sightings: list(sightingCodec, SIGHTINGS_MAX),
    inFlight: list(struct({ slot: u16, id: blockIdCodec }), IN_FLIGHT_MAX)
  }),
  workMs: 5_000
}
const BATCHES = {
  subject: 'inventory-batches',
  request: struct({ origin: peerIdCodec, after: optional(positionCodec) }),
  response: struct({ batches: list(signedBatch, PAGE.batches) }),
  workMs: PAGE_MS
}
const PUSH = {
  subject: 'inventory-push',
  request: struct({ batch: optional(signedBatch) }),
  response: NO_CONTENT
}

export type PeerReport = Decoded<typeof POSITIONS.response>
export type PullOptions = Partial<Omit<Decoded<typeof POSITIONS.request>, 'positions'>>

export interface ExchangePorts {
  /** Whether a node belongs to the network, so that its inventory is stored. */
  isMember(id: PeerId): boolean
  sightings(): PeerReport['sightings']
  /** Returns the function that takes the sightings which a peer sends from now on. */
  expectSightings(peer: PeerId): (sightings: PeerReport['sightings']) => void
  /** Resolves once the changes of the store are in this node's inventory. */
  flush(): Promise<unknown>
  /** A peer has batches of this node that this node lacks. */
  onForked(generation: number): void
  onApplied(): void
  /** Runs a pull that nobody waits for. */
  pullLater(peer: PeerId, options: PullOptions): void
}

export interface Exchange {
  /**
   * Undefined if the peer does not serve inventories, because it is still starting.
   * @throws CairnError UNREACHABLE
   */
  pull(peer: PeerId, options?: PullOptions): Promise<PeerReport | undefined>
  /** Works during a shutdown too. @throws CairnError UNREACHABLE */
  push(peer: PeerId): Promise<void>
}

interface State {
  readonly shell: ExchangeDeps
  readonly table: InventoryTable
  readonly ports: ExchangePorts
}

export function serveExchange(shell: ExchangeDeps, table: InventoryTable, ports: ExchangePorts): Exchange {
  const state: State = { shell, table, ports }
  // One at a time, or a node that wakes would fetch the same batches from every peer.
  const fetching = serialQueue()
  const pull: Exchange['pull'] = async (peer, { isCounting = false, isReply = false } = {}) => {
    const onSightings = ports.expectSightings(peer)
    const report = await ask(shell, POSITIONS, peer, { positions: ownPositions(state), isCounting, isReply })
    if (report === undefined) return undefined
    onSightings(report.sightings)
    const ahead = positionsAhead(state, report.positions)
    for (const position of ahead) await fetching(() => fetchBatches(state, peer, position))
    return report
  }
  const pullOnce = coalesce((peer: PeerId) => pull(peer, { isReply: true }))

  serveQuery(shell, POSITIONS, async ({ positions: theirs, isCounting, isReply }, from) => {
    const inFlight = isCounting ? [...blocksInFlight(shell.core.writes)].slice(0, IN_FLIGHT_MAX) : []
    if (isCounting) await ports.flush()
    if (positionsAhead(state, theirs).length > 0 && !isReply) ports.pullLater(from, { isReply: true })
    return {
      positions: ownPositions(state),
      sightings: ports.sightings(),
      inFlight: inFlight.map((key) => ({ slot: slotOf(key), id: blockIdOf(key) }))
    }
  })
  serveQuery(shell, BATCHES, async ({ origin, after }) => ({
    batches: await pageAfter(state, origin, after)
  }))
  serveQuery(shell, PUSH, async ({ batch: signed }, from) => {
    const batch = signed && readBatch(signed, shell.network.id, shell.crypto)
    if (signed && batch?.origin === from && continues(batch, table.sources().get(from))) {
      await table.apply(batch, signed)
      ports.onApplied()
    } else await within(PAGE_MS, pullOnce(from)) // a node that stops waits for its batches to be taken
    return {}
  })
  return {
    pull,
    push: coalesce(async (peer: PeerId) => {
      const own = table.sources().get(shell.id)
      const batch = own && (await table.readBatch(own, own.sequence))
      await shell.transport.ask(peer, PUSH.subject, encode(PUSH.request, { batch }))
    })
  }
}

async function ask<Request, Response>(
  shell: ExchangeDeps,
  query: RpcQuery<Request, Response>,
  peer: PeerId,
  request: Request
): Promise<Response | undefined> {
  const { answers, silent } = await queryNodes(shell, query, request, [peer])
  if (silent.length === 0) return answers.get(peer)
  throw new CairnError('UNREACHABLE', `${shell.nameOf(peer)} did not answer the ${query.subject} request`)
}

function ownPositions({ table }: State): Position[] {
  return [...table.sources().values()]
}

/** Those of a peer's positions from which this node can learn. */
function positionsAhead({ shell, table, ports }: State, theirs: readonly Position[]): Position[] {
  const ahead = theirs.filter((position) => isAhead(position, table.sources().get(position.origin)))
  const own = ahead.find(({ origin }) => origin === shell.id)
  if (own !== undefined) ports.onForked(own.generation)
  return ahead.filter(({ origin }) => origin !== shell.id && ports.isMember(origin))
}

async function fetchBatches({ shell, table, ports }: State, peer: PeerId, target: Position): Promise<void> {
  const { origin } = target
  for (let isAdvancing = true; isAdvancing && isAhead(target, table.sources().get(origin));) {
    const page = await ask(shell, BATCHES, peer, { origin, after: table.sources().get(origin) })
    isAdvancing = false
    for (const signed of page?.batches ?? []) {
      const batch = readBatch(signed, shell.network.id, shell.crypto)
      if (batch.origin === origin && (await table.apply(batch, signed))) isAdvancing = true
    }
    if (isAdvancing) ports.onApplied()
  }
}

async function pageAfter(
  { table }: State,
  origin: PeerId,
  after: Position | undefined
): Promise<Uint8Array[]> {
  const source = table.sources().get(origin)
  if (source === undefined || !isAhead(source, after)) return []
  const page: Uint8Array[] = []
  let pageBytes = 0
  for (let sequence = nextSequenceFor(source, after); sequence <= source.sequence; sequence++) {
    const signed = await table.readBatch(source, sequence)
    if (signed === undefined) break
    pageBytes += signed.length
    if (page.push(signed) === PAGE.batches || pageBytes >= PAGE.bytes) break
  }
  return page
}
