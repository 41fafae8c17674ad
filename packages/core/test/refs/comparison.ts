import { encodeMessage, type RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ComparisonMessage,
  createComparisons,
  onComparisonMessage,
  startComparison
} from '../../src/refs/comparison.ts'
import { applyRecords, createRefTable, dropRef, ensureRef } from '../../src/refs/table.ts'
import { holdersOf, peer } from '../support/data.ts'
import { cryptoOf, NETWORK, record, voted } from '../support/refs.ts'

const comparison = suite('comparison of refs')
const LISTED_REF_BYTES = 40
const holders = holdersOf(3)
const committed = (one: RefRecord) => voted(one, 'a', 'b')
const named = (name: string) => committed(record([], { name }))
const idle = Array.from({ length: 3_000 }, (_, i) => named(`idle-${i}`))

function nodeWith(n: number, refs: typeof idle) {
  const table = createRefTable({ self: peer(n), network: NETWORK, crypto: cryptoOf(peer(n)), replicas: 3 })
  for (const ref of refs) applyRecords(table, ensureRef(table, ref.record.id, true), [ref])
  return { table, state: createComparisons() }
}

type Ref = (typeof idle)[number]
type Node = ReturnType<typeof nodeWith>

const compare = (ours: typeof idle, theirs: typeof idle) => roundOf(nodeWith(0, ours), nodeWith(1, theirs))

/** The ids that one round finds, and the bytes and types of its messages. It delivers no records. */
function roundOf(first: Node, second: Node) {
  const round = { found: [] as string[], bytes: 0, types: new Set<string>() }
  const context = { holders }
  const send = (from: Node, to: Node, message: ComparisonMessage): void => {
    round.bytes += encodeMessage(message).length
    round.types.add(message.type)
    if (message.type === 'ref-want') round.found.push(...message.ids)
    for (const reply of onComparisonMessage(to.state, to.table, context, from.table.self, message))
      if (reply.type !== 'ref-push') send(to, from, reply as ComparisonMessage)
  }
  send(first, second, startComparison(first.state, first.table, context, peer(1)) as ComparisonMessage)
  return round
}

const idsOf = (...refs: typeof idle) => refs.map(({ record: { id } }) => id).sort()

comparison('changed and missing refs are found without listing the idle ones', () => {
  const [here, there, before] = [named('here'), named('there'), named('busy')]
  const after = committed(record([before.record], { name: 'busy' }))
  const { found, bytes } = compare([...idle, here, before], [...idle, there, after])
  assert.equal(found.sort(), idsOf(here, there, after))
  assert.ok(bytes < (idle.length * LISTED_REF_BYTES) / 10, `${bytes} bytes`)
})

comparison('a node that lacks most refs gets them from whole lists, which find more per round', () => {
  const { found, types } = compare(idle.slice(0, 10), idle)
  assert.ok(types.has('ref-page') && !types.has('ref-range-list'))
  assert.is(found.length, 3 * 64, 'the limit of a round, for each of three pages')
})

comparison('ranges that stay different hide no others', () => {
  const [first, second] = [nodeWith(0, idle), nodeWith(1, idle.slice(150))]
  const rounds = Array.from({ length: 12 }, () => roundOf(first, second))
  assert.not(rounds.some(({ types }) => types.has('ref-page')))
  assert.equal([...new Set(rounds.flatMap(({ found }) => found))].sort(), idsOf(...idle.slice(0, 150)))
})

comparison('a change hashes only its range, and gives the digest of a node that has just started', () => {
  const { state, table } = nodeWith(0, idle)
  const start = (from = state) => startComparison(from, table, { holders }, peer(1))
  const { sha256 } = table.crypto
  let hashedBytes = 0
  table.crypto.sha256 = (bytes) => {
    hashedBytes += bytes.length
    return sha256(bytes)
  }
  const merge = (ref: Ref) => applyRecords(table, ensureRef(table, ref.record.id, true), [ref])
  const busy = named('busy')
  const later = committed(record([busy.record], { name: 'busy' }))
  for (const change of [() => merge(busy), () => merge(later), () => dropRef(table, busy.record.id)]) {
    const before = start()
    change()
    hashedBytes = 0
    assert.not.equal(start(), before)
    assert.ok(hashedBytes < 8_000, `${hashedBytes} bytes`)
    assert.equal(start(), start(createComparisons()))
  }
  // More changes than the table remembers follow this one.
  merge(busy)
  for (const ref of idle) {
    dropRef(table, ref.record.id)
    merge(ref)
  }
  assert.equal(start(), start(createComparisons()))
})

comparison.run()
