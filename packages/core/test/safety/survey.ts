import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey, PeerId } from '../../src/base/block.ts'
import { DATA_LIMITS } from '../../src/base/limits.ts'
import { onStoreAnswer } from '../../src/base/store-requests.ts'
import { QUERIES_MAX, QUERY_TIMEOUT_MS, queriesForget, queriesTick } from '../../src/safety/fan-out.ts'
import { WITH_IN_FLIGHT } from '../../src/safety/recount.ts'
import type { Tally } from '../../src/safety/replica-count.ts'
import {
  createSurveys,
  onSurveyMessage,
  type SurveyAction,
  type SurveyContext,
  startSurvey,
  surveysDeadline
} from '../../src/safety/survey.ts'
import { keyIn, peer } from '../support/data.ts'

const tallyOf = (blocks: number): Tally => {
  const none = { blocks: 0, bytes: 0 }
  const enough = [{ copies: 1, blocks, bytes: 0 }]
  return { ...none, blocks, short: [], enough, unconfirmed: none, wanted: 0, rate: 0, waitMs: 0 }
}
const OTHERS = [peer(1), peer(2), peer(3)]
const KEYS = Array.from({ length: 20 }, (_, i) => keyIn(i))

/** A node whose own tally has this many blocks. */
const contextOf = (blocks: number, others = OTHERS): SurveyContext => {
  return { others: () => others, nowMs: 0, tallyOf: () => tallyOf(blocks), atRiskOf: () => [] }
}
const tick = ({ open }: ReturnType<typeof createSurveys>, nowMs: number, others = OTHERS) =>
  queriesTick(open, { ...contextOf(1, others), nowMs })
const askFor = (request: number, keys?: readonly BlockKey[]) =>
  keys === undefined ? ({ type: 'survey', request } as const) : ({ type: 'inquire', request, keys } as const)

function started(keys?: readonly BlockKey[]) {
  const surveys = createSurveys(peer(0))
  const actions = startSurvey(surveys, contextOf(1), askFor(7, keys))
  const [sent] = actions
  const token = sent?.type === 'send' ? sent.message.token : -1
  return {
    surveys,
    actions,
    token,
    receive: (n: number, blocks: number) => report(surveys, n, token, blocks)
  }
}

function report(surveys: ReturnType<typeof createSurveys>, n: number, token: number, blocks: number) {
  return onSurveyMessage(surveys, contextOf(0), peer(n), { type: 'tally', token, tally: tallyOf(blocks) })
}

function found(surveys: ReturnType<typeof createSurveys>, keys: readonly BlockKey[], token = 2) {
  return onStoreAnswer(
    surveys.lookups,
    { token, found: new Map(keys.map((key) => [key, { held: true }])) },
    undefined
  )
}

const survey = suite('survey')

survey('a survey ends with the last answer and includes the local tally', () => {
  const { receive, surveys } = started()
  assert.equal([...receive(1, 10), ...receive(2, 100)], [])
  const [end] = receive(3, 1_000) as [SurveyAction & { type: 'surveyed' }]
  assert.equal([end.request, end.tally.blocks, end.silent], [7, 1_111, []])
  assert.is(surveys.open.size, 0)
})

survey('duplicate and unsolicited answers are ignored', () => {
  const { receive, surveys, token } = started()
  receive(1, 10)
  assert.equal([...receive(1, 10), ...receive(9, 10), ...report(surveys, 2, token + 5, 10)], [])
  const [end] = tick(surveys, QUERY_TIMEOUT_MS) as [SurveyAction & { type: 'surveyed' }]
  assert.is(end.tally.blocks, 11)
})

survey('silent nodes are reported, and nothing is assumed about them', () => {
  const { receive, surveys } = started()
  receive(2, 10)
  assert.equal(
    tick(surveys, QUERY_TIMEOUT_MS - 1).map(({ type }) => type),
    ['send', 'send']
  )
  assert.is(surveysDeadline(surveys), QUERY_TIMEOUT_MS)
  const [end] = tick(surveys, QUERY_TIMEOUT_MS) as [SurveyAction & { type: 'surveyed' }]
  assert.equal(end.silent, [peer(1), peer(3)])
  assert.is(surveysDeadline(surveys), Number.POSITIVE_INFINITY)
})

