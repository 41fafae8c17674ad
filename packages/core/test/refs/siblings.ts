import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { removeExpiredMembers } from '../../src/placement/holders.ts'
import type { KnownRef } from '../../src/refs/rules/entry.ts'
import type { RefRecord } from '../../src/refs/rules/record.ts'
import { hasOutlived, needsRenewal, needsVotersFromSibling, siblingRoundMs } from '../../src/refs/siblings.ts'
import { SEAT_RULES, TESTNET_RULES } from '../../src/seats/rules.ts'
import { become, holdersOf, peer } from '../support/data.ts'

const [SELF, SIBLING, STRANGER] = [peer(0), peer(1), peer(2)]
const contextOf = () => ({ self: SELF, siblings: [SIBLING], holders: holdersOf(6) })

const siblings = suite('siblings')

siblings("a node claims its sibling's names, and its own, only while that sibling is offline", () => {
  const context = contextOf()
  const renewed = () => [SELF, SIBLING, STRANGER].filter((owner) => needsRenewal(context, owner))
  become(context.holders, 2, { state: 'dead' })
  assert.equal(renewed(), [])
  become(context.holders, 1, { state: 'dead' })
  assert.equal(renewed(), [SELF, SIBLING])
  assert.ok(needsRenewal({ ...context, siblings: [peer(99)] }, peer(99)), 'one that this node never met')
})

siblings('among friends, a sibling that is only asleep needs no renewal', () => {
  const context = contextOf()
  context.holders.maySleep.add(SIBLING)
  become(context.holders, 1, { state: 'dead' })
  const renewed = (isAmongFriends: boolean) =>
    [SELF, SIBLING].filter((owner) => needsRenewal({ ...context, isAmongFriends }, owner))
  assert.equal([renewed(true), renewed(false)], [[], [SELF, SIBLING]])
})

siblings('a node replaces lost voters for an offline sibling, unless that would restart a lifetime', () => {
  const context = contextOf()
  const terms = { owner: SIBLING, electorate: [3, 4, 5].map(peer), replicas: 3, lifetimeMs: 0, metadata: [] }
  const isDue = (other = {}) =>
    needsVotersFromSibling(context, { ...terms, ...other } as unknown as RefRecord)
  const lose = (n: number) => {
    become(context.holders, n, { state: 'dead' })
    removeExpiredMembers(context.holders, 3_600_000)
  }
  lose(3)
  assert.is(isDue(), false, 'its owner is online')
  lose(1)
  assert.is(isDue(), true)
  assert.is(isDue({ electorate: [0, 4, 5].map(peer) }), false)
  assert.is(isDue({ lifetimeMs: 1 }), false)
  assert.is(isDue({ owner: peer(3) }), false)
})

siblings('a lifetime runs from the median time of the votes', () => {
  const known = (lifetimeMs: number, times: number[]) => {
    const receipts = new Map(times.map((timeMs, n) => [peer(n), { timeMs }]))
    return { record: { lifetimeMs }, receipts } as unknown as KnownRef
  }
  assert.is(hasOutlived(known(100, [0, 9_000, 1_000]), 1_099), false)
  assert.is(hasOutlived(known(100, [0, 9_000, 1_000]), 1_100), true)
  assert.is(hasOutlived(known(0, [0]), 1e12), false)
  assert.is(hasOutlived(known(100, []), 1e12), false)
})

siblings('at least ten rounds fit into the shortest lease', () => {
  for (const rules of [SEAT_RULES, TESTNET_RULES, { ...TESTNET_RULES, leaseLeastMs: 60_000 }]) {
    assert.ok(10 * siblingRoundMs(rules) <= rules.leaseLeastMs)
  }
})

siblings.run()
