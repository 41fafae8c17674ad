/** Directed scenarios of the bucket log. Each plays one seed, and returns the violated guarantee, if any. */
import { type Core, facetsOf, pick, type RefResult, reconfigurationOf, suspend, type Task } from '@cairn/core'
import { SHARED, setRef } from '../cluster/refs.ts'
import { cut, heal, partition } from '../engine/network.ts'
import { feed, kill, peerOf, stall } from '../engine/simulation.ts'
import { createHistory, UNKNOWN } from './history.ts'
import { hostAt, untilLogsRest } from './hosts.ts'
import { leaveNetwork } from './leave.ts'
import { bestRecord, LOG_LIMITS, replicasOn } from './log.ts'
import { ANSWER_MS } from './rpc.ts'
import {
  CUT_WAIT_MS_MAX,
  fillDisks,
  LOSS_WAIT_MS_MAX,
  NAME,
  play,
  type Stage,
  writeThrough
} from './scenarios.ts'
import type { BucketSetup } from './setup.ts'
import { damageState, emptySnapshot, restoreSnapshot, startNode } from './state-loss.ts'
import { runAll } from './world.ts'

/** More sessions with long ids than the deduplication table holds. */
const EVICTING_SESSIONS = 20
/** A fold that outlasts the steps of a scenario, ms. */
const STALLED_MS = 20_000
/** Eight checkpoints of the simulator's size, and the entry that exceeds them. */
const ENTRIES_MAX = 25

/** Starts with an open log, whose only entry changes `a` from 2 to 3. */
export function playWithLog(
  setup: Omit<BucketSetup, 'nodes'> & { nodes?: number },
  scenario: (stage: Stage) => Task<string>
): Promise<string | undefined> {
  return play({ nodes: 3, ...setup }, function* (stage) {
    const [leader = 0] = stage.nodes
    for (const value of ['2', '3']) yield* stage.write(leader, { key: 'a', value })
    return (yield* hasEntries(stage)) ? yield* scenario(stage) : 'no log was opened'
  })
}

function* hasEntries({ world, nodes: [leader = 0] }: Stage): Task<boolean> {
  return ((yield* hostAt(world, leader).log.read(NAME))?.log?.entries.length ?? 0) > 0
}

const get = ({ history }: Stage, node: number) => history.perform(node, { type: 'get', key: 'a' })

/** Returns what failed, or ''. The history judges the value. */
function* readThrough(stage: Stage, nodes: readonly number[]): Task<string> {
  for (const node of nodes)
    if ((yield* get(stage, node)) === UNKNOWN) return `a read through node ${node} fails`
  return ''
}

function* until({ wait }: Stage, isDone: () => boolean): Task<void> {
  while (!isDone()) yield* wait(1)
}

/** Commits a record with the same root and metadata, as a change of voters or a recovery does. */
function* commitSame({ world: { cluster }, wait }: Stage, node: number, recover = false): Task<void> {
  const ref = { owner: SHARED, name: NAME }
  const { refs } = cluster.cores[node] as Core
  const want = recover ? ({ ...ref, root: 'same', recover } as const) : reconfigurationOf(refs, ref)
  yield* suspend<RefResult>((resolve) => setRef(cluster, node, want, resolve))
  yield* wait(0)
}

/** A member loses its last entry, and catches up on the ref. The closing that it starts stalls. */
function* damageMember(stage: Stage, node: number): Task<void> {
  stage.world.foldMs = STALLED_MS
  damageState(stage.world, node, [])
  startNode(stage.world, node)
  yield* until(stage, () => !(stage.world.cluster.cores[node] as Core).refs.voter.isBehind)
  yield* stage.wait(LOG_LIMITS.checkpointMs)
  stage.world.foldMs = 0
}

/**
 * The others close the log of a leader that is cut off. It must neither read nor write from its own state,
 * nor with members that it reaches again, even if they have restarted since.
 */
