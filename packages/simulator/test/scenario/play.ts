// limit: 240 s
// campaign
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { copiesOf, drawScenario, LAN, play } from '../../src/index.ts'
import { sampleOf, seedsOr } from '../support/seeds.ts'

/** Seeds of a run; `CAIRN_SEEDS=1000` for more, `CAIRN_SEEDS=17-17` for one. `npm run simulate` has more. */
const [FIRST, LAST] = seedsOr(3, 8)
const SIZE = { nodes: 8, minutes: 3 }

const playing = suite('scenarios')

playing(`all invariants hold under random faults, seeds ${FIRST} to ${LAST}`, () => {
  const broken: string[] = []
  for (let seed = FIRST; seed <= LAST; seed++) {
    const outcome = play(drawScenario({ seed, ...SIZE }))
    assert.ok(outcome.messages > 0)
    if (outcome.broken === undefined) continue
    const command = `npm run simulate -- --first-seed ${seed} --seeds 1 --nodes ${SIZE.nodes} --minutes 3`
    broken.push(`seed ${seed}: ${outcome.broken}\nreplay: ${command}\n${outcome.log.join('\n')}`)
  }
  assert.is(broken.length, 0, `${broken.length} seeds break:\n${broken.slice(0, 5).join('\n\n')}`)
})

playing('all invariants hold in a long run on twelve nodes', () => {
  assert.is(play(drawScenario({ seed: 1, nodes: 12, minutes: sampleOf(15, 60) })).broken, undefined)
})

playing('regression seeds from twenty thousand simulated days pass', () => {
  const seeds = [
    ...[1_010_095, 1_010_101, 1_010_171, 1_010_645, 1_010_777, 1_012_006, 1_012_985],
    ...[1_013_257, 1_014_075, 1_041_459]
  ]
  for (const seed of seeds) {
    const nodes = seed < 1_040_000 ? 5 : 4
    assert.is(play(drawScenario({ seed, nodes, minutes: 1_440 })).broken, undefined, `seed ${seed}`)
  }
})

playing('a run is determined by its seed', () => {
  const [one, again, other] = [FIRST, FIRST, FIRST + 1].map((seed) => play(drawScenario({ seed, ...SIZE })))
  assert.is(one?.hash, again?.hash)
  assert.equal(one?.log, again?.log)
  assert.is.not(one?.hash, other?.hash)
})

playing('a permanent one-way partition of a minority does not block repair', () => {
  for (const how of ['deaf', 'mute'] as const) {
    const scenario = { ...drawScenario({ seed: 4, ...SIZE }), cutOff: { nodes: [6, 7], how } }
    assert.is(play(scenario).broken, undefined, how)
  }
})

playing('a scenario replays identically from JSON', () => {
  const drawn = drawScenario({ seed: 5, ...SIZE })
  assert.is(play(JSON.parse(JSON.stringify(drawn))).hash, play(drawn).hash)
})

// Shrunk from seed 271 (one hour, 12 nodes). With some seeds for the rest, node 7 cannot leave.
playing('two partitioned members that know of a removal may both leave', () => {
  const drawn = drawScenario({ seed: 271, nodes: 12, minutes: 1 })
  const side = [10, 0, 4, 9, 3, 1, 11, 8]
  const steps = [
    { type: 'leave', node: 10, atMs: 9_980 } as const,
    { type: 'partition', side, atMs: 14_550 } as const,
    { type: 'put', node: 6, count: 11, size: 4_096, ack: 'all', replicas: 3, atMs: 22_264 } as const,
    { type: 'end', node: 7, put: 0, atMs: 32_418 } as const,
    { type: 'leave', node: 7, atMs: 32_606 } as const,
    { type: 'leave', node: 6, atMs: 41_727 } as const
  ]
  const quiet = { steps, skewed: [], cutOff: undefined, link: LAN, untilMs: 60_000 }
  const outcome = play({ ...drawn, ...quiet, seed: 2 })
  assert.is(outcome.log.filter((line) => line.endsWith(' left')).length, 3, outcome.log.join('\n'))
  assert.is(outcome.broken, undefined)
})

playing('a member suspended until it is declared dead returns, and the cluster heals', () => {
  const drawn = drawScenario({ seed: 1, ...SIZE })
  const put = { type: 'put', node: 0, count: 6, size: 4_096, ack: 'all', replicas: drawn.replicas } as const
  const steps = [
    { ...put, atMs: 20_000 },
    { type: 'stall', node: 3, forMs: 90_000, atMs: 21_000 } as const,
    { ...put, atMs: 100_000 }
  ]
  const quiet = { steps, outside: [], skewed: [], cutOff: undefined, link: LAN, untilMs: 120_000 }
  let deaths = 0
  const outcome = play({ ...drawn, ...quiet }, ({ cluster }) => {
    deaths = cluster.deaths.filter(({ of }) => of === 3).length
  })
  assert.is(outcome.broken, undefined)
  assert.ok(deaths > 0, 'it was declared dead')
})

playing('removed blocks are collected, unless another put claims them', () => {
  const drawn = drawScenario({ seed: 1, ...SIZE })
  const put = { type: 'put', node: 0, count: 6, size: 4_096, ack: 'all', replicas: drawn.replicas } as const
  const again = { type: 'put-again', node: 1, put: 1, ack: 'all', replicas: drawn.replicas } as const
  const steps = [
    { ...put, atMs: 20_000 },
    { ...put, atMs: 20_000 },
    { ...again, atMs: 30_000 },
    { type: 'end', node: 2, put: 0, atMs: 40_000 } as const,
    { type: 'end', node: 3, put: 1, atMs: 40_000 } as const
  ]
  const quiet = { steps, outside: [], skewed: [], cutOff: undefined, link: LAN, untilMs: 41_000 }
  const seen: string[][] = []
  const outcome = play({ ...drawn, ...quiet }, ({ cluster, puts }) => {
    const isThere = (key: BlockKey) => copiesOf(cluster, key).length > 0
    for (const { keys } of puts) seen.push(keys.filter(isThere))
  })
  assert.is(outcome.broken, undefined)
  assert.equal(
    seen.map((keys) => keys.length),
    [0, 6, 6]
  )
})

playing.run()
