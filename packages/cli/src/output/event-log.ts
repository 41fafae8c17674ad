/** Event log of a running node: membership changes, repairs and warnings. */
import type { Forecast, NodeEvent } from '@cairn/node'
import { duration, plural, safe, size } from './format.ts'
import type { Output } from './output.ts'

/** The log line for an event. Undefined for events that appear only with `--json`. */
export function eventText(event: NodeEvent): string | undefined {
  switch (event.type) {
    case 'member':
      return memberText(event)
    case 'repair':
      return repairText(event)
    case 'safe':
      return `fully replicated again: ${forecastText(event)}`
    case 'block-lost':
      return `block ${event.cid}: ${safe(event.reason)}`
    case 'fault':
      return `${safe(event.name)} ${faultText(event.kind)} ${event.cid}: its copies are no longer counted`
    case 'pin':
      return undefined
    case 'log':
      return event.level === 'info' && event.connection === undefined ? undefined : safe(event.text)
  }
}

/** Describes an audit fault. The block's CID follows this text. */
export function faultText(kind: 'wrong-answer' | 'asked-for-it'): string {
  return kind === 'wrong-answer' ? 'signed a wrong proof of' : 'requested a block that it had signed for,'
}

/** `repair took 12 s (estimated 14 s)`. */
export function forecastText({ saidSeconds, tookSeconds }: Forecast): string {
  return `repair took ${duration(1_000 * tookSeconds)} (estimated ${duration(1_000 * saidSeconds)})`
}

function repairText({ blocks, bytes, left }: Extract<NodeEvent, { type: 'repair' }>): string | undefined {
  if (blocks === 0) return undefined
  return `fetched ${plural(blocks, 'block')}, ${size(bytes)}; ${plural(left, 'block')} to go`
}

function memberText({ name, state, was }: Extract<NodeEvent, { type: 'member' }>): string | undefined {
  const who = safe(name)
  if (state === 'suspect') return undefined // it may still respond; `cairn peers` shows it
  if (state === 'alive') return was === 'suspect' ? undefined : `${who} is online`
  return state === 'dead' ? `${who} is offline` : `${who} ${state === 'leaving' ? 'is leaving' : 'has left'}`
}

/** Logs events until the node ends. Resolves to the last error logged, if any. */
export async function logEvents(events: AsyncIterable<NodeEvent>, out: Output): Promise<string | undefined> {
  let lastError: string | undefined
  for await (const event of events) {
    if (event.type === 'log' && event.level === 'error') lastError = event.text
    if (out.json) out.result({ event: event.type, ...event }, () => '')
    else {
      const text = eventText(event)
      if (text !== undefined) isWarning(event) ? out.warn(text) : out.info(text)
    }
  }
  return lastError
}

function isWarning(event: NodeEvent): boolean {
  return event.type === 'block-lost' || (event.type === 'log' && event.level !== 'info')
}
