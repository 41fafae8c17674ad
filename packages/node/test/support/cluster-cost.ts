/** Comparison of costs on several nodes, where some of the work depends on timing. */
import { mock } from 'node:test'
import * as assert from 'uvu/assert'
import { type Cost, costOf, excessCost, quiet } from './cost.ts'
import { type Nodes, shellOf } from './nodes.ts'

/** Work that depends on timing: rounds of anti-entropy, padded group commits, and a periodic scan. */
const SLACK = {
  blocksRead: 30,
  indexRowsRead: 200,
  indexRowsWritten: 30,
  bytesAppended: 80_000,
  messagesSent: 80,
  messageBytesSent: 40_000,
  signaturesMade: 10,
  signaturesVerified: 20
}
/**
 * A round of anti-entropy that overtakes a write lists the write's slots. The index reads through short gaps
 * between them, so each costs up to this many rows, in a store of any size.
 */
const ROWS_PER_LISTED_SLOT = 128
const LISTED_SLOTS_MAX = 200

export interface Measured {
  cost: Cost
  listedSlots: number
}

export async function measure({ nodes }: Nodes, operation: () => Promise<unknown>): Promise<Measured> {
  await quiet(nodes)
  const spies = nodes.map((node) => mock.method(shellOf(node).store, 'lists'))
  const cost = await costOf(nodes, operation)
  const listedSlots = spies.flatMap((spy) => spy.mock.calls.flatMap((call) => call.arguments[0])).length
  mock.restoreAll()
  assert.ok(listedSlots <= LISTED_SLOTS_MAX, `${listedSlots} slots were listed`)
  return { cost, listedSlots }
}

/** Asserts that `large` is at most 1.5 times `small`, apart from the work that depends on timing. */
export function assertScales(small: Measured, large: Measured, operation: string): void {
  const indexRowsRead = SLACK.indexRowsRead + ROWS_PER_LISTED_SLOT * large.listedSlots
  assert.equal(excessCost(small.cost, large.cost, { ...SLACK, indexRowsRead }), [], operation)
}
