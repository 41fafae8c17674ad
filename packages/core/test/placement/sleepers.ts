import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  actingHolders,
  type Holders,
  reachableHolders,
  removeExpiredMembers
} from '../../src/placement/holders.ts'
import { allowSleep } from '../../src/placement/sleepers.ts'
import { become, holdersOf, member, peer } from '../support/data.ts'

const SLOTS = Array.from({ length: 200 }, (_, slot) => slot)
const SLEEPERS = [2, 3, 4]
const listsOf = (holders: Holders, of = actingHolders) => SLOTS.map((slot) => of(holders, slot, 3))

/** Five members, of which three have been asleep for longer than the repair delay. */
function atNight(): Holders {
  const holders = holdersOf(5)
  allowSleep(
    holders,
    SLEEPERS.map((n) => member(n))
  )
  for (const n of SLEEPERS) become(holders, n, { state: 'dead' })
  removeExpiredMembers(holders, 3_600_000)
  return holders
}

const sleepers = suite('sleepers in placement')

sleepers('no member takes over the slots of a sleeper, however many are asleep', () => {
  const awake = listsOf(holdersOf(5)).map((list) => list.filter((id) => id === peer(0) || id === peer(1)))
  assert.equal(listsOf(atNight()), awake)
})

sleepers('a member that starts at night computes the same holders', () => {
  const started = holdersOf(2)
  allowSleep(
    started,
    SLEEPERS.map((n) => member(n))
  )
  assert.equal(listsOf(started), listsOf(atNight()))
})

sleepers('the reachable holders are those that would act if the sleepers were gone', () => {
  const holders = atNight()
  const reachable = listsOf(holders, reachableHolders)
  allowSleep(holders, [])
  assert.equal(listsOf(holders), reachable)
  assert.equal(reachable, listsOf(holdersOf(2)))
})

sleepers.run()