export function deposedLogLeader(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, nodes, write } = stage
    const [leader = 0, ...others] = nodes
    const [other = 0] = others
    partition(world.cluster.network, [[leader]])
    // During a write, the others would have time to discard their sealed replicas.
    if (seed % 2 === 0) yield* hostAt(world, other).log.readClosed(NAME)
    else yield* write(other, { key: 'a', value: '4' })
    if (seed % 4 === 0) for (const node of others) startNode(world, node)
    if (seed % 2 === 0) heal(world.cluster.network)
    yield* seed % 4 === 1 ? get(stage, leader) : write(leader, { key: 'a', value: '5' })
    heal(world.cluster.network)
    return yield* readThrough(stage, [other])
  })
}

/** The last entry is on the leader, which dies, and on one member, which for even seeds loses it. */
export function entryOnOneMember(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, nodes, write } = stage
    const { cluster } = world
    const [leader = 0, holder = 0, other = 0] = nodes
    cut(cluster.network, leader, other)
    world.foldMs = STALLED_MS
    yield* write(leader, { key: 'a', value: '4' })
    world.foldMs = 0
    if (seed % 2 === 0) yield* damageMember(stage, holder)
    kill(cluster, leader)
    yield* get(stage, other)
    heal(cluster.network)
    startNode(world, leader)
    yield* stage.wait(LOSS_WAIT_MS_MAX)
    return yield* readThrough(stage, nodes)
  })
}

/**
 * The leader crashes with an entry that no other member has, for odd seeds before its payloads are durable.
 * The closing must drop such an entry, and store the payloads of a complete one again.
 */
export function entryOnLeaderAlone(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world } = stage
    const { cluster } = world
    const [leader = 0] = stage.nodes
    const isTorn = seed % 2 === 1
    function* crash(): Task<void> {
      yield* until(stage, () => replicasOn(cluster, leader).some(({ entries }) => entries.length === 2))
      if (!isTorn) yield* stage.wait(10)
      kill(cluster, leader)
      for (const node of stage.nodes) startNode(world, node) // so that the delayed entry reaches none
      heal(cluster.network)
    }
    partition(cluster.network, [[leader]])
    const put = { type: 'write', changes: [{ key: 'a', value: '4' }] } as const
    yield* runAll([stage.history.perform(leader, put, 500), crash()])
    const value = yield* get(stage, leader)
    return value === (isTorn ? '3' : '4') ? '' : `the object reads as ${value}`
  })
}

/**
 * The record that opens a log is committed, but a settlement supersedes it before it is final. No read may
 * have returned its write.
 */
export function supersededOpening(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 }, function* (stage) {
    const { world, write, wait } = stage
    const { cluster } = world
    const [leader = 0, , rival = 0] = stage.nodes
    const { onHold } = cluster.refs
    const proposals: (() => void)[] = []
    cluster.refs.onHold = (...args) => void proposals.push(() => onHold(...args))
    function* interfere(): Task<void> {
      yield* until(stage, () => proposals.length === 2)
      cluster.refs.onHold = onHold
      partition(cluster.network, [[rival]])
      for (const propose of proposals) propose()
      yield* until(
        stage,
        () => facetsOf(bestRecord(cluster, leader, NAME)?.metadata).bucket?.log !== undefined
      )
      // The leader waits for the last vote before it confirms, which leaves time for a read.
      yield* runAll([get(stage, leader), isolateLeader()])
    }
    function* isolateLeader(): Task<void> {
      yield* wait(10)
      partition(cluster.network, [[leader]])
    }
    yield* runAll([write(leader, { key: 'a', value: '1' }), commitSame(stage, rival), interfere()])
    return (yield* get(stage, rival)) === '' ? '' : 'the opening was not superseded'
  })
}

/**
 * The reply to a committed batch is lost, and its sender pauses. The copy that it sends later must not be
 * applied in the next log. For even seeds a checkpoint has folded the batch before the closing.
 */
