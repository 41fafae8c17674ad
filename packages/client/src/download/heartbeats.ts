/** Messages of a node inside a block response. They are small blocks of JSON that were not requested. */
import type { Block } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { NodeAt } from '../nodes/nodes.ts'
import { ERROR_BYTES_MAX, parseError } from '../nodes/responses.ts'
import type { Failure } from './failures.ts'
import type { Timeouts } from './timeouts.ts'

const HEARTBEAT = '{"type":"heartbeat"}'
const SKIPPED = '{"type":"skipped"'

export interface Heartbeats {
  /** Set if a message has ended the response. */
  failure?: Failure
  /**
   * Whether a block that arrives after `delivered` others is a heartbeat. If the node has skipped the next
   * block, the result is the reason. @throws the error of `failure`
   */
  accept(block: Block, delivered: number): boolean | Failure
}

export function watchHeartbeats(node: NodeAt, timeouts: Timeouts, isLastNode: boolean): Heartbeats {
  let waiting = { delivered: 0, sinceMs: performance.now() }
  const fail = (failure: Failure): never => {
    heartbeats.failure = failure
    throw failure.error
  }
  const heartbeats: Heartbeats = {
    accept({ bytes }, delivered) {
      const text = new TextDecoder().decode(bytes.slice(0, ERROR_BYTES_MAX))
      if (text !== HEARTBEAT) {
        const error = parseError(text)
        if (error === undefined) return false
        const failure = { type: 'refused', error } as const
        return text.startsWith(SKIPPED) ? failure : fail(failure)
      }
      if (waiting.delivered !== delivered) waiting = { delivered, sinceMs: performance.now() }
      const limitMs = timeouts.waitMs(isLastNode)
      if (performance.now() - waiting.sinceMs < limitMs) return true
      const error = new CairnError('TIMEOUT', `${node.url} could not fetch a block in ${limitMs / 1_000} s`)
      return fail({ type: timeouts.backOff(limitMs) ? 'slow' : 'stalled', error })
    }
  }
  return heartbeats
}
