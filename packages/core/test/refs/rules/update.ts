import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  newUpdate,
  outcomeOf,
  PROPOSE_RETRY_MS,
  PROPOSE_TIMEOUT_MS,
  QUORUM_TIMEOUT_MS,
  SPLIT_MS,
  votersOf,
  votersToSend
} from '../../../src/refs/rules/update.ts'
import { ids, record, voted } from '../../support/refs.ts'

const primary = suite('updates')
const first = record([])
const allLive = () => true
const noneOnline = () => false

function update(...voters: string[]) {
  const one = newUpdate({ request: 1, sendsEarly: false }, { record: first, receipts: new Map() }, [], 0)
  one.isDurable = true
  for (const voter of voters)
    one.receipts.set(voter as PeerId, [...voted(first, voter).receipts.values()][0]!)
  return one
}

primary('voters are asked once the record is durable, and silent ones again', () => {
  const one = update()
  one.isDurable = false
  assert.equal(votersToSend(one, 0), [])
  one.isDurable = true
  assert.equal(votersToSend(one, 0), ids('a', 'b', 'c'))
  assert.equal(votersToSend(one, 1), [])
  one.receipts.set('b' as PeerId, [...voted(first, 'b').receipts.values()][0]!)
  assert.equal(votersToSend(one, PROPOSE_RETRY_MS), ids('a', 'c'))
})

primary('a majority commits the record', () => {
  assert.is(outcomeOf(update('a'), 0, allLive), undefined)
  assert.is(outcomeOf(update('a', 'c'), 0, allLive)?.type, 'acknowledged')
})

primary('a proposal is refused once a majority is impossible', () => {
  const one = update('a')
  one.refusals.set('b' as PeerId, 'rival')
  assert.is(outcomeOf(one, 0, allLive), undefined)
  one.refusals.set('c' as PeerId, 'unproven')
  assert.is(outcomeOf(one, 0, allLive), undefined, 'who abstains may vote later')
  one.refusals.set('c' as PeerId, 'stale')
  assert.is(outcomeOf(one, 0, allLive)?.type, 'refused')
})

primary('after a vote for a rival, online voters are awaited briefly', () => {
  const one = update('a')
  one.refusals.set('b' as PeerId, 'rival')
  assert.is(outcomeOf(one, SPLIT_MS - 1, allLive), undefined)
  assert.is(outcomeOf(one, SPLIT_MS, allLive)?.type, 'refused')
  assert.is(outcomeOf(one, 0, noneOnline)?.type, 'refused')
  assert.is(outcomeOf(update('a'), SPLIT_MS, noneOnline), undefined, 'nobody refused it')
})

primary('a timeout names the silent voters', () => {
  const outcome = outcomeOf(update('a'), PROPOSE_TIMEOUT_MS, noneOnline)
  assert.equal(outcome?.type === 'too-few' && outcome.silent, ids('b', 'c'))
})

primary('voters that are catching up get the full timeout, unlike those that cannot write', () => {
  const one = update('a')
  for (const voter of ids('b', 'c')) one.refusals.set(voter, 'unproven')
  assert.is(outcomeOf(one, QUORUM_TIMEOUT_MS - 5_000, allLive), undefined)
  for (const voter of ids('b', 'c')) one.failedWriters.add(voter)
  assert.is(outcomeOf(one, QUORUM_TIMEOUT_MS - 1, allLive)?.type, 'too-few')
})

primary('voters of two groups are asked once', () => {
  assert.equal(votersOf({ voters: [ids('a', 'b'), ids('b', 'c')] }), ids('a', 'b', 'c'))
})

primary.run()