export function batchAcrossLogs(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, write, wait } = stage
    const [leader = 0, other = 0, sender = 0] = stage.nodes
    yield* write(sender, { key: 'b', value: '1' })
    if (seed % 2 === 1) world.foldMs = STALLED_MS
    cut(world.cluster.network, leader, sender)
    function* overwrite(): Task<void> {
      while ((yield* get(stage, leader)) !== '4') yield* wait(100)
      world.foldMs = 0
      stall(world.cluster, sender, CUT_WAIT_MS_MAX)
      yield* wait(seed % 2 === 0 ? 2 * LOG_LIMITS.checkpointMs : 0)
      yield* hostAt(world, other).log.readClosed(NAME)
      for (const value of ['5', '6']) yield* write(leader, { key: 'a', value })
    }
    yield* runAll([write(sender, { key: 'a', value: '4' }), overwrite()])
    return (yield* get(stage, other)) === '6' ? '' : 'the later put is lost'
  })
}

/** So many sessions write that the table evicts some within one log. No copy of a batch may apply again. */
export function sessionsEvictedInLog(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { content } = stage.world
    const { leader, log, process } = hostAt(stage.world, stage.nodes[0] as number)
    stage.world.foldMs = STALLED_MS
    const batches = []
    for (let i = 1; i <= EVICTING_SESSIONS; i++) {
      const callers = [content.requestOf([{ key: 'b', value: `${i}` }])]
      const base = yield* log.committer.version(NAME)
      const batch = { session: process.newId().repeat(4), serial: 1, base, resent: false, callers }
      const { type } = yield* leader.serve({ name: NAME, batch, relay: false })
      if (type !== 'committed') return `the batch of session ${i} is ${type}`
      batches.push(batch)
    }
    for (const batch of batches.slice(0, -1))
      yield* leader.serve({ name: NAME, batch: { ...batch, resent: true }, relay: false })
    // Another history, because these writes are in none.
    stage.world.foldMs = 0
    const value = yield* createHistory(stage.world, NAME).perform(0, { type: 'get', key: 'b' }, ANSWER_MS)
    return value === `${EVICTING_SESSIONS}` ? '' : `the batch of session ${value} was applied again`
  })
}

/** A client installs a tree of its own, or deletes the bucket. Both must first fold the entries. */
export function refChangedByOthers(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { history, nodes, write } = stage
    const [leader = 0, other = 0] = nodes
    if (seed % 2 === 1) yield* write('library', { key: 'a', value: '4', ifMatch: '3' })
    else {
      yield* write(leader, { key: 'a' })
      if ((yield* history.perform(other, { type: 'remove' })) !== 'ok') return 'the bucket was not deleted'
    }
    yield* write(leader, { key: 'b', value: '5' })
    return yield* readThrough(stage, nodes)
  })
}

/**
 * The voters change under an open log: two records pass its header on, two of its three members leave, or two
 * nodes join and two members are lost soon after.
 */
export function votersChange(seed: number): Promise<string | undefined> {
  const setup = [{ standby: 2 }, {}, { nodes: 5, config: { replicas: 2 } }][seed % 3]
  return playWithLog({ seed, ...setup }, function* (stage) {
    const { world, nodes, write, wait } = stage
    const [leader = 0, other = 0] = nodes
    if (seed % 3 === 1) for (const _ of [1, 2]) yield* commitSame(stage, other)
    else if (seed % 3 === 2) yield* runAll([leader, other].map((node) => leaveNetwork(world, node)))
    else {
      for (const node of [3, 4]) {
        feed(world.cluster, node, { type: 'join', addresses: [peerOf(leader)] })
        world.members.add(node)
      }
      for (let i = 0; i < 30; i++) {
        yield* wait(500)
        yield* write(leader, { key: 'a', value: `${100 + i}` })
      }
      for (const node of [leader, other]) {
        kill(world.cluster, node)
        world.members.delete(node)
      }
    }
    yield* wait(500)
    const members = [...world.members].filter((node) => node !== leader)
    const failure = yield* writeThrough(stage, members, LOSS_WAIT_MS_MAX, 'b')
    return failure || (yield* readThrough(stage, members))
  })
}

