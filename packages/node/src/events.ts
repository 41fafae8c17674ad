/** Conversion of transport events to core events. Control messages from peers are decoded only here. */
import {
  CairnError,
  type Core,
  type CoreEvent,
  type Crypto,
  decodeMessage,
  isGossip,
  isSupportedVersion,
  type Message,
  type PeerId,
  releaseOf
} from '@cairn/core'
import { throttleLog } from './base/log-throttle.ts'
import type { Startup } from './base/startup.ts'
import { watchForDuplicate } from './net/duplicate-identity.ts'
import { outdatedPeer } from './net/handshake-errors.ts'
import type { DiscoveredPeers } from './net/joining.ts'
import type { TransportEvents } from './net/transport-types.ts'
import { monotonicMs } from './shell/loop.ts'
import type { Shell } from './shell/shell.ts'

type TransportEventsDeps = Pick<Shell, 'core' | 'expediteSummaries' | 'beforeCompare' | 'fail'>

const DUPLICATE_HINT = 'is another process running with a copy of this data directory?'
/** A node that admitted this one answers within a second, or ten on a loaded machine. */
const SILENT_MS = 10_000

export function transportEvents(to: {
  dispatch(event: CoreEvent): void
  log: Shell['log']
  retain: Shell['events']['retain']
  found: DiscoveredPeers
  crypto: Pick<Crypto, 'verify'>
  running: Startup<TransportEventsDeps>
}): TransportEvents {
  const { dispatch, log, found } = to
  const warn = throttleLog((text) => log('warn', text), monotonicMs)
  const duplicate = watchForDuplicate(to.crypto)
  let received = false
  let duplicateTimer: NodeJS.Timeout | undefined
  return {
    fetchProgress: (from, bytes) => dispatch({ type: 'fetch-progress', from, bytes }),
    message(from, bytes) {
      received = true
      clearTimeout(duplicateTimer)
      const message = decoded(from, bytes, warn)
      if (message === undefined) return
      const shell = to.running.value
      checkVersion(from, message, shell?.core)
      const error = shell && duplicate.inspect(message, shell.core.placementRecord, monotonicMs())
      if (error === undefined) {
        const receive = (): void => dispatch({ type: 'message', from, message })
        if (message.type === 'survey') shell?.expediteSummaries()
        const opensRound = message.type === 'compare' || message.type === 'compare-sums'
        const first = opensRound ? shell?.beforeCompare(from, message.root) : undefined
        return void (first === undefined ? receive() : first.then(receive))
      }
      log('error', error.message)
      shell?.fail(error)
    },
    connected(peer) {
      // Peers send to the first process that used this identity, so a duplicate receives nothing.
      const warnOfDuplicate = (): void =>
        log('warn', `${peer} accepts connections but sends nothing: ${DUPLICATE_HINT}`)
      if (!received) duplicateTimer ??= setTimeout(warnOfDuplicate, SILENT_MS).unref()
      to.retain(peer, undefined)
      dispatch({ type: 'connected', peer })
    },
    relayLimited: (reason) => log('warn', `relaying only gossip and votes, because ${reason}`),
    path: (peer, path) => dispatch({ type: 'path', peer, path }),
    pathFailed: (peer, reasons) => dispatch({ type: 'path-failed', peer, reasons }),
    unreached: (peer) => dispatch({ type: 'unreached', peer }),
    disconnected: (peer) => dispatch({ type: 'disconnected', peer }),
    found(peer, addresses) {
      if (to.running.value === undefined) found.add(peer, addresses)
      dispatch({ type: 'found', members: [{ id: peer, addresses }] })
    },
    rejected(peer, { code, message }) {
      const text = message.includes(peer) ? message : `${peer}: ${message}`
      warn(text)
      // Remembered peers are dialled before anybody reads the log, and a refused one not again for minutes.
      if (code === 'WRONG_VERSION') to.retain(peer, { type: 'log', level: 'warn', text, atMs: Date.now() })
    }
  }
}

/** Refuses a peer whose gossiped version is too old. @throws CairnError WRONG_VERSION */
function checkVersion(from: PeerId, message: Message, core: Core | undefined): void {
  const reports = message.type === 'entries' ? message.entries : 'rumours' in message ? message.rumours : []
  const [reported] = reports.flatMap((one) => ('member' in one && one.member.id === from ? one.member : []))
  // A peer that others have introduced need not introduce itself. But its gossip may announce an upgrade.
  const known = isGossip(message) ? undefined : core?.membership.table.known.get(from)
  const version = reported?.version ?? (known?.member.state === 'alive' ? known.member.version : undefined)
  if (version !== undefined && !isSupportedVersion(version)) throw outdatedPeer(from, releaseOf(version))
}

function decoded(from: PeerId, bytes: Uint8Array, warn: (text: string) => void): Message | undefined {
  try {
    return decodeMessage(bytes)
  } catch (cause) {
    if (!CairnError.is(cause, 'BAD_MESSAGE')) throw cause
    warn(`${from}: ${cause.message}`)
  }
}