survey('the timeout grows with the size of the network', () => {
  const surveys = createSurveys(peer(0))
  const others = Array.from({ length: 332 }, (_, n) => peer(n + 1))
  startSurvey(surveys, contextOf(5, others), askFor(1))
  tick(surveys, QUERY_TIMEOUT_MS + 8_999, others)
  assert.is(surveysDeadline(surveys), QUERY_TIMEOUT_MS + 9_000)
})

survey('a single node answers its own survey at once', () => {
  const [end] = startSurvey(createSurveys(peer(0)), contextOf(5, []), askFor(1))
  assert.ok(end?.type === 'surveyed' && end.tally.blocks === 5)
})

survey('an inquiry names the holders of each key', () => {
  const { surveys, token, actions } = started(KEYS)
  assert.is(actions.filter(({ type }) => type === 'look-up').length, 1)
  found(surveys, KEYS.slice(0, 2))
  for (const n of [1, 2, 3]) {
    const held = Uint8Array.of(n === 3 ? 0 : 0b10, n === 1 ? 0b1 : 0, 0)
    const end = onSurveyMessage(surveys, contextOf(0), peer(n), { type: 'inquired', token, held })
    if (n < 3) continue
    const [{ holders }] = end as [SurveyAction & { type: 'inquired' }]
    assert.equal(holders.get(KEYS[0] as BlockKey), [peer(0)])
    assert.equal(holders.get(KEYS[1] as BlockKey), [peer(0), peer(1), peer(2)])
    assert.equal(holders.get(KEYS[8] as BlockKey), [peer(1)])
    assert.is(holders.get(KEYS[9] as BlockKey), undefined)
  }
})

survey('a full node does not offer its unclaimed blocks to a recount', () => {
  const heldFor = (token: number, isFull: boolean) => {
    const surveys = createSurveys(peer(0))
    const inquiry = { type: 'inquiry' as const, token, keys: KEYS.slice(0, 2) }
    const [lookup] = onSurveyMessage(surveys, { ...contextOf(0), isFull }, peer(1), inquiry)
    const blocks = new Map(inquiry.keys.map((key, i) => [key, { held: true, hasLiveClaim: i === 0 }]))
    const result = { token: (lookup as SurveyAction & { type: 'look-up' }).token, found: blocks }
    const [answer] = onStoreAnswer(surveys.lookups, result, undefined)
    return answer?.type === 'send' && answer.message.type === 'inquired' ? answer.message.held[0] : undefined
  }
  assert.is(heldFor(WITH_IN_FLIGHT + 1, true), 0b01)
  assert.is(heldFor(WITH_IN_FLIGHT + 1, false), 0b11, 'it can still store the claim')
  assert.is(heldFor(1, true), 0b11, 'a search for lost blocks takes any copy')
})

survey('an answer of the wrong length is read only as far as it is valid', () => {
  for (const held of [new Uint8Array(0), new Uint8Array(64).fill(255)]) {
    const { surveys, token } = started(KEYS)
    onSurveyMessage(surveys, contextOf(0), peer(1), { type: 'inquired', token, held })
    const [end] = tick(surveys, QUERY_TIMEOUT_MS) as [SurveyAction & { type: 'inquired' }]
    assert.is(end.holders.size, held.length === 0 ? 0 : KEYS.length)
  }
})

survey("a peer's inquiry is answered with one bit per key", () => {
  const surveys = createSurveys(peer(0))
  const [check] = onSurveyMessage(surveys, contextOf(0), peer(1), { type: 'inquiry', token: 9, keys: KEYS })
  assert.ok(check?.type === 'look-up')
  const [answer] = found(surveys, [KEYS[0], KEYS[9]] as BlockKey[], check.token)
  assert.ok(answer?.type === 'send' && answer.message.type === 'inquired')
  assert.equal([...answer.message.held], [1, 2, 0])
  assert.equal(found(surveys, KEYS, check.token), [], 'once')
})

