// limit: 300 s
// campaign
import { LOG_LIMITS, type Task } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { logAt, putObject, type Traffic, trafficOf } from '../../src/buckets/costs.ts'
import { createHistory } from '../../src/buckets/history.ts'
import { hostAt } from '../../src/buckets/hosts.ts'
import { replicasOn } from '../../src/buckets/log.ts'
import { ANSWER_MS } from '../../src/buckets/rpc.ts'
import { NAME, play, type Stage } from '../../src/buckets/scenarios.ts'
import type { BucketSetup } from '../../src/buckets/setup.ts'
import { startNode } from '../../src/buckets/state-loss.ts'
import { runAll } from '../../src/buckets/world.ts'
import { freshKeys, put } from '../../src/cluster/cluster.ts'
import { setLine } from '../../src/engine/network.ts'
import { sampleOf } from '../support/seeds.ts'

const SMALL = 4_096
/** Simulated changes are large, so only time starts a checkpoint. */
const limits = { ...LOG_LIMITS, checkpointBytes: 1e8 }

const costs = suite('costs of bucket requests')

function sites(nodes: number, roundTripMs = 100, up = 2_500) {
  const link = { delayMsMin: roundTripMs / 2, delayMsMax: roundTripMs / 2, loss: 0, duplication: 0 }
  return { nodes, link, line: { up, queueMs: 2_000 } }
}

/** Every node has written once before the steps begin. */
async function check(setup: Omit<BucketSetup, 'seed'>, steps: (stage: Stage) => Task<void>): Promise<void> {
  const failure = await play({ seed: 1, limits, ...setup }, function* (stage) {
    for (const node of stage.nodes) yield* putObject(stage, node, SMALL)
    yield* steps(stage)
    return ''
  })
  assert.is(failure, undefined)
}

/** Computing and syncing may add half a round trip of 100 ms. */
function* within({ world: { cluster } }: Stage, roundTrips: number, work: Task<unknown>): Task<void> {
  const sinceMs = cluster.nowMs
  yield* work
  assert.ok(
    cluster.nowMs - sinceMs < 100 * roundTrips + 50,
    `${cluster.nowMs - sinceMs} ms for ${roundTrips}`
  )
}

const read = ({ world }: Stage, node: number) => hostAt(world, node).log.read(NAME)

costs('a small PUT takes two round trips and the state of a read one, idle or with sixteen clients', () =>
  check(sites(5), function* (stage) {
    const [, origin = 0, reader = 0] = stage.nodes
    const log = logAt(stage, origin)
    yield* stage.wait(10_000)
    assert.is((yield* trafficOf(stage, 0, stage.wait(sampleOf(30_000, 3_600_000)))).messages, 0)
    yield* within(stage, 1, read(stage, reader))
    yield* within(stage, 2, putObject(stage, origin, SMALL))
    yield* within(stage, 1, read(stage, reader))
    function* client(_: unknown, i: number): Task<void> {
      yield* stage.wait(13 * i)
      for (let puts = 0; puts < 12; puts++) yield* within(stage, 2, putObject(stage, origin, SMALL))
    }
    yield* runAll(Array.from({ length: 16 }, client))
    yield* hostAt(stage.world, reader).readRoot(NAME)
    assert.ok(log)
    assert.equal(logAt(stage, origin), log)
  })
)

costs('a PUT of 200 kB takes four round trips, and a small one without a log three', async () => {
  await check(sites(5, 100, 12_500), function* (stage) {
    const [, origin = 0] = stage.nodes
    for (let i = 0; i < 10; i++) yield* putObject(stage, origin, 200_000) // opens the windows
    yield* within(stage, 4, putObject(stage, origin, 200_000))
  })
  await check({ ...sites(5), hasLogs: false, storage: 'upload' }, (stage) =>
    within(stage, 3, putObject(stage, stage.nodes[1] as number, SMALL))
  )
})

costs('at 20 Mbit/s, a PUT of 200 kB waits only for the copies of its quorum, of 80 ms each', () =>
  check(sites(5), function* (stage) {
    const [, origin = 0] = stage.nodes
    for (let i = 0; i < 10; i++) yield* putObject(stage, origin, 200_000)
    for (let i = 0; i < 10; i++) yield* within(stage, 3 + 2 * 0.8, putObject(stage, origin, 200_000))
  })
)

const REQUESTS = 120
const LARGE = 100_000

/** The traffic of each kind of request, made through every node in turn, with the checkpoints that follow. */
async function trafficOn(nodes: number) {
  const measured = {} as Record<'small' | 'large' | 'read', Traffic>
  await check({ nodes }, function* (stage) {
    const [leader = 0] = stage.nodes
    const log = logAt(stage, leader)
    function* each(size: number): Task<void> {
      for (let i = 0; i < REQUESTS; i++)
        yield* size === 0 ? read(stage, i % nodes) : putObject(stage, i % nodes, size)
      yield* stage.wait(limits.checkpointMs + 500)
    }
    measured.small = yield* trafficOf(stage, SMALL, each(SMALL))
    measured.large = yield* trafficOf(stage, LARGE, each(LARGE))
    for (const node of stage.nodes) yield* read(stage, node)
    measured.read = yield* trafficOf(stage, 0, each(0))
    assert.equal(logAt(stage, leader), log, 'more writers than the deduplication table holds')
  })
  console.log(`${REQUESTS} requests on ${nodes} nodes: ${JSON.stringify(measured)}`)
  assert.ok(measured.large.payloadBytes <= 3 * LARGE * REQUESTS, 'a large payload goes only to its holders')
  const { messages, payloadBytes } = measured.small
  assert.ok(
    messages <= 2 * 8 * REQUESTS && payloadBytes <= 8 * SMALL * REQUESTS,
    'five voters, three holders'
  )
  assert.ok(measured.read.messages <= 2 * 3 * REQUESTS, 'a quorum')
  return measured
}

