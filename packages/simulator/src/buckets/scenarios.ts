/** Directed bucket scenarios. Each plays one seed, and returns the violated guarantee, if any. */
import { bestRef, type Core, leaderView, pick, refId, sleep, type Task } from '@cairn/core'
import { SHARED } from '../cluster/refs.ts'
import { diskOf } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { cut, heal, partition } from '../engine/network.ts'
import { feed, kill, nodeOf, stall } from '../engine/simulation.ts'
import { createHistory, type History, violationOf } from './history.ts'
import { leaveNetwork } from './leave.ts'
import type { KeyChange } from './model.ts'
import { ANSWER_MS } from './rpc.ts'
import { type BucketRun, type BucketSetup, REPAIR_DELAY_MS, startBuckets } from './setup.ts'
import { createProcess, runAll, runToEnd } from './world.ts'

export const NAME = 'photos'
const LIMIT_MS = 7_200_000
/** The longest wait that one cut link may cause, and the longest outage after two losses, ms. */
export const CUT_WAIT_MS_MAX = 5_000
export const LOSS_WAIT_MS_MAX = 10_000
/** More client commits than the deduplication table has sessions. */
const EVICTING_COMMITS = 40

/** Even seeds write entries, and odd ones records. */
const routeOf = (seed: number) => ({ storage: 'upload', hasLogs: seed % 2 === 0 }) as const

export interface Stage {
  readonly world: BucketRun
  readonly history: History
  /** All nodes: the leader first, then the other candidates in order. */
  readonly nodes: readonly number[]
  write(via: number | 'library', change: KeyChange): Task<string>
  wait(ms: number): Task<void>
}

export async function play(
  setup: BucketSetup,
  scenario: (stage: Stage) => Task<string>
): Promise<string | undefined> {
  const world = await startBuckets(setup)
  const history = createHistory(world, NAME)
  const clock = createProcess(world)
  function* run(): Task<string> {
    if ((yield* history.perform(0, { type: 'create' })) !== 'ok') return 'the bucket was not created'
    const candidates = leaderView(world.cluster.cores[0] as Core, SHARED)
      .candidates(NAME)
      .map(nodeOf)
    return yield* scenario({
      world,
      history,
      nodes: [...new Set([...candidates, ...world.members])],
      write: (via, change) => history.perform(via, { type: 'write', changes: [change] }, 3 * ANSWER_MS),
      wait: (ms) => sleep(clock, ms)
    })
  }
  const failure = (await runToEnd(world, run(), LIMIT_MS)) ?? 'an operation never ended'
  return violationOf(history, world.proposed) ?? world.logAudit.violation() ?? (failure || undefined)
}

/** Writes through all these nodes at once. Returns what failed or took too long, or ''. */
export function* writeThrough(
  { world, write }: Stage,
  nodes: readonly number[],
  limitMs: number,
  key = 'a'
): Task<string> {
  const { cluster } = world
  const sinceMs = cluster.nowMs
  let failure = ''
  yield* runAll(
    nodes.map(function* (node) {
      const result = yield* write(node, { key, value: (++world.ids).toString(16) })
      const tookMs = cluster.nowMs - sinceMs
      if (result !== 'ok' || tookMs > limitMs)
        failure = `a write through node ${node}: ${result} after ${tookMs} ms`
    })
  )
  return failure
}

export function fillDisks({ world: { cluster } }: Stage, nodes: readonly number[]): void {
  for (const node of nodes) {
    diskOf(cluster, node).limit = 0
    feed(cluster, node, { type: 'free-space', isShort: true })
  }
}

/**
 * A forwarded delete is delayed on a cut link while its sender gets it committed another way. It must not
 * apply again later, even if the deduplication table has forgotten its session, as it does for odd seeds.
 */
export function delayedBatch(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3, kind: 'encrypted' }, function* ({ world, history, nodes, write, wait }) {
    const [leader = 0, other = 0, sender = 0] = nodes
    yield* write(sender, { key: 'b' })
    cut(world.cluster.network, sender, leader)
    if ((yield* write(sender, { key: 'a' })) !== 'ok') return 'the delete was not rerouted'
    yield* write(other, { key: 'a', value: '1' })
    for (let i = 0; i < (seed % 2) * EVICTING_COMMITS; i++)
      yield* write('library', { key: 'b', value: `${100 + i}` })
    heal(world.cluster.network)
    yield* wait(5_000)
    return (yield* history.perform(other, { type: 'get', key: 'a' })) === '1' ? '' : 'the later put is lost'
  })
}

