import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey, PeerId } from '../../src/base/block.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { onStoreAnswer } from '../../src/base/store-requests.ts'
import { partitionOf } from '../../src/placement/partition.ts'
import type { AtRiskMessage } from '../../src/safety/at-risk.ts'
import { QUERIES_MAX, queriesTick } from '../../src/safety/fan-out.ts'
import { addTallies } from '../../src/safety/replica-count.ts'
import {
  createSurveys,
  onSurveyMessage,
  type SurveyAction,
  type SurveyContext,
  type Surveys,
  startSurvey,
  surveysDeadline
} from '../../src/safety/survey.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { keyIn, peer } from '../support/data.ts'

const WITHOUT = [peer(5)]
const listed = (key: BlockKey, replicas = 3) => ({ key, size: 10, claims: '00', replicas })
const askOf = (of: PeerId, from = 0) =>
  ({ type: 'list-at-risk', request: 7, of, without: WITHOUT, from }) as const
/** A node that reports these placement groups as at risk. */
const broadcast = (partitions: readonly number[]): SurveyContext => ({
  others: () => [],
  nowMs: 0,
  tallyOf: () => addTallies([]),
  atRiskOf(without) {
    assert.equal(without, WITHOUT)
    return partitions
  }
})
const NOTHING = broadcast([])

/** Answers each slot listing with the given number of keys, plus one key of another N. */
function listFor(state: Surveys, actions: readonly SurveyAction[], count: (slot: number) => number) {
  const [list] = actions
  assert.ok(list?.type === 'list-slots')
  const lists = list.slots.map(({ slot }) => {
    const keys = Array.from({ length: count(slot) }, (_, i) => listed(keyIn(slot, i)))
    return [...keys, listed(keyIn(slot, 9_999), 2)]
  })
  return onStoreAnswer(state.lookups, { token: list.token, lists }, undefined)
}

const partitionsTo = (count: number) =>
  Array.from({ length: count }, (_, slot) => partitionOf({ slot, replicas: 3 }))

const atRisk = suite('at risk')

atRisk('at-risk blocks are listed by key, for the matching replication factor only', () => {
  const [one, two] = [createSurveys(peer(1)), createSurveys(peer(2))]
  const [sent] = startSurvey(one, NOTHING, askOf(peer(2)))
  assert.ok(sent?.type === 'send' && sent.message.type === 'list-at-risk')
  const reported = onSurveyMessage(two, broadcast(partitionsTo(3)), peer(1), sent.message)
  const [answer] = listFor(two, reported, () => 1)
  assert.ok(answer?.type === 'send' && answer.to === peer(1))
  const keys = [0, 1, 2].map((slot) => ({ key: keyIn(slot, 0), size: 10, replicas: 3 }))
  assert.equal(onSurveyMessage(one, NOTHING, peer(2), answer.message as never), [
    { type: 'at-risk-listed', request: 7, keys, next: undefined }
  ])
  assert.equal(onSurveyMessage(one, NOTHING, peer(2), answer.message as never), [], 'once')
})

atRisk('each page continues the previous one and fits a message', () => {
  const own = createSurveys(peer(1))
  const partitions = partitionsTo(700)
  const seen: BlockKey[] = []
  for (let from: number | undefined = 0; from !== undefined;) {
    const [page] = listFor(own, startSurvey(own, broadcast(partitions), askOf(peer(1), from)), () => 3)
    assert.ok(page?.type === 'at-risk-listed' && page.keys !== undefined)
    assert.ok(page.keys.length <= DATA_LIMITS.inquiryKeys)
    const rest = { token: 1, more: true, next: 9 }
    const message: AtRiskMessage = { type: 'at-risk-page', keys: [...page.keys], ...rest }
    assert.ok(encodeMessage(message).length < MESSAGE_BYTES_MAX)
    seen.push(...page.keys.map(({ key }) => key))
    from = page.next
  }
  assert.equal([seen.length, new Set(seen).size], [2_100, 2_100])
})

atRisk('a slot with more keys than fit a page is truncated', () => {
  const own = createSurveys(peer(1))
  const [page] = listFor(own, startSurvey(own, broadcast(partitionsTo(2)), askOf(peer(1))), (slot) =>
    slot === 0 ? 600 : 1
  )
  assert.ok(page?.type === 'at-risk-listed')
  assert.equal([page.keys?.length, page.next], [DATA_LIMITS.inquiryKeys, partitionsTo(2)[1]])
})

atRisk('a cursor that does not advance ends the listing', () => {
  for (const [next, expected] of [
    [6, 6],
    [5, undefined],
    [0, undefined]
  ]) {
    const one = createSurveys(peer(1))
    const [sent] = startSurvey(one, NOTHING, askOf(peer(2), 5))
    assert.ok(sent?.type === 'send')
    const { token } = sent.message
    const reported: AtRiskMessage = {
      type: 'at-risk-page',
      token,
      keys: [],
      more: true,
      next: next as number
    }
    assert.equal(onSurveyMessage(one, NOTHING, peer(2), reported), [
      { type: 'at-risk-listed', request: 7, keys: [], next: expected }
    ])
  }
})

atRisk('the store is not queried when nothing is at risk', () => {
  const own = createSurveys(peer(1))
  assert.equal(startSurvey(own, NOTHING, askOf(peer(1))), [
    { type: 'at-risk-listed', request: 7, keys: [], next: undefined }
  ])
})

atRisk('a timeout, an answer from another node and a failed listing yield no keys', () => {
  const [one, two] = [createSurveys(peer(1)), createSurveys(peer(2))]
  const [sent] = startSurvey(one, NOTHING, askOf(peer(2)))
  assert.ok(sent?.type === 'send' && sent.message.type === 'list-at-risk')
  const { token } = sent.message
  const answer = { type: 'at-risk-page', token, keys: [], more: false, next: 0 } as const
  assert.equal(onSurveyMessage(one, NOTHING, peer(3), { ...answer, keys: [] }), [])
  const [list] = onSurveyMessage(two, broadcast(partitionsTo(1)), peer(1), sent.message)
  assert.ok(list?.type === 'list-slots')
  two.lookups.open.delete(list.token)
  assert.equal(onStoreAnswer(two.lookups, { token: list.token, lists: [[listed(keyIn(0))]] }, undefined), [])
  assert.equal(queriesTick(one.open, { ...NOTHING, nowMs: 4_999 }), [sent])
  assert.equal(queriesTick(one.open, { ...NOTHING, nowMs: 5_000 }), [
    { type: 'at-risk-listed', request: 7, keys: undefined, next: undefined }
  ])
  assert.is(surveysDeadline(one), Number.POSITIVE_INFINITY)
})

atRisk('requests beyond the limit are dropped', () => {
  const state = createSurveys(peer(1))
  for (let i = 0; i < QUERIES_MAX; i++) startSurvey(state, NOTHING, askOf(peer(2)))
  const [end] = startSurvey(state, NOTHING, askOf(peer(2)))
  assert.ok(end?.type === 'at-risk-listed' && end.keys === undefined)
  const ask = { type: 'list-at-risk', token: 1, without: WITHOUT, from: 0 } as const
  const listing = Array.from({ length: 2 * QUERIES_MAX }, () =>
    onSurveyMessage(state, broadcast(partitionsTo(1)), peer(3), { ...ask, without: WITHOUT })
  )
  assert.is(listing.filter(({ length }) => length > 0).length, QUERIES_MAX)
})

atRisk.run()
