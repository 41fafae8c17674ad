/** `npm run simulate -- --strangers` does the same with 300 members for 90 days. */
// limit: 180 s
// campaign
import { SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { PLANNED, quietNetwork, tryAttack } from '../../src/experiments/attacks.ts'
import {
  DAY_MS,
  grow,
  type Participant,
  simulatePublicNetwork as runStrangers,
  type World
} from '../../src/experiments/public-network.ts'
import { sampleOf } from '../support/seeds.ts'

const SIZE = { seed: 1, days: 27, honest: 80, slots: 64 }
const quiet = quietNetwork(SIZE)

const strangers = suite('Sybil attacks')

strangers('without an attack nothing is lost, and nobody loses a seat', () => {
  assert.is(quiet.metrics.lost, 0)
  assert.is(quiet.metrics.unseated, 0)
  assert.ok(quiet.metrics.copied > 0)
})

strangers('doubling the membership seats the newcomers with little extra data movement', () => {
  const step = (world: World) => {
    if (world.nowMs === 2 * DAY_MS) grow(world, SIZE.honest)
  }
  const grown = runStrangers({ ...SIZE, rules: SEAT_RULES, attack: { step } })
  assert.ok(grown.seats.seated.size > 1.8 * SIZE.honest)
  assert.ok(
    grown.metrics.copied < 1.2 * quiet.metrics.copied,
    `${grown.metrics.copied}, not ${quiet.metrics.copied}`
  )
  assert.is(grown.metrics.lost, 0)
})

/** Every other honest member, and all attackers but ten, which serve as their witnesses. */
function isBehindNat({ id, isHonest }: Participant): boolean {
  return isHonest ? /[02468]$/.test(id) : !/^attacker-\d$/.test(id)
}

for (const planned of PLANNED) {
  strangers(`${planned.name}: fails, and succeeds without its defence`, () => {
    assert.is(tryAttack(planned, SIZE, { quiet, isComplete: true }).broken, undefined)
    assert.type(tryAttack(planned, SIZE, { quiet, isComplete: false }).broken, 'string')
  })
}

for (const planned of sampleOf(PLANNED.slice(0, 2), PLANNED)) {
  strangers(`${planned.name}: also fails from behind NAT`, () => {
    assert.is(tryAttack(planned, { ...SIZE, isBehindNat }, { quiet, isComplete: true }).broken, undefined)
  })
}

strangers.run()
