// limit: 120 s
/** Membership under virtual time, with 1 … 50 ms of delay and 10% of messages lost. */

// campaign
import {
  allSee,
  cut,
  falseDeaths,
  feed,
  freeze,
  gather,
  heal,
  kill,
  LAN,
  LOSSY,
  type Members,
  memberAt,
  partition,
  peerOf,
  restart,
  runTo,
  runUntil,
  simulateMembers,
  stall,
  tableOf,
  thaw
} from '@cairn/simulator'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from './support/seeds.ts'

const SEEDS = Array.from({ length: sampleOf(5, 25) }, (_, i) => i + 1)
const replay = (sim: Members) => `seed ${sim.options.seed}`

/** A converged network of five. */
function five(seed: number): Members {
  const sim = simulateMembers({ seed, nodes: 5, link: LOSSY })
  gather(sim)
  runTo(sim, sim.nowMs + 5_000)
  return sim
}

const membership = suite('membership')

membership('all detect a killed process within 5 s, with no false deaths', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    kill(sim, 3)
    const tookMs = runUntil(sim, 5_000, () => allSee(sim, 3, 'dead'))
    assert.ok(tookMs !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 20_000)
    assert.equal(falseDeaths(sim, 0, [3]), [], replay(sim))
  }
})

membership('all detect a frozen process within 15 s, with no false deaths', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    freeze(sim, 3)
    const tookMs = runUntil(sim, 15_000, () => allSee(sim, 3, 'dead'))
    assert.ok(tookMs !== undefined, replay(sim))
    assert.equal(falseDeaths(sim, 0, [3]), [], replay(sim))
  }
})

membership('all detect a partitioned member within 15 s, and it returns after the partition heals', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    partition(sim.network, [[3]])
    const tookMs = runUntil(sim, 15_000, () => allSee(sim, 3, 'dead'))
    assert.ok(tookMs !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 30_000)
    heal(sim.network)
    const healedMs = runUntil(sim, 60_000, () => agreed(sim))
    assert.ok(healedMs !== undefined, replay(sim))
  }
})

/** Whether all live nodes see each other as alive. */
function agreed(sim: Members): boolean {
  return sim.nodes.every(({ up }, node) => !up || allSee(sim, node, 'alive'))
}

membership('a member that can send but not receive is declared dead, and causes no false deaths', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    for (let other = 0; other < 5; other++) if (other !== 3) cut(sim.network, other, 3)
    assert.ok(runUntil(sim, 15_000, () => allSee(sim, 3, 'dead')) !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 60_000)
    assert.ok(allSee(sim, 3, 'dead'), replay(sim))
    const elsewhere = falseDeaths(sim, 0, [3])
    assert.equal(elsewhere, [], replay(sim))
  }
})

membership('two members without a direct link stay alive through indirect probes', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    cut(sim.network, 1, 3)
    cut(sim.network, 3, 1)
    runTo(sim, sim.nowMs + 120_000)
    assert.equal(falseDeaths(sim, 0), [], replay(sim))
  }
})

membership('an observer that stalls for 10 s declares nobody dead, and is back at once', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    stall(sim, 3, 10_000)
    runTo(sim, sim.nowMs + 10_000)
    const tookMs = runUntil(sim, 10_000, () => agreed(sim))
    assert.ok(tookMs !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 20_000)
    assert.equal(
      falseDeaths(sim, 0).filter(({ by, of }) => by === 3 || of !== 3),
      [],
      replay(sim)
    )
  }
})

membership('a machine that was suspended for an hour declares nobody dead', () => {
  for (const seed of SEEDS.slice(0, sampleOf(1, 5))) {
    const sim = five(seed)
    freeze(sim, 3)
    runTo(sim, sim.nowMs + 3_600_000)
    assert.ok(allSee(sim, 3, 'dead'), replay(sim))
    thaw(sim, 3)
    assert.ok(runUntil(sim, 30_000, () => agreed(sim)) !== undefined, replay(sim))
    assert.equal(
      falseDeaths(sim, 0, []).filter(({ by }) => by === 3),
      [],
      replay(sim)
    )
  }
})

membership('a partition heals within 60 s, with no false deaths within either side', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    partition(sim.network, [
      [0, 1, 2],
      [3, 4]
    ])
    runTo(sim, sim.nowMs + 60_000)
    for (const [by, of] of [
      [0, 3],
      [1, 4],
      [3, 2],
      [4, 0]
    ] as const) {
      assert.is(memberAt(sim, by, of)?.state, 'dead', replay(sim))
    }
    heal(sim.network)
    assert.ok(runUntil(sim, 60_000, () => agreed(sim)) !== undefined, replay(sim))
    const side = (node: number) => node < 3
    const within = falseDeaths(sim, 0).filter(({ by, of }) => side(by) === side(of))
    assert.equal(within, [], replay(sim))
  }
})

