/** Reading of several nodes' wall clocks, for retentions and dates. `agreeOnTime` decides what they prove. */
import {
  type AgreedTime,
  agreeOnTime,
  CairnError,
  decode,
  EARLIEST_TIME_MS,
  encode,
  isOnline,
  members,
  nearestAgreedTime,
  type PeerId,
  timeIfSlow,
  varint
} from '@cairn/core'
import { within } from '../base/within.ts'
import type { Shell } from '../shell/shell.ts'
import { CLOCK_SUBJECT } from './clock-skew.ts'

export type PeerClocksDeps = Pick<Shell, 'id' | 'core' | 'transport'>

/** Peers whose clocks are read. With this node's own, the median of five survives two wrong clocks. */
const PEERS_MAX = 4
/** Wait for a peer's answer, ms. */
const REPLY_TIMEOUT_MS = 5_000
/** Wait for the other peers after the first has answered, ms. A cut link must not stall writes. */
const GRACE_MS = 200
/** How long a reading is advanced by the monotonic clock before the peers are asked again, ms. */
const READING_MS = 10_000
/** A write that is dated by the reading waits this long for it, and a missing one is retried as often, ms. */
const DATING_MS = 1_000

export interface PeerClocks {
  /** @throws CairnError CLOCK_UNCONFIRMED */
  agreedTime(): Promise<AgreedTime>
  /** The time of the majority if this node's clock is far behind it. Otherwise, or if unknown, undefined. */
  timeIfSlow(): Promise<number | undefined>
  /** If not, the agreed time is this node's own. */
  hasPeers(): boolean
}

/** Several nodes may boot in 1970 together. What they dated would expire as soon as their clocks are set. */
function unlessLost(offsets: AgreedTime): AgreedTime {
  if (offsets.latestMs + performance.now() >= EARLIEST_TIME_MS) return offsets
  throw new CairnError('CLOCK_UNCONFIRMED', "most nodes' clocks show a date before this version of Cairn", {
    hint: 'set their clocks, or turn on their time synchronisation (NTP)'
  })
}

export function serveClock({ rpcHandlers }: Pick<Shell, 'rpcHandlers'>): void {
  rpcHandlers.set(CLOCK_SUBJECT, async () => encode(varint, Math.max(0, Date.now())))
}

/**
 * The time by which something may end: a majority of the clocks has reached it. Undefined if the network has
 * other nodes, and none of them answers.
 */
export async function confirmedTimeMs(shell: PeerClocksDeps): Promise<number | undefined> {
  try {
    return (await createPeerClocks(shell).agreedTime()).earliestMs
  } catch (error) {
    if (CairnError.is(error, 'CLOCK_UNCONFIRMED')) return undefined
    throw error
  }
}

/** @param wallMs this node's clock */
export function createPeerClocks(shell: PeerClocksDeps, wallMs: () => number = () => Date.now()): PeerClocks {
  /** The agreed time minus the monotonic clock. */
  let reading: { offsets: Promise<AgreedTime>; untilMs: number } | undefined

  const isForgotten = (id: PeerId) => shell.core.refs.roster?.removed.has(id) === true
  const peers = () =>
    members(shell.core.membership).filter(
      ({ id, state }) => id !== shell.id && state !== 'left' && !(state === 'dead' && isForgotten(id))
    )
  /** The peer's clock minus the monotonic clock. Undefined if it is silent or still starting. */
  const offsetOf = async (peer: PeerId): Promise<number | undefined> => {
    const request = shell.transport.ask(peer, CLOCK_SUBJECT, new Uint8Array(1)).catch((error: unknown) => {
      if (!CairnError.is(error)) throw error
    })
    const answer = await within(REPLY_TIMEOUT_MS, request)
    return answer ? decode(varint, answer) - performance.now() : undefined
  }
  const readClocks = async (): Promise<AgreedTime> => {
    const all = peers()
    const queried = all.filter(({ state }) => isOnline(state)).slice(0, PEERS_MAX)
    const offsets: number[] = []
    const first = Promise.withResolvers<void>()
    const answers = queried.map(async ({ id }) => {
      const offset = await offsetOf(id)
      if (offset === undefined) return
      offsets.push(offset)
      first.resolve()
    })
    const allAnswers = Promise.all(answers)
    await Promise.race([allAnswers, first.promise.then(() => within(GRACE_MS, allAnswers))])
    const agreed = agreeOnTime([wallMs() - performance.now(), ...offsets], all.length + 1)
    if (agreed !== undefined) return unlessLost(agreed)
    throw new CairnError(
      'CLOCK_UNCONFIRMED',
      'this depends on the time, and no second node has confirmed it',
      {
        hint: 'retry when another node is online; if the others are lost for good: cairn forget NODE'
      }
    )
  }
  const readOffsets = (): Promise<AgreedTime> => {
    if (reading === undefined || performance.now() >= reading.untilMs)
      reading = { offsets: readClocks(), untilMs: performance.now() + READING_MS }
    return reading.offsets.catch((error: unknown) => {
      reading = undefined
      throw error
    })
  }

  /** The majority's time minus the monotonic clock, and its latest refresh. */
  let majorityOffset: number | undefined
  let refresh = { done: Promise.resolve(), atMs: Number.NEGATIVE_INFINITY }
  const refreshMajority = async (): Promise<void> => {
    const offsets = await readOffsets().catch((error: unknown) => {
      if (!CairnError.is(error)) throw error // without a second clock the last offset stays
    })
    if (offsets !== undefined) majorityOffset = nearestAgreedTime(majorityOffset, offsets)
  }
  const majorityIfSlow = () =>
    majorityOffset === undefined
      ? undefined
      : timeIfSlow(wallMs(), Math.floor(majorityOffset + performance.now()))

  return {
    hasPeers: () => peers().length > 0,
    async agreedTime() {
      const { earliestMs, latestMs } = await readOffsets()
      const nowMs = performance.now()
      return { earliestMs: Math.floor(earliestMs + nowMs), latestMs: Math.ceil(latestMs + nowMs) }
    },
    async timeIfSlow() {
      if (performance.now() - refresh.atMs >= (majorityOffset === undefined ? DATING_MS : READING_MS)) {
        refresh = { done: within(DATING_MS, refreshMajority()), atMs: performance.now() }
        refresh.done.catch(() => {}) // a write that waits for it gets the error
      }
      // A clock that was right at the last reading delays no write.
      if (majorityOffset === undefined || majorityIfSlow() !== undefined) await refresh.done
      return majorityIfSlow()
    }
  }
}
