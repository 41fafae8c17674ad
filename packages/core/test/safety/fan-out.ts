import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import {
  onRpcSettled,
  QUERIES_MAX,
  QUERY_TIMEOUT_MS,
  queriesTick,
  RPCS_MAX
} from '../../src/safety/fan-out.ts'
import { addTallies } from '../../src/safety/replica-count.ts'
import {
  createSurveys,
  onSurveyMessage,
  type SurveyAction,
  type SurveyContext,
  startSurvey,
  surveysDeadline
} from '../../src/safety/survey.ts'
import { peer } from '../support/data.ts'

const peers = (count: number) => Array.from({ length: count }, (_, n) => peer(n + 1))
const tallyOf = (blocks: number) => ({ ...addTallies([]), blocks })
const at = (nowMs: number, others = peers(3)): SurveyContext => {
  return { nowMs, others: () => others, tallyOf: () => tallyOf(1), atRiskOf: () => [] }
}
const recipients = (actions: readonly SurveyAction[]) =>
  actions.map((one) => ('to' in one ? one.to : one.type))

/** A survey by node 0, which counts one block itself. */
function startedSurvey() {
  const surveys = createSurveys(peer(0))
  const [sent] = startSurvey(surveys, at(0), { type: 'survey', request: 7 })
  assert.ok(sent?.type === 'send')
  const { token } = sent.message
  const answer = (n: number, blocks: number) =>
    onSurveyMessage(surveys, at(0), peer(n), { type: 'tally', token, tally: tallyOf(blocks) })
  return { surveys, answer }
}

function startedRpc(nodes: readonly PeerId[], workMs?: number) {
  const surveys = createSurveys(peer(0))
  const calls = startSurvey(surveys, at(0), { type: 'query', request: 7, subject: 'usage', nodes, workMs })
  const [first] = calls
  assert.ok(first?.type === 'rpc')
  const settle = (n: number, isAnswered: boolean) =>
    onRpcSettled(surveys.open, at(0), { token: first.token, from: peer(n), isAnswered })
  return { surveys, calls, settle }
}

const fanOut = suite('fan-out')

fanOut('a control message is resent twice, and only to the nodes that have not answered', () => {
  const { surveys, answer } = startedSurvey()
  answer(2, 10)
  assert.is(surveysDeadline(surveys), 1_000)
  assert.equal(queriesTick(surveys.open, at(999)), [])
  assert.equal(recipients(queriesTick(surveys.open, at(1_000))), [peer(1), peer(3)])
  answer(1, 100)
  assert.equal(recipients(queriesTick(surveys.open, at(2_000))), [peer(3)])
  assert.is(surveysDeadline(surveys), QUERY_TIMEOUT_MS)
  assert.equal(answer(3, 1_000), [{ type: 'surveyed', request: 7, tally: tallyOf(1_111), silent: [] }])
})

fanOut('a query starts over among the remaining nodes when an awaited one goes offline', () => {
  const { surveys, answer } = startedSurvey()
  for (const n of [1, 2]) answer(n, 1_000)
  assert.equal(recipients(queriesTick(surveys.open, at(1_000, peers(2)))), peers(2))
  assert.equal([...answer(3, 1_000), ...answer(1, 10)], [])
  assert.equal(answer(2, 100), [{ type: 'surveyed', request: 7, tally: tallyOf(111), silent: [] }])
})

fanOut('a failed RPC makes its node silent at once', () => {
  const { settle } = startedRpc(peers(2))
  assert.equal([...settle(1, false), ...settle(1, true), ...settle(9, true)], [])
  assert.equal(settle(2, true), [{ type: 'queried', request: 7, silent: [peer(1)] }])
})

fanOut('an RPC is not resent, and its work extends the common timeout', () => {
  const { surveys, settle } = startedRpc(peers(2), 500)
  settle(1, true)
  assert.equal(queriesTick(surveys.open, at(QUERY_TIMEOUT_MS + 499)), [])
  assert.equal(queriesTick(surveys.open, at(QUERY_TIMEOUT_MS + 500)), [
    { type: 'queried', request: 7, silent: [peer(2)] }
  ])
  assert.equal(settle(2, true), [])
})

fanOut('RPCs in flight are limited, and nodes that were never called are silent', () => {
  const nodes = peers(RPCS_MAX + 3)
  const { surveys, calls, settle } = startedRpc(nodes)
  assert.equal(recipients(calls), nodes.slice(0, RPCS_MAX))
  assert.equal(recipients([...settle(1, true), ...settle(2, false)]), nodes.slice(RPCS_MAX, -1))
  assert.equal(queriesTick(surveys.open, at(surveysDeadline(surveys))), [
    { type: 'queried', request: 7, silent: nodes.slice(1) }
  ])
})

fanOut('too many queries of one subject do not block another', () => {
  const surveys = createSurveys(peer(0))
  const start = (subject: string) =>
    recipients(startSurvey(surveys, at(0), { type: 'query', request: 7, subject, nodes: peers(1) }))
  for (let i = 0; i < QUERIES_MAX; i++) start('usage')
  assert.equal([start('usage'), start('holds')], [['queried'], [peer(1)]])
})

fanOut.run()