/**
 * An idle log is folded, and no obsolete replica remains. That holds too if the leader dies, if another node
 * closes its log, or if it crashes before it has proposed the record that opens one.
 */
export function idleBucket(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, write } = stage
    const { cluster } = world
    const [leader = 0, other = 0] = stage.nodes
    function* crashWhileOpening(): Task<void> {
      yield* until(stage, () => replicasOn(cluster, other).length > 0)
      startNode(world, leader)
    }
    if (seed % 4 === 1) {
      yield* hostAt(world, leader).log.readClosed(NAME)
      const failure = yield* untilLogsRest(world, [NAME])
      if (failure !== '') return failure
      yield* runAll([write(leader, { key: 'a', value: '4' }), crashWhileOpening()])
    } else if (seed % 4 === 2) yield* hostAt(world, other).log.readClosed(NAME)
    else if (seed % 4 === 3) kill(cluster, leader)
    return (yield* untilLogsRest(world, [NAME])) || (yield* readThrough(stage, [other]))
  })
}

/**
 * Folds are slow, so that entries are appended during checkpoints. For even seeds they stall, and writes must
 * wait instead of extending the log.
 */
export function slowFolds(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, nodes, write } = stage
    const [leader = 0, other = 0] = nodes
    world.foldMs = seed % 2 === 0 ? 2_000 : 30
    for (let i = 0; i < 2 * ENTRIES_MAX; i++) {
      const result = yield* write(leader, { key: i % 3 === 0 ? 'b' : 'a', value: `${100 + i}` })
      if (result !== 'ok') return `write ${i} gives ${result}`
      yield* stage.wait((i % 2) * 50)
      yield* stage.history.perform(other, { type: 'list', prefix: '' })
      const length = Math.max(...replicasOn(world.cluster, other).map(({ entries }) => entries.length))
      if (length > ENTRIES_MAX) return `a replica has ${length} entries`
    }
    return yield* readThrough(stage, nodes)
  })
}

/** The disks fill up under an open log. It must end with its entries, and take no further put. */
export function fullLog(seed: number): Promise<string | undefined> {
  return playWithLog({ seed, storage: 'upload' }, function* (stage) {
    const { world, nodes, write } = stage
    const [leader = 0] = nodes
    fillDisks(stage, seed % 2 === 1 ? nodes : nodes.slice(1))
    // The members of a leader with space refuse this entry, but the closing may contain it.
    yield* write(leader, { key: 'b', value: '4' })
    const failure = yield* untilLogsRest(world, [NAME])
    fillDisks(stage, nodes)
    if ((yield* write(leader, { key: 'b', value: '5' })) !== 'FULL')
      return 'a full cluster did not refuse a put'
    return failure || (yield* readThrough(stage, nodes))
  })
}

/**
 * The leader loses one link, or for even seeds all, for longer than every timeout. The others must go on, and
 * the requests that arrive afterwards must do no harm.
 */
export function longCut(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, nodes, write, wait } = stage
    const { cluster } = world
    const [leader = 0, ...others] = nodes
    for (const other of others.slice(seed % 2)) {
      cut(cluster.network, leader, other)
      cut(cluster.network, other, leader)
    }
    const [serving, limitMs] = seed % 2 === 0 ? [others, LOSS_WAIT_MS_MAX] : [nodes, CUT_WAIT_MS_MAX]
    let failure = ''
    function* serve(): Task<void> {
      for (const untilMs = cluster.nowMs + 1.5 * ANSWER_MS; failure === '' && cluster.nowMs < untilMs;) {
        failure = (yield* writeThrough(stage, serving, limitMs)) || (yield* readThrough(stage, serving))
        yield* wait(2 * LOG_LIMITS.checkpointMs)
      }
      heal(cluster.network)
    }
    yield* runAll([serve(), write(leader, { key: 'a', value: 'f' })])
    return failure || (yield* untilLogsRest(world, [NAME])) || (yield* readThrough(stage, nodes))
  })
}

/**
 * A log cannot be closed, because two members are destroyed, or one is and another has lost state. After a
 * forced recovery the bucket must continue with the entries of the survivors.
 */