survey('beyond the limit a survey reports all peers as silent', () => {
  const surveys = createSurveys(peer(0))
  for (let i = 0; i < QUERIES_MAX; i++) startSurvey(surveys, contextOf(1), askFor(i))
  for (const keys of [undefined, KEYS]) {
    const [end, more] = startSurvey(surveys, contextOf(1), askFor(99, keys))
    assert.ok(end?.type === 'surveyed' || end?.type === 'inquired')
    for (const id of OTHERS) assert.ok(end.silent.includes(id))
    assert.is(more, undefined)
  }
  assert.is(surveys.open.size, QUERIES_MAX)
  for (let n = 0; n < 1_000; n++) {
    onSurveyMessage(surveys, contextOf(0), peer(n), { type: 'inquiry', token: 1, keys: KEYS })
  }
  assert.is(surveys.lookups.open.size, QUERIES_MAX)
})

survey('an inquiry with more keys than fit a message throws', () => {
  const keys = Array.from({ length: DATA_LIMITS.inquiryKeys + 1 }, (_, i) => keyIn(i))
  assert.throws(
    () => startSurvey(createSurveys(peer(0)), contextOf(1), askFor(1, keys)),
    (error: unknown) => error instanceof RangeError
  )
})

survey('the nodes to treat as lost are sent along, up to the message limit', () => {
  const surveys = createSurveys(peer(0))
  const without = [peer(2), peer(5)]
  const [sent] = startSurvey(surveys, contextOf(1), { type: 'survey', request: 1, without })
  assert.ok(sent?.type === 'send' && sent.message.type === 'survey')
  assert.equal(sent.message.without, without)
  const received: string[] = []
  const listening = {
    ...contextOf(0),
    tallyOf(lost: readonly PeerId[]) {
      received.push(...lost)
      return tallyOf(0)
    }
  }
  onSurveyMessage(createSurveys(peer(1)), listening, peer(0), sent.message)
  assert.equal(received, without)
  const many = Array.from({ length: DATA_LIMITS.lossMembers + 1 }, (_, i) => peer(i))
  assert.throws(
    () => startSurvey(surveys, contextOf(1), { type: 'survey', request: 2, without: many }),
    /lost/
  )
})

survey('a survey has the flag without which 0.6.0 leaves out the fully replicated counts', () => {
  const [sent] = startSurvey(createSurveys(peer(0)), contextOf(1), askFor(1))
  assert.ok(sent?.type === 'send' && sent.message.type === 'survey')
  assert.ok(sent.message.token >= 2 ** 40)
  const [reported] = onSurveyMessage(createSurveys(peer(1)), contextOf(5), peer(0), sent.message)
  assert.ok(reported?.type === 'send' && reported.message.type === 'tally')
  assert.equal(reported.message.tally.enough, [{ copies: 1, blocks: 5, bytes: 0 }])
})

/** A verified survey by a sound node. Peer 1 has a shortage and recounts; peer 2 runs an older release. */
function recounting() {
  const surveys = createSurveys(peer(0))
  const [sent] = startSurvey(surveys, contextOf(1, [peer(1), peer(2)]), {
    type: 'survey',
    request: 7,
    verified: true
  })
  if (sent?.type !== 'send') throw new Error('no survey was sent')
  const short = [{ copies: 1, blocks: 5, bytes: 0 }]
  const doubtful = { ...contextOf(0), tallyOf: () => ({ ...tallyOf(10), short }) }
  const [estimate] = onSurveyMessage(createSurveys(peer(1)), doubtful, peer(0), sent.message)
  if (estimate?.type !== 'send') throw new Error('no estimate was sent')
  assert.equal(onSurveyMessage(surveys, contextOf(0), peer(1), estimate.message), [])
  assert.equal(report(surveys, 2, sent.message.token, 100), [])
  assert.equal(tick(surveys, QUERY_TIMEOUT_MS), [])
  return { surveys, token: sent.message.token }
}

const outcomeOf = ([action]: SurveyAction[]) =>
  action?.type === 'surveyed' && [action.tally.blocks, action.tally.short.length, action.silent]

survey('the result of a recount replaces the estimate, also after the first timeout', () => {
  const { surveys, token } = recounting()
  assert.equal(outcomeOf(report(surveys, 1, token, 20)), [121, 0, []])
})

survey('a node that dies or never finishes its recount is silent, and its estimate stands', () => {
  const { surveys } = recounting()
  assert.equal(outcomeOf(tick(surveys, surveysDeadline(surveys))), [111, 1, [peer(1)]])
  assert.equal(outcomeOf(queriesForget(recounting().surveys.open, peer(1))), [111, 1, [peer(1)]])
})

survey.run()
