/**
 * TCP hole punching, `/cairn/punch/1`. Over their relayed connection, two nodes swap the outside addresses of
 * fresh ports (`observe.ts`), and agree on a moment. Then both dial from those ports, and nobody listens:
 * each SYN opens its own router for the other's, and TCP completes a simultaneous open. No port is guessed,
 * so this fails behind a router that gives every destination another one.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { CairnError, decode, encode, list, type PeerId, struct, varint } from '@cairn/core'
import type { Connection, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { createSemaphore } from '../base/semaphore.ts'
import { isLoopback, readAddress } from '../channels/address.ts'
import { flagPunched, isRelayed } from '../channels/path-rank.ts'
import { admitOutbound, onlyAdmitted } from './admission.ts'
import { ADDRESS_BYTES_MAX, addressCodec, FAMILIES, type Mapping, observeMappings } from './observe.ts'
import { bestConnection, connectionLost, createPeerCache, DIAL_MS, type LinkState } from './peers.ts'

const PUNCH_PROTOCOL = '/cairn/punch/1'

/**
 * How much later than the other end the opener dials in each round, ms. A router that tracks unsolicited
 * packets is crossed only if its own side dials first.
 */
const OFFSETS_MS = [0, -200, 200]
/** A round lasts this long, which includes one retransmission of the SYN, plus three round trips. */
const ROUND = { ms: 2_000, roundTrips: 3 }
/** Dials in a round. A router that resets the peer's SYN forgets the mapping, so each is repeated at once. */
const DIALS_MAX = 50
/** Timeout of the exchange before a round, ms. It includes the observations of both ends. */
const EXCHANGE_MS = 15_000
/** Limit on the times that the opener may state, ms. */
const STATED_MS_MAX = 5_000
/** A peer chooses what this node dials, so its rounds are limited. An honest one needs nine a minute. */
const ROUNDS_PER_PEER = { max: 12, ms: 60_000 }
/** Punches that this node starts at once, those that wait, and the rounds that it answers at once. */
const PARALLEL = { startedMax: 4, waitingMax: 1_024, answeredMax: 16 }

const offerCodec = list(addressCodec, FAMILIES.length)
const startCodec = struct({ rttMs: varint, delayMs: varint })
const ECHO = Uint8Array.of(0)
const FRAME_BYTES_MAX = 1 + FAMILIES.length * (1 + ADDRESS_BYTES_MAX)

/** A local port, and the peer's outside address in the same family. */
interface Hole {
  localPort: number
  target: Multiaddr
}

/** What both ends have agreed on. The delay counts from now. */
interface Round {
  holes: Hole[]
  rttMs: number
  delayMs: number
}

interface Exchange {
  write(bytes: Uint8Array): Promise<void>
  read(): Promise<Uint8Array>
  signal: AbortSignal
}

export function createPunchLimits(): Pick<LinkState, 'punchPermits' | 'punchRounds'> {
  const { startedMax, waitingMax, answeredMax } = PARALLEL
  return {
    punchPermits: {
      started: createSemaphore(startedMax, { waitingMax }),
      answered: createSemaphore(answeredMax)
    },
    punchRounds: createPeerCache(ROUNDS_PER_PEER.ms)
  }
}

const impossible = (why: string) => new CairnError('UNREACHABLE', `hole punching is impossible: ${why}`)

/** Punches as the opener, and returns the admitted connection. @throws CairnError with the reason */
export async function punch(state: LinkState, id: PeerId, signal: AbortSignal): Promise<Connection> {
  const release = await state.punchPermits.started.acquire(1, signal)
  let hasDialled = false
  try {
    for (const offsetMs of OFFSETS_MS) {
      const round = await proposeRound(state, id, offsetMs, signal)
      hasDialled = true
      const dials = dialHoles(state, round, false, signal)
      const admissions = dials.map(async (dial) => admitOutbound(state, await dial, 'control'))
      const connection = await Promise.any(admissions).catch(() => undefined)
      if (connection === undefined) continue
      state.on.punched?.('succeeded')
      return connection
    }
    throw new CairnError('UNREACHABLE', 'hole punching failed: a router changes ports, or blocks it')
  } catch (cause) {
    if (!signal.aborted) state.on.punched?.(hasDialled ? 'failed' : 'impossible')
    throw cause
  } finally {
    release()
  }
}

async function proposeRound(
  state: LinkState,
  id: PeerId,
  offsetMs: number,
  outer: AbortSignal
): Promise<Round> {
  const connection = bestConnection(state.peers.get(id), 'control')
  if (connection === undefined) throw connectionLost(id)
  const signal = AbortSignal.any([outer, AbortSignal.timeout(state.timeoutFactor * EXCHANGE_MS)])
  try {
    return await exchangeOn(
      await connection.newStream(PUNCH_PROTOCOL, { signal }),
      signal,
      async (exchange) => {
        const holes = await swapAddresses(state, id, exchange)
        const sentMs = performance.now()
        await exchange.write(ECHO)
        await exchange.read()
        const rttMs = Math.min(STATED_MS_MAX, Math.round(performance.now() - sentMs))
        const delayMs = Math.round(rttMs / 2) + offsetMs
        await exchange.write(encode(startCodec, { rttMs, delayMs: Math.max(0, -delayMs) }))
        return { holes, rttMs, delayMs: Math.max(0, delayMs) }
      }
    )
  } catch (cause) {
    throw CairnError.is(cause) ? cause : impossible(`${id} is busy or does not answer`)
  }
}

