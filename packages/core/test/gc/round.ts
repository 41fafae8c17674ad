import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_LIMITS as LIMITS } from '../../src/base/limits.ts'
import { type RoundState, selectRound } from '../../src/gc/round.ts'
import { createScan, recordFound } from '../../src/gc/scan.ts'
import { actingHolders } from '../../src/placement/holders.ts'
import { CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

const HOLDERS = holdersOf(4)
const CLAIMS = [{ claimant: 'aa'.repeat(33), sequence: 2, live: false }]
/** A slot's first holder, which queries its blocks. */
const first = (slot: number) => actingHolders(HOLDERS, slot, 3)[0]
const slots = Array.from({ length: 1_000 }, (_, slot) => slot)
const [theirs, ours] = [
  slots.find((slot) => first(slot) === peer(1)),
  slots.find((slot) => first(slot) === peer(0))
]

const round = suite('round')

round('blocks that other holders should query do not starve ours', () => {
  const requested: RoundState['queried'] = new Map()
  const state: RoundState = {
    self: peer(0),
    config: { ...CONFIG, collectGraceMs: 0 },
    scan: createScan(),
    queried: requested,
    isStuck: false
  }
  const before = Array.from({ length: 3 * LIMITS.collectAsked }, (_, i) => keyIn(theirs as number, i))
  const last = keyIn(ours as number)
  const copies = [...before, last].map((key) => ({ key, replicas: 3, claims: CLAIMS, forMs: 0 }))
  recordFound(state.scan, { token: 0, copies, next: undefined }, 0, 0)
  let rounds = 0
  for (; !requested.has(last) && rounds < 10; rounds++) {
    requested.clear()
    selectRound(state, { holders: HOLDERS, members: 4 }, 1_000)
  }
  assert.is(rounds, 4)
})

round.run()
