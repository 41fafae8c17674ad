/** Requests to the members of a log, with timeouts. */
import type { PeerId } from '../../base/block.ts'
import { type Runtime, startTask, suspend, type Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import type { BucketRecord } from '../ports.ts'
import type { LogPorts, LogRequest } from './ports.ts'

/** Wait for the other members once enough have answered, ms. It is the promised time for further copies. */
export const STRAGGLER_MS = 1_000
/** Wait for enough answers, ms. Above a sync on a busy disk. */
export const QUORUM_MS = 5_000
/** Wait for the nearest members before a confirmation asks all, beyond two round trips, ms. */
const HEDGE_MS = 100

type Ports<Changes> = Pick<LogPorts<BucketRecord, unknown, Changes>, 'runtime' | 'view' | 'call'>

export interface Gathering<T> {
  /** Undefined if the peer refuses. A failure counts as a refusal. */
  call(peer: PeerId): Task<T | undefined>
  isEnough(answers: ReadonlyMap<PeerId, T>): boolean
  readonly stragglerMs: number
  /** Peers that are not worth that wait. */
  readonly lagging?: ReadonlySet<PeerId>
  readonly timeoutMs: number
}

/** Calls all peers at once. The result may not be enough, and later answers do not change it. */
export function gather<T>(
  runtime: Runtime,
  peers: readonly PeerId[],
  how: Gathering<T>
): Task<Map<PeerId, T>> {
  return suspend((resolve) => {
    const answers = new Map<PeerId, T>()
    let waiting = peers.length
    const awaited = new Set(how.stragglerMs > 0 ? peers.filter((peer) => !how.lagging?.has(peer)) : [])
    let isEnough = false
    const end = (): void => {
      if (waiting < 0) return
      waiting = -1
      cancel()
      resolve(answers)
    }
    let cancel = runtime.after(how.timeoutMs, end)
    const onAnswer = (peer: PeerId, answer: T | undefined): void => {
      if (waiting < 0) return
      if (answer !== undefined) answers.set(peer, answer)
      awaited.delete(peer)
      const hasBecomeEnough = !isEnough && how.isEnough(answers)
      if (--waiting === 0 || ((isEnough || hasBecomeEnough) && awaited.size === 0)) end()
      else if (hasBecomeEnough) {
        isEnough = true
        cancel()
        cancel = runtime.after(how.stragglerMs, end)
      }
    }
    if (waiting === 0) end()
    for (const peer of peers)
      startTask(
        how.call(peer),
        (answer) => onAnswer(peer, answer),
        () => onAnswer(peer, undefined)
      )
  })
}

/** The peers that accept the request. */
export function* accepting<Changes>(
  ports: Ports<Changes>,
  peers: readonly PeerId[],
  request: LogRequest<Changes>,
  {
    quorum,
    stragglerMs = 0,
    timeoutMs = QUORUM_MS + ports.view.slackMs()
  }: { quorum: number; stragglerMs?: number; timeoutMs?: number }
): Task<PeerId[]> {
  const answers = yield* gather(ports.runtime, peers, {
    stragglerMs,
    timeoutMs,
    *call(peer) {
      return (yield* ports.call(peer, request)).type === 'accepted' || undefined
    },
    isEnough: ({ size }) => size >= quorum
  })
  return peers.filter((peer) => answers.has(peer))
}

/**
 * Whether a quorum is unsealed, so that no node had closed the log when the call began. The leader is not
 * asked: the caller must find it unsealed too.
 */
export function* confirm<Changes>(ports: Ports<Changes>, name: string, header: LogHeader): Task<boolean> {
  const { view } = ports
  const quorum = header.quorum - 1
  if (quorum <= 0) return true
  const distanceTo = (peer: PeerId) => (peer === view.self ? -1 : view.roundTripMs(peer))
  const others = header.members
    .slice(1)
    .filter(view.isOnline)
    .sort((a, b) => distanceTo(a) - distanceTo(b))
  const nearest = others.slice(0, quorum)
  const request = { type: 'confirm', name, id: header.id } as const
  const timeoutMs = HEDGE_MS + 2 * Math.max(0, ...nearest.map(distanceTo))
  if ((yield* accepting(ports, nearest, request, { quorum, timeoutMs })).length >= quorum) return true
  return (yield* accepting(ports, others, request, { quorum })).length >= quorum
}
