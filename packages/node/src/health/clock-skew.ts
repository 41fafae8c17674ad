/**
 * Clock skew: warnings from peers' receipts or from samples, and measurement on request. Lifetimes expire
 * by each node's own clock, so the operator should know when one is wrong.
 */
import type { Outlook } from '@cairn/blocks'
import { CairnError, createLru, decode, type PeerId, varint } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { callNodes, type QueryDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { Clocks } from '../shell/surroundings.ts'

/** Skew that triggers a warning, ms. Well above response times and the error of NTP. */
const SKEW_WARNING_MS = 2 * 60_000
/** Interval between warnings about the same peer, ms. */
const WARNING_INTERVAL_MS = 24 * 3_600_000
/** Minimum interval between samples, ms. Clocks drift slowly. */
const SAMPLE_INTERVAL_MS = 10 * 60_000
/** Peers whose last warning is remembered. The oldest entry is evicted first. */
const WARNED_MAX = 1_000
/** The RPC that returns a node's wall clock. `peer-clocks.ts` answers it. */
export const CLOCK_SUBJECT = 'bucket clock/1'
/** Limit on the peers whose clocks are measured. */
const MEASURED_MAX = 32

/** The offsets of connected peers' clocks (Cristian's algorithm). Silent peers are omitted. */
export async function measureClocks(
  shell: QueryDeps,
  count = MEASURED_MAX
): Promise<NonNullable<Outlook['clocks']>> {
  const peers = shell.transport.connectedPeers().slice(0, count)
  const { answers } = await callNodes(shell, { subject: CLOCK_SUBJECT }, peers, async (by) => {
    const [sentMs, startMs] = [Date.now(), performance.now()]
    const answer = await shell.transport.ask(by, CLOCK_SUBJECT, new Uint8Array(1))
    const errorMs = Math.ceil((performance.now() - startMs) / 2)
    return (
      answer && { by, name: shell.nameOf(by), aheadMs: decode(varint, answer) - sentMs - errorMs, errorMs }
    )
  })
  return [...answers.values()]
}

interface MonitorDeps extends Pick<Shell, 'nameOf' | 'log'> {
  measure(): ReturnType<typeof measureClocks>
}

export function createClockSkewMonitor({ nameOf, log, measure }: MonitorDeps): Clocks {
  let sampledMs = Number.NEGATIVE_INFINITY
  const warned = createLru<PeerId, true>({
    max: WARNED_MAX,
    ttl: { ms: WARNING_INTERVAL_MS, nowMs: () => performance.now() }
  })
  const clocks: Clocks = {
    sample() {
      if (performance.now() - sampledMs < SAMPLE_INTERVAL_MS) return
      sampledMs = performance.now()
      measure().then(
        (offsets) => {
          for (const { by, aheadMs } of offsets) clocks.receive(by, aheadMs, 0)
        },
        (error: unknown) => {
          // `callNodes` logs the peers that fail, so a CairnError means that this node is stopping.
          if (!CairnError.is(error)) log('error', asCairnError(error).message)
        }
      )
    },
    receive(peer, timeMs, nowMs = Date.now()) {
      const aheadMs = timeMs - nowMs
      if (Math.abs(aheadMs) < SKEW_WARNING_MS) {
        warned.delete(peer)
        return
      }
      if (warned.get(peer) !== undefined) return
      warned.set(peer, true)
      const direction = aheadMs > 0 ? 'ahead of' : 'behind'
      const skew = durationText(Math.abs(aheadMs))
      const what = `the clock of ${nameOf(peer)} is ${skew} ${direction} this machine's`
      log('warn', `${what}: correct the wrong clock, or data with a lifetime will expire at the wrong time`)
    }
  }
  return clocks
}

function durationText(ms: number): string {
  const minutes = Math.round(ms / 60_000)
  if (minutes < 120) return `${minutes} minutes`
  const hours = Math.round(minutes / 60)
  return hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`
}