/** A leader is paused with batches in its queue. Their senders go on without it, and then it wakes up. */
export function pausedLeader(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 + (seed % 3) }, function* (stage) {
    const [leader = 0, ...others] = stage.nodes
    const before = yield* writeThrough(stage, stage.nodes, CUT_WAIT_MS_MAX)
    stall(stage.world.cluster, leader, 8_000)
    const during = yield* writeThrough(stage, others, CUT_WAIT_MS_MAX)
    for (const node of others) yield* stage.write(node, { key: 'a', value: `f${node}` })
    yield* stage.wait(10_000)
    yield* stage.history.perform(leader, { type: 'get', key: 'a' })
    return before || during
  })
}

/** Every disk is full. Puts are refused, but objects and then the bucket can be deleted. */
export function fullCluster(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3, storage: 'upload' }, function* (stage) {
    const { history, nodes, write, wait } = stage
    const via = nodes[seed % nodes.length] as number
    yield* write(via, { key: 'a', value: '1' })
    fillDisks(stage, nodes)
    // The first refusal marks the nodes as full, and gossip then spreads that.
    for (const value of ['2', '3']) {
      if ((yield* write(via, { key: 'b', value })) !== 'FULL') return 'a full cluster did not refuse a put'
      yield* wait(2_000)
    }
    const deleted = yield* write(via, { key: 'a' })
    if (deleted !== 'ok') return `a delete on a full cluster gives ${deleted}`
    return (yield* history.perform(via, { type: 'remove' })) === 'ok' ? '' : 'the bucket cannot be deleted'
  })
}

/** Two of five nodes are destroyed. The others must serve the bucket again within ten seconds. */
export function twoNodesLost(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 5, ...routeOf(seed) }, function* (stage) {
    const before = yield* writeThrough(stage, stage.nodes, CUT_WAIT_MS_MAX)
    const survivors = [...stage.nodes]
    for (const at of [seed % 3, (seed >> 2) % 4])
      kill(stage.world.cluster, survivors.splice(at, 1)[0] as number)
    return before || (yield* writeThrough(stage, survivors, LOSS_WAIT_MS_MAX))
  })
}

/** One link of the leader is cut, in one direction or both. No write may wait more than five seconds. */
export function oneCutLink(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 + ((seed >> 1) % 3), ...routeOf(seed) }, function* (stage) {
    const { cluster, random } = stage.world
    const [leader = 0, ...others] = stage.nodes
    const other = others[pick(random, others.length)] as number
    const directions = pick(random, 3)
    if (directions !== 0) cut(cluster.network, leader, other)
    if (directions !== 1) cut(cluster.network, other, leader)
    for (let round = 0; round < 12; round++) {
      const failure = yield* writeThrough(stage, stage.nodes, CUT_WAIT_MS_MAX)
      if (failure !== '') return failure
      yield* stage.wait(pick(random, 4_000))
    }
    return ''
  })
}

/**
 * The leader of five nodes reaches only one other. That node has a quorum, so its writes must succeed. It
 * overrules the leader's failure, or for even seeds gives up on a leader that tries to close its log.
 */
export function leaderWithoutQuorum(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 5, hasLogs: seed % 2 === 0 }, function* (stage) {
    const [leader = 0, sender = 0, ...others] = stage.nodes
    yield* writeThrough(stage, stage.nodes, CUT_WAIT_MS_MAX)
    for (const other of others) {
      cut(stage.world.cluster.network, leader, other)
      cut(stage.world.cluster.network, other, leader)
    }
    const first = yield* writeThrough(stage, [sender], 2 * ANSWER_MS)
    return first || (yield* writeThrough(stage, [sender, ...others], CUT_WAIT_MS_MAX))
  })
}

