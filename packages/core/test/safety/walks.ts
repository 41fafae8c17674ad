import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { NO_LOSSES } from '../../src/safety/loss-token.ts'
import {
  isVerified,
  needsWalkNow,
  VERIFIED_TOKENS_MAX,
  walkAgeMs,
  walkerAmong,
  withVerified
} from '../../src/safety/walks.ts'
import { peer } from '../support/data.ts'

const record = (verifiedTokens: string[], ageMs?: number) => ({ verifiedTokens, walkAgeMs: ageMs })

test("any node's walk verifies a token, and a network without events needs none", () => {
  assert.ok(isVerified(NO_LOSSES, []))
  assert.ok(isVerified('a', [record([]), record(['a'])]))
  assert.not(isVerified('b', [record([]), record(['a'])]))
})

test('the token of the day outlasts those of many nights', () => {
  let tokens = ['day']
  for (let night = 0; night < 20; night++) {
    tokens = withVerified(tokens, `night ${night}`)
    assert.ok(tokens.includes('day') && tokens.length <= VERIFIED_TOKENS_MAX)
    tokens = withVerified(tokens, 'day')
  }
})

test('a walk waits only while offline nodes explain a shortage and no loss is known', () => {
  const night = { isCountHealthy: false, isAnyOffline: true, isLossLikely: false }
  assert.not(needsWalkNow(night))
  for (const change of [{ isCountHealthy: true }, { isAnyOffline: false }, { isLossLikely: true }])
    assert.ok(needsWalkNow({ ...night, ...change }))
})

test('all nodes choose the same walker, and the latest walk counts', () => {
  const nodes = [0, 9, 9].map((capacity, n) => ({ id: peer(n), capacity }))
  assert.is(walkerAmong(nodes), walkerAmong(nodes.toReversed()))
  assert.is.not(walkerAmong(nodes), peer(0))
  assert.is(walkAgeMs([record([]), record([], 7), record([], 5)]), 5)
  assert.is(walkAgeMs([record([])]), Number.POSITIVE_INFINITY)
})

test.run()