function assertSimilar(few: Traffic, many: Traffic): void {
  for (const unit of ['messages', 'bytes'] as const)
    assert.ok(many[unit] <= 1.25 * few[unit], `${many[unit]} ${unit} against ${few[unit]}`)
}

costs(
  'the traffic of a request is bounded by its voters and holders, however many nodes there are',
  async () => {
    // On six nodes, the first node and the holders are mostly voters too, which makes small requests cheaper.
    const [six, thirty] = [await trafficOn(6), await trafficOn(30)]
    assertSimilar(six.large, thirty.large)
    for (const nodes of sampleOf([], [120])) {
      const many = await trafficOn(nodes)
      for (const kind of ['small', 'large', 'read'] as const) assertSimilar(thirty[kind], many[kind])
    }
  }
)

costs('idle buckets cost no messages and no timers', () =>
  check({ nodes: 3 }, function* (stage) {
    const { queue } = stage.world.cluster
    // A cancelled timer stays in the queue until it is due.
    const settle = () => stage.wait(3 * ANSWER_MS)
    yield* settle()
    const before = queue.items.length
    for (let i = 0; i < sampleOf(40, 2 * limits.idleLogs); i++) {
      yield* createHistory(stage.world, `idle-${i}`).perform(i % 3, { type: 'create' })
      yield* putObject(stage, i % 3, SMALL, `idle-${i}`)
    }
    yield* settle()
    assert.is((yield* trafficOf(stage, 0, stage.wait(60_000))).messages, 0)
    assert.ok(
      queue.items.length <= 2 * before,
      `${queue.items.length} pending events, and ${before} with one bucket`
    )
  })
)

costs('a node closes the logs that were idle longest once it has too many', () =>
  check({ nodes: 3, limits: { idleLogs: 2 } }, function* (stage) {
    for (const name of ['second', 'third']) {
      yield* createHistory(stage.world, name).perform(0, { type: 'create' })
      yield* putObject(stage, 0, SMALL, name)
    }
    yield* stage.wait(10_000)
    assert.equal(
      [NAME, 'second', 'third'].map((name) => logAt(stage, 0, name) !== undefined),
      [false, true, true]
    )
  })
)

costs('a voter that is replaced while a log is open discards its replica', () =>
  check({ nodes: 3, standby: 13 }, function* ({ world, nodes, wait }) {
    const { cluster } = world
    yield* wait(60_000)
    for (let node = nodes.length; node < cluster.nodes.length; node++) {
      world.members.add(node)
      startNode(world, node)
    }
    yield* wait(60_000)
    assert.equal(
      nodes.flatMap((node) => replicasOn(cluster, node)),
      []
    )
  })
)

/** Writes through each node in turn, beside an upload that fills its line. Returns the logs' leaders. */
function* leadersDuring(stage: Stage, forMs: number, isFull = true): Task<(number | undefined)[]> {
  const { cluster } = stage.world
  const leaders = new Map<string | undefined, number | undefined>()
  for (const node of isFull ? stage.nodes : []) put(cluster, node, freshKeys(cluster, 1))
  for (const untilMs = cluster.nowMs + forMs; cluster.nowMs < untilMs; yield* stage.wait(forMs / 30)) {
    for (const node of stage.nodes) {
      yield* runAll([putObject(stage, node, SMALL), read(stage, node)])
      const log = logAt(stage, node)
      leaders.set(log?.id, log?.leader)
    }
  }
  return [...leaders.values()]
}

for (const isFull of [true, false])
  costs(`a leader whose line becomes slow gives way once, if the lines are ${isFull ? 'full' : 'idle'}`, () =>
    check(sites(3), function* (stage) {
      setLine(stage.world.cluster.network, stage.nodes[0] as number, { up: 125, down: 500, queueMs: 2_000 })
      assert.equal(yield* leadersDuring(stage, 600_000, isFull), stage.nodes.slice(0, 2))
    })
  )

costs('one log lasts on full lines of 256 kbit/s, with 600 ms of round trip and 2 s of queue', () =>
  check({ ...sites(3, 600, 32), storage: 'upload' }, function* (stage) {
    assert.equal(yield* leadersDuring(stage, 90_000), stage.nodes.slice(0, 1))
  })
)

costs('on those lines, the creation of a bucket repeats no request whose reply is on its way', () =>
  check(sites(5, 600, 32), function* ({ world }) {
    const { options } = world.cluster
    const { observe } = options
    const sent: string[] = []
    options.observe = (node, action, nowMs) => {
      if (action.type === 'send') {
        const { to, message } = action
        if (message.type === 'ref-lookup' || message.type === 'ref-register')
          sent.push(`${message.token} ${to}`)
      }
      observe?.(node, action, nowMs)
    }
    assert.is(yield* createHistory(world, 'new').perform(0, { type: 'create' }, ANSWER_MS), 'ok')
    assert.ok(sent.length > 0)
    assert.is(sent.length, new Set(sent).size)
  })
)

costs.run()