/** Two of five nodes are cut off while the others create a bucket. They must neither deny nor create it. */
export function minorityBucket(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 5 }, function* ({ world, wait }) {
    const { perform, ...history } = createHistory(world, 'new')
    const [inside, outside] = [seed % 5, (seed + 2) % 5]
    partition(world.cluster.network, [[inside, (inside + 1) % 5]])
    yield* wait(5 * REPAIR_DELAY_MS)
    if ((yield* perform(outside, { type: 'create' })) !== 'ok') return 'the majority cannot create a bucket'
    yield* perform(outside, { type: 'write', changes: [{ key: 'a', value: '1' }] })
    yield* perform(inside, { type: 'get', key: 'a' })
    yield* perform(inside, { type: 'create' })
    heal(world.cluster.network)
    yield* wait(5 * REPAIR_DELAY_MS)
    const last = yield* perform(inside, { type: 'get', key: 'a' })
    return violationOf(history, world.proposed) ?? (last === '1' ? '' : `the object reads as ${last}`)
  })
}

/** Two of three nodes are down. Many queued writes must fail within seconds, and never take effect. */
export function lostQuorum(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3, hasLogs: seed % 2 === 0 }, function* ({ world, nodes, write, wait }) {
    const { cluster, proposed } = world
    const survivor = nodes[(seed - 1) % nodes.length] as number
    yield* write(survivor, { key: 'a', value: '1' })
    for (const node of nodes) if (node !== survivor) kill(cluster, node)
    yield* wait(ANSWER_MS)
    const [sinceMs, before] = [cluster.nowMs, proposed.size]
    yield* runAll(Array.from({ length: 200 }, () => write(survivor, { key: 'a', ifMatch: '*' })))
    if (proposed.size > before) return 'a write was proposed without a quorum'
    return cluster.nowMs - sinceMs > LOSS_WAIT_MS_MAX
      ? `the writes failed after ${cluster.nowMs - sinceMs} ms`
      : ''
  })
}

/** A majority of a bucket's voters leaves at the same moment. The bucket must remain writable. */
export function votersLeave(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 5, config: { replicas: 2 } }, function* (stage) {
    const { world } = stage
    const { refs } = world.cluster.cores[stage.nodes[0] as number] as Core
    const voters = bestRef(refs, refId({ owner: SHARED, name: NAME }, hash256))?.electorate ?? []
    yield* runAll(voters.slice(0, 2).map((peer) => leaveNetwork(world, nodeOf(peer))))
    if (world.members.size !== 3) return `${world.members.size} nodes remain`
    yield* stage.wait(1_000)
    return yield* writeThrough(stage, [...world.members], LOSS_WAIT_MS_MAX)
  })
}

/**
 * Without any fault, no write may fail because its node has cached an old version: neither after the bucket
 * was created again, nor after other writers have filled the deduplication table.
 */
export function outdatedCache(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3, kind: 'encrypted' }, function* ({ history, nodes, write }) {
    const via = nodes[(seed - 1) % nodes.length] as number
    const results = [
      yield* write(via, { key: 'a', value: '1' }),
      yield* write(via, { key: 'a' }),
      yield* history.perform(via, { type: 'remove' }),
      yield* history.perform(via, { type: 'create' }),
      yield* write(via, { key: 'a', value: '2' })
    ]
    for (let i = 0; i < EVICTING_COMMITS; i++) yield* write('library', { key: 'b', value: `${100 + i}` })
    results.push(yield* write(via, { key: 'a', value: '3' }))
    return results.every((result) => result === 'ok') ? '' : `the operations give ${results}`
  })
}

/**
 * The leader is cut off and misses a write. It must not refuse a conditional put by the version that it has.
 */
export function isolatedLeader(seed: number): Promise<string | undefined> {
  return play(
    { seed, nodes: 3, hasLogs: seed % 2 === 0 },
    function* ({ world, nodes: [leader = 0, other = 0], write }) {
      yield* write(leader, { key: 'a', value: '1' })
      partition(world.cluster.network, [[leader]])
      const result = yield* write(other, { key: 'a', value: '2' })
      yield* write(leader, { key: 'a', value: '3', ifMatch: '2' })
      return result === 'ok' ? '' : `a write of the majority gives ${result}`
    }
  )
}