export function logRecovery(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { cluster } = stage.world
    const [leader = 0, other = 0, survivor = 0] = stage.nodes
    const lost = seed % 2 === 0 ? [leader] : [leader, other]
    if (seed % 2 === 0) yield* damageMember(stage, other)
    for (const node of lost) kill(cluster, node)
    yield* stage.wait(LOSS_WAIT_MS_MAX)
    if ((yield* get(stage, survivor)) !== UNKNOWN) return 'the log was closed from one intact replica'
    feed(cluster, survivor, { type: 'ref-forget-nodes', ids: lost.map(peerOf) })
    yield* commitSame(stage, survivor, true)
    yield* stage.wait(LOSS_WAIT_MS_MAX)
    return (
      (yield* readThrough(stage, [survivor])) || (yield* writeThrough(stage, [survivor], LOSS_WAIT_MS_MAX))
    )
  })
}

/** A member of an idle log loses its replica and catches up. The bucket must then survive its leader. */
export function wipedIdleMember(seed: number): Promise<string | undefined> {
  return playWithLog({ seed }, function* (stage) {
    const { world, wait } = stage
    const [leader = 0, member = 0, other = 0] = stage.nodes
    yield* wait(LOSS_WAIT_MS_MAX)
    restoreSnapshot(world.cluster, member, emptySnapshot())
    startNode(world, member)
    yield* wait(CUT_WAIT_MS_MAX)
    kill(world.cluster, leader)
    return yield* readThrough(stage, [other, member])
  })
}

/**
 * Batches of one node overtake each other between sites, and the leader dies or is cut off among them. Each
 * must take effect once, and get its own outcome.
 */
export function interruptedPipeline(seed: number): Promise<string | undefined> {
  const link = { delayMsMin: 10, delayMsMax: 60, loss: 0, duplication: 0 }
  return playWithLog({ seed, nodes: 3 + (seed & 2), link, line: { up: 2_500 } }, function* (stage) {
    const { world, write, wait } = stage
    const [leader = 0, sender = 0, other = 0] = stage.nodes
    const results = [yield* write(sender, { key: 'b' })]
    function* client(i: number): Task<void> {
      yield* wait(10 * i)
      results.push(yield* write(sender, { key: 'b', value: `${10 + i}`, ifNoneMatch: '*' }))
      results.push(yield* write(sender, i % 2 === 0 ? { key: 'b' } : { key: 'a', value: `${20 + i}` }))
      yield* stage.history.perform(other, { type: 'list', prefix: '' })
    }
    function* interrupt(): Task<void> {
      yield* wait(pick(world.random, 300))
      if (seed % 2 === 0) kill(world.cluster, leader)
      else partition(world.cluster.network, [[leader]])
    }
    yield* runAll([...[0, 1, 2, 3, 4, 5].map(client), interrupt()])
    return results.includes(UNKNOWN) ? `the writes give ${results}` : yield* readThrough(stage, [other])
  })
}

/** An entry in flight is lost with its leader. No refusal that it has caused may have been answered. */
export function refusalInPipeline(seed: number): Promise<string | undefined> {
  const link = { delayMsMin: 20, delayMsMax: 20, loss: 0, duplication: 0 }
  return playWithLog({ seed, link, line: { up: 2_500 } }, function* (stage) {
    const { world, history, wait } = stage
    const [leader = 0, ...others] = stage.nodes
    const create = (value: string) =>
      history.perform(leader, { type: 'write', changes: [{ key: 'b', value, ifNoneMatch: '*' }] }, 150)
    partition(world.cluster.network, [[leader]])
    yield* create('4')
    heal(world.cluster.network)
    yield* create('5')
    kill(world.cluster, leader)
    for (const node of others) startNode(world, node) // so that the delayed entry reaches none
    yield* wait(LOSS_WAIT_MS_MAX)
    const value = yield* history.perform(others[0] as number, { type: 'get', key: 'b' })
    return value === UNKNOWN ? 'the bucket cannot be read' : ''
  })
}
