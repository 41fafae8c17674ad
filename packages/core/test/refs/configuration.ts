import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { pick, seeded, shuffle } from '../../src/base/random.ts'
import { needsReconfiguration, nextConfiguration, voterCount } from '../../src/refs/configuration.ts'
import { createNodeRoster, removeFromRoster, updateRoster } from '../../src/refs/roster.ts'
import { majorityOf } from '../../src/refs/rules/record.ts'
import { become, holdersOf, member, peer } from '../support/data.ts'

const ID = 'ab'.repeat(32)

function viewOf(nodes: number, dead: readonly number[] = []) {
  const [holders, roster] = [holdersOf(nodes), createNodeRoster()]
  for (let n = 0; n < nodes; n++) updateRoster(roster, member(n))
  for (const n of dead) become(holders, n, { state: 'dead' })
  return { holders, roster }
}

const configuration = suite('voter configuration')

configuration('a change never lowers the failures that a name survives, and needs no second one', () => {
  for (let seed = 1; seed <= 1_000; seed++) {
    const random = seeded(seed)
    const [nodes, replicas] = [[...Array(1 + pick(random, 10)).keys()], 1 + pick(random, 5)]
    const dead = nodes.filter(() => random() < 0.3)
    const view = viewOf(nodes.length, dead)
    for (const n of dead) if (random() < 0.3) removeFromRoster(view.roster, peer(n))
    const survives = (voters: PeerId[]) =>
      voters.filter((one) => !dead.map(peer).includes(one)).length - majorityOf(voters)
    const size = voterCount(replicas, 1 + pick(random, nodes.length))
    const current = shuffle(random, nodes.map(peer)).slice(0, size)
    if (survives(current) < 0) continue
    const next = nextConfiguration(view, ID, replicas, current)
    assert.ok(survives(next) >= survives(current), `seed ${seed}`)
    assert.not.ok(needsReconfiguration(view, { id: ID, electorate: next }, replicas), `seed ${seed}`)
  }
})

configuration('a node that is catching up displaces no voter', () => {
  const all = [0, 1, 2, 3].map(peer)
  for (const behind of all) {
    const current = all.filter((one) => one !== behind)
    assert.equal(nextConfiguration({ ...viewOf(4), behind: [behind] }, ID, 3, current).sort(), current)
  }
})

configuration.run()