membership('all see a departing member as leaving, then left, and never dead', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    feed(sim, 3, { type: 'leave' })
    assert.ok(runUntil(sim, 5_000, () => allSee(sim, 3, 'leaving')) !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 20_000)
    feed(sim, 3, { type: 'left-now' })
    runTo(sim, sim.nowMs + 100)
    kill(sim, 3)
    assert.ok(runUntil(sim, 5_000, () => allSee(sim, 3, 'left')) !== undefined, replay(sim))
    runTo(sim, sim.nowMs + 30_000)
    assert.ok(allSee(sim, 3, 'left'), replay(sim))
    assert.equal(falseDeaths(sim, 0), [], replay(sim))
  }
})

membership('a member that restarts with only its identity rejoins with a higher incarnation', () => {
  for (const seed of SEEDS) {
    for (const downMs of [100, 20_000]) {
      const sim = five(seed)
      feed(sim, 3, { type: 'describe', metadata: { capacity: 5 } })
      runTo(sim, sim.nowMs + 5_000)
      kill(sim, 3)
      runTo(sim, sim.nowMs + downMs)
      restart(sim, 3)
      feed(sim, 3, { type: 'join', addresses: [peerOf(1)] })
      const back = () =>
        agreed(sim) && sim.states.every((_, by) => memberAt(sim, by, 3)?.capacity === 2 ** 40)
      assert.ok(runUntil(sim, 15_000, back) !== undefined, `${replay(sim)}, down for ${downMs} ms`)
      assert.ok((memberAt(sim, 0, 3)?.incarnation ?? 0) > 1)
      assert.is(memberAt(sim, 0, 3)?.id, peerOf(3))
      assert.is(sim.states[0]?.table.known.size, 5)
    }
  }
})

membership('all five rejoin from their persisted addresses', () => {
  for (const seed of SEEDS) {
    const sim = five(seed)
    for (let node = 0; node < 5; node++) kill(sim, node)
    for (let node = 0; node < 5; node++) {
      restart(sim, node)
      const members = [0, 1, 2, 3, 4].map((i) => ({ id: peerOf(i), addresses: [peerOf(i)] }))
      feed(sim, node, { type: 'found', members })
    }
    assert.ok(runUntil(sim, 15_000, () => agreed(sim)) !== undefined, replay(sim))
  }
})

membership('a node can join through any member, even with a dead address in its list', () => {
  for (let through = 0; through < 5; through++) {
    const sim = simulateMembers({ seed: 1 + through, nodes: 7, link: LOSSY })
    for (let node = 1; node < 5; node++) feed(sim, node, { type: 'join', addresses: [peerOf(node - 1)] })
    runTo(sim, 20_000)
    kill(sim, 6)
    feed(sim, 5, { type: 'join', addresses: [peerOf(6), peerOf(through)] })
    const known = () => allSee(sim, 5, 'alive') && sim.states[5]?.table.known.size === 6
    assert.ok(runUntil(sim, 10_000, known) !== undefined, replay(sim))
  }
})

membership('a hundred nodes join through one address and converge', () => {
  const sim = simulateMembers({ seed: 1, nodes: 100, link: LOSSY })
  gather(sim, 10_000) // takes 11 s if new members do not gossip their own records
  const same = () => sim.states.every((_, node) => tableOf(sim, node) === tableOf(sim, 0))
  sim.network.link = { ...LOSSY, loss: 0 } // with loss, some member is always under suspicion
  assert.ok(runUntil(sim, 30_000, same) !== undefined, replay(sim))
  assert.equal(falseDeaths(sim, 0), [])
})

membership('idle traffic per member is the same with ten and a hundred members', () => {
  for (const nodes of [10, 100]) {
    const sim = simulateMembers({ seed: 1, nodes, link: LAN })
    gather(sim)
    runTo(sim, 100_000) // the initial rumours are piggybacked for a while
    const { bytes, messages } = sim
    runTo(sim, 130_000)
    assert.ok((sim.messages - messages) / 30 / nodes < 2.1, `${nodes}: messages`)
    assert.ok((sim.bytes - bytes) / 30 / nodes < 35, `${nodes}: bytes`)
  }
})

membership.run()