/** Answers requests to punch. The opener runs the handshake on the new connection, as after any dial. */
export function servePunches(state: LinkState): Promise<void> {
  const answer = async (stream: Stream, id: PeerId, connection: Connection): Promise<void> => {
    const rounds = state.punchRounds.get(id) ?? { count: 0 }
    if (rounds.count++ === 0) state.punchRounds.set(id, rounds)
    const isAllowed = isRelayed(connection) && rounds.count <= ROUNDS_PER_PEER.max
    const release = isAllowed ? state.punchPermits.answered.tryAcquire(1) : undefined
    if (release === undefined) return stream.abort(new Error('no punch now'))
    // The opener learns of every failure itself, and reports it.
    const round = await acceptRound(state, id, stream).catch(() => undefined)
    if (round !== undefined) await Promise.allSettled(dialHoles(state, round, true, state.closing))
    release()
  }
  return state.libp2p.handle(PUNCH_PROTOCOL, onlyAdmitted(state, 'control', answer), {
    maxInboundStreams: OFFSETS_MS.length
  })
}

function acceptRound(state: LinkState, id: PeerId, stream: Stream): Promise<Round> {
  const signal = AbortSignal.any([state.closing, AbortSignal.timeout(state.timeoutFactor * EXCHANGE_MS)])
  return exchangeOn(stream, signal, async (exchange) => {
    const holes = await swapAddresses(state, id, exchange)
    await exchange.read()
    await exchange.write(ECHO)
    const { rttMs, delayMs } = decode(startCodec, await exchange.read())
    return { holes, rttMs: Math.min(STATED_MS_MAX, rttMs), delayMs: Math.min(STATED_MS_MAX, delayMs) }
  })
}

/** The stream is closed without waiting, which would delay the dial. */
async function exchangeOn(
  stream: Stream,
  signal: AbortSignal,
  run: (exchange: Exchange) => Promise<Round>
): Promise<Round> {
  const frames = lpStream(stream, { maxDataLength: FRAME_BYTES_MAX })
  try {
    return await run({
      write: (bytes) => frames.write(bytes, { signal }),
      read: async () => (await frames.read({ signal })).subarray(),
      signal
    })
  } finally {
    stream.close({ signal }).catch((cause) => stream.abort(cause))
  }
}

/** @throws CairnError UNREACHABLE unless both ends have an outside address in one family */
async function swapAddresses(state: LinkState, id: PeerId, exchange: Exchange): Promise<Hole[]> {
  const own = await observeMappings(state, exchange.signal)
  const offer = own.map(({ observed }) => observed)
  await exchange.write(encode(offerCodec, offer))
  const offered = decode(offerCodec, await exchange.read())
  if (own.length === 0 || offered.length === 0) {
    const who = own.length === 0 ? 'this node' : id
    throw impossible(`${who} reaches no node outside its LAN, to learn its address from`)
  }
  const holes = own.flatMap((mapping) => holeOf(state, id, mapping, offered) ?? [])
  if (holes.length === 0) throw impossible('the two nodes have no address family in common')
  return holes
}

function holeOf({ gate }: LinkState, id: PeerId, own: Mapping, offered: readonly string[]): Hole | undefined {
  const family = FAMILIES.find((one) => own.observed.startsWith(one))
  const address = offered.find((one) => /^(\/ip[46]\/)[^/]+\/tcp\/\d+$/.exec(one)?.[1] === family)
  const target = family && address ? readAddress(`${address}/p2p/${id}`) : undefined
  return target && gate.mayDial(target) && !isLoopback(target)
    ? { localPort: own.localPort, target }
    : undefined
}

function dialHoles(
  state: LinkState,
  { holes, rttMs, delayMs }: Round,
  playsListener: boolean,
  signal: AbortSignal
): Promise<Connection>[] {
  return holes.map(async ({ localPort, target }) => {
    await sleep(delayMs, undefined, { signal, ref: false })
    const attempt = new AbortController()
    const giveUp = (): void => attempt.abort()
    let timer = setTimeout(giveUp, ROUND.ms + ROUND.roundTrips * rttMs).unref()
    let dialsLeft = DIALS_MAX
    const onConnected = (): void => {
      dialsLeft = 0
      clearTimeout(timer)
      timer = setTimeout(giveUp, state.timeoutFactor * DIAL_MS).unref()
    }
    const dial = (): Promise<Connection> =>
      state
        .dialFromPort(target, { localPort, playsListener, onConnected, signal: attempt.signal })
        .then(flagPunched, (cause) =>
          --dialsLeft > 0 && !attempt.signal.aborted ? dial() : Promise.reject(cause)
        )
    signal.addEventListener('abort', giveUp)
    return dial().finally(() => {
      clearTimeout(timer)
      signal.removeEventListener('abort', giveUp)
    })
  })
}
