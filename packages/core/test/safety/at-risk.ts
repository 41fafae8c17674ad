import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey, PeerId } from '../../src/base/block.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { onStoreAnswer } from '../../src/base/store-requests.ts'
import { placeOf } from '../../src/placement/place.ts'
import type { AtRiskMessage } from '../../src/safety/at-risk.ts'
import { addTallies } from '../../src/safety/replica-count.ts'
import {
  createSurveys,
  onSurveyMessage,
  SURVEYS_MAX,
  type SurveyAction,
  type SurveyScene,
  type Surveys,
  startSurvey,
  surveysDeadline,
  surveysTick
} from '../../src/safety/survey.ts'
import { encodeMessage, MESSAGE_BYTES_MAX } from '../../src/wire.ts'
import { keyIn, peer } from '../support/data.ts'

const WITHOUT = [peer(5)]
const listed = (key: BlockKey, replicas = 3) => ({ key, size: 10, claims: '00', replicas })
const askOf = (of: PeerId, from = 0) =>
  ({ type: 'ask-doomed', request: 7, of, without: WITHOUT, from }) as const
/** A node that reports these placement groups as at risk. */
const telling = (places: readonly number[]): SurveyScene => ({
  others: [],
  nowMs: 0,
  tallyOf: () => addTallies([]),
  doomedOf(without) {
    assert.equal(without, WITHOUT)
    return places
  }
})
const NOTHING = telling([])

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

const placesTo = (count: number) => Array.from({ length: count }, (_, slot) => placeOf({ slot, replicas: 3 }))

const doomed = suite('at risk')

doomed('at-risk blocks are listed by key, for the matching replication factor only', () => {
  const [one, two] = [createSurveys(peer(1)), createSurveys(peer(2))]
  const [sent] = startSurvey(one, NOTHING, askOf(peer(2)))
  assert.ok(sent?.type === 'send' && sent.message.type === 'ask-doomed')
  const told = onSurveyMessage(two, telling(placesTo(3)), peer(1), sent.message)
  const [answer] = listFor(two, told, () => 1)
  assert.ok(answer?.type === 'send' && answer.to === peer(1))
  const keys = [0, 1, 2].map((slot) => ({ key: keyIn(slot, 0), size: 10, replicas: 3 }))
  assert.equal(onSurveyMessage(one, NOTHING, peer(2), answer.message as never), [
    { type: 'doomed', request: 7, keys, next: undefined }
  ])
  assert.equal(onSurveyMessage(one, NOTHING, peer(2), answer.message as never), [], 'once')
})

doomed('each page continues the previous one and fits a message', () => {
  const own = createSurveys(peer(1))
  const places = placesTo(700)
  const seen: BlockKey[] = []
  for (let from: number | undefined = 0; from !== undefined; ) {
    const [page] = listFor(own, startSurvey(own, telling(places), askOf(peer(1), from)), () => 3)
    assert.ok(page?.type === 'doomed' && page.keys !== undefined)
    assert.ok(page.keys.length <= DATA_LIMITS.inquiryKeys)
    const rest = { token: 1, more: true, next: 9 }
    const message: AtRiskMessage = { type: 'tell-doomed', keys: [...page.keys], ...rest }
    assert.ok(encodeMessage(message).length < MESSAGE_BYTES_MAX)
    seen.push(...page.keys.map(({ key }) => key))
    from = page.next
  }
  assert.equal([seen.length, new Set(seen).size], [2_100, 2_100])
})

doomed('a slot with more keys than fit a page is truncated', () => {
  const own = createSurveys(peer(1))
  const [page] = listFor(own, startSurvey(own, telling(placesTo(2)), askOf(peer(1))), (slot) =>
    slot === 0 ? 600 : 1
  )
  assert.ok(page?.type === 'doomed')
  assert.equal([page.keys?.length, page.next], [DATA_LIMITS.inquiryKeys, placesTo(2)[1]])
})

doomed('a cursor that does not advance ends the listing', () => {
  for (const [next, expected] of [
    [6, 6],
    [5, undefined],
    [0, undefined]
  ]) {
    const one = createSurveys(peer(1))
    const [sent] = startSurvey(one, NOTHING, askOf(peer(2), 5))
    assert.ok(sent?.type === 'send')
    const { token } = sent.message
    const told: AtRiskMessage = { type: 'tell-doomed', token, keys: [], more: true, next: next as number }
    assert.equal(onSurveyMessage(one, NOTHING, peer(2), told), [
      { type: 'doomed', request: 7, keys: [], next: expected }
    ])
  }
})

doomed('the store is not queried when nothing is at risk', () => {
  const own = createSurveys(peer(1))
  assert.equal(startSurvey(own, NOTHING, askOf(peer(1))), [
    { type: 'doomed', request: 7, keys: [], next: undefined }
  ])
})

doomed('a timeout, an answer from another node and a failed listing yield no keys', () => {
  const [one, two] = [createSurveys(peer(1)), createSurveys(peer(2))]
  const [sent] = startSurvey(one, NOTHING, askOf(peer(2)))
  assert.ok(sent?.type === 'send' && sent.message.type === 'ask-doomed')
  const { token } = sent.message
  const answer = { type: 'tell-doomed', token, keys: [], more: false, next: 0 } as const
  assert.equal(onSurveyMessage(one, NOTHING, peer(3), { ...answer, keys: [] }), [])
  const [list] = onSurveyMessage(two, telling(placesTo(1)), peer(1), sent.message)
  assert.ok(list?.type === 'list-slots')
  two.lookups.open.delete(list.token)
  assert.equal(onStoreAnswer(two.lookups, { token: list.token, lists: [[listed(keyIn(0))]] }, undefined), [])
  const dueMs = surveysDeadline(one)
  assert.equal(surveysTick(one, dueMs - 1), [])
  assert.equal(surveysTick(one, dueMs), [{ type: 'doomed', request: 7, keys: undefined, next: undefined }])
  assert.is(surveysDeadline(one), Number.POSITIVE_INFINITY)
})

doomed('requests beyond the limit are dropped', () => {
  const state = createSurveys(peer(1))
  for (let i = 0; i < SURVEYS_MAX; i++) startSurvey(state, NOTHING, askOf(peer(2)))
  const [end] = startSurvey(state, NOTHING, askOf(peer(2)))
  assert.ok(end?.type === 'doomed' && end.keys === undefined)
  const ask = { type: 'ask-doomed', token: 1, without: WITHOUT, from: 0 } as const
  const listing = Array.from({ length: 2 * SURVEYS_MAX }, () =>
    onSurveyMessage(state, telling(placesTo(1)), peer(3), { ...ask, without: WITHOUT })
  )
  assert.is(listing.filter(({ length }) => length > 0).length, SURVEYS_MAX)
})

doomed.run()
