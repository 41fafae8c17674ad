/** Starts the event loop around the core, and the other services of `shell/runtime.ts`. */
import { type CoreAction, isError, type PeerId, trustedHeaders } from '@cairn/core'
import { asCairnError } from './base/errors.ts'
import { type Shutdown, stoppedError } from './base/shutdown.ts'
import { sumSecret } from './blocks/fingerprint-scheme.ts'
import { FRIENDS_SURPLUS_SHARE, startSummaries } from './blocks/slot-summaries.ts'
import { isAmongFriends } from './home/network.ts'
import { nameOf } from './home/node-names.ts'
import { createSend } from './net/send.ts'
import { countControlMessage, countingTransport } from './shell/counters.ts'
import { monotonicMs, startLoop } from './shell/loop.ts'
import type { Runtime } from './shell/runtime.ts'

/** Cache size for verified claim headers, 100 bytes each. A repair meets those of all puts, in slot order. */
const TRUSTED_HEADERS_MAX = 32_768
/** Minimum interval between reports of foreground traffic to the core, ms. Each report lasts longer. */
const SERVED_MS = 250

/** The part of the runtime that exists before the event loop. */
export type OpenedResources = Pick<
  Runtime,
  | 'crypto'
  | 'claimer'
  | 'secrets'
  | 'home'
  | 'network'
  | 'compression'
  | 'minCopies'
  | 'setUploadRate'
  | 'core'
  | 'wallClock'
  | 'events'
  | 'counters'
  | 'log'
  | 'transport'
  | 'rpcHandlers'
  | 'egress'
  | 'privateNetwork'
  | 'store'
  | 'damage'
  | 'losses'
>

interface RuntimeOptions {
  ending: Shutdown
  /** The names of the nodes that the last run knew. */
  savedNames: ReadonlyMap<string, string | undefined>
  /** Neither callback is called before `startRuntime` has returned. */
  perform(action: CoreAction): void
  onSummaries(slots: number[]): void
}

export function startRuntime(
  resources: OpenedResources,
  { ending, savedNames, perform, onSummaries }: RuntimeOptions
): { runtime: Runtime; stop(): Promise<void> } {
  const { core, network, store, transport, counters, log } = resources
  const loop = startLoop(core, {
    perform,
    failed(error) {
      log('error', `stopped: ${isError(error) ? error.stack : String(error)}`)
      ending.fail(asCairnError(error))
    }
  })
  const secret = sumSecret(network)
  const onStoreEvent: Runtime['dispatch'] = (event) => {
    loop.dispatch(event)
    if (event.type === 'summaries') onSummaries(event.summaries.map(({ slot }) => slot))
  }
  const summaries = startSummaries(store, onStoreEvent, log, {
    options: () => ({ scheme: core.reconciler.scheme, secret }),
    surplusShare: isAmongFriends(network) ? FRIENDS_SURPLUS_SHARE : undefined
  })
  const names = new Map(savedNames)
  const reportServed = throttled(SERVED_MS, () => loop.dispatch({ type: 'served' }))
  let foregroundAtMs = Number.NEGATIVE_INFINITY
  const runtime: Runtime = {
    ...resources,
    ...lifetimeOf(ending),
    id: resources.home.identity.id,
    trusted: trustedHeaders(TRUSTED_HEADERS_MAX),
    coreRequests: new Map(),
    dispatch: loop.dispatch,
    eventsProcessed: loop.taken,
    recordForeground() {
      foregroundAtMs = performance.now()
      reportServed()
    },
    foregroundAtMs: () => foregroundAtMs,
    nameOf: (peer) => currentNameOf(resources, peer) ?? names.get(peer) ?? nameOf(peer),
    recordName: (peer, name) => void names.set(peer, name),
    transport: countingTransport(transport, counters),
    send: createSend({
      send(to, bytes, message) {
        countControlMessage(counters, message, bytes.length)
        transport.send(to, bytes)
      },
      log,
      nowMs: monotonicMs
    }),
    changed: summaries.changed,
    expediteSummaries: summaries.hasten,
    beforeCompare: summaries.compared,
    summariesDelivered: summaries.flush
  }
  return {
    runtime,
    async stop() {
      loop.stop()
      await summaries.stop()
    }
  }
}

function lifetimeOf(ending: Shutdown): Pick<Runtime, 'during' | 'drained' | 'usable' | 'fail'> {
  const tasks = new Set<Promise<unknown>>()
  return {
    during(work) {
      tasks.add(work)
      const forget = (): void => void tasks.delete(work)
      work.then(forget, forget)
      return work
    },
    drained: async () => void (await Promise.allSettled([...tasks])),
    usable() {
      if (ending.hasStarted()) throw stoppedError()
    },
    fail: ending.fail
  }
}

function currentNameOf({ core, privateNetwork }: OpenedResources, peer: PeerId): string | undefined {
  const { table, joining } = core.membership
  const expulsion = () =>
    privateNetwork?.gatekeeper.admission().ledger.rotations.find(({ body }) => body.target === peer)
  return table.known.get(peer)?.member.name ?? expulsion()?.body.name ?? joining.remembered.get(peer)?.name
}

function throttled(ms: number, act: () => void): () => void {
  let lastMs = Number.NEGATIVE_INFINITY
  return () => {
    const nowMs = monotonicMs()
    if (nowMs < lastMs + ms) return
    lastMs = nowMs
    act()
  }
}
