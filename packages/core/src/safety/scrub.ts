/**
 * Messages of a network-wide scrub. The core only filters senders; the node polls each peer until it is done.
 */
import type { PeerId } from '../base/block.ts'
import { hex, oneOf, type Tagged, tagged, varint } from '../base/codec.ts'

/** Length of a scrub run's id. Repeating a request with the same id polls its progress. */
export const SCRUB_RUN_BYTES = 8
const run = hex(SCRUB_RUN_BYTES)

const SCRUB_STATES = ['running', 'done', 'refused'] as const

export const SCRUB_MESSAGES = {
  /** Starts the scrub, or polls its progress. */
  'scrub-request': tagged(120, { run }),
  'scrub-progress': tagged(121, {
    run,
    state: oneOf(SCRUB_STATES),
    blocks: varint,
    bytes: varint,
    /** Total bytes to verify. */
    total: varint,
    damaged: varint,
    refetched: varint,
    besides: varint
  })
}

export type ScrubMessage = Tagged<typeof SCRUB_MESSAGES>

export type ScrubAction = { type: 'scrub-message'; from: PeerId; message: ScrubMessage }

/** Passes a message from an online node to the shell. */
export function onScrubMessage(from: PeerId, message: ScrubMessage): ScrubAction[] {
  return [{ type: 'scrub-message', from, message }]
}
