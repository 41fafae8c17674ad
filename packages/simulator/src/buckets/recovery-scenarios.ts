/**
 * Directed scenarios of lost state and lost quorums. Each plays one seed, and returns the violation, if any.
 */
import {
  abstentions,
  bestRef,
  blockedByAbstentions,
  type Core,
  canVote,
  DIRECTORY_NAME,
  isPeerOnline,
  type PeerId,
  type RefResult,
  refId,
  refProblems,
  suspend,
  type Task
} from '@cairn/core'
import { SHARED, setRef } from '../cluster/refs.ts'
import type { RefDisk } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { heal, partition } from '../engine/network.ts'
import { feed, kill, nodeOf, peerOf } from '../engine/simulation.ts'
import { createHistory, UNKNOWN, violationOf } from './history.ts'
import { LOSS_WAIT_MS_MAX, NAME, play, type Stage, writeThrough } from './scenarios.ts'
import { damageState, emptySnapshot, restoreSnapshot, snapshotOf, startNode } from './state-loss.ts'

/** Time for failure detection, a rejoin or a catch-up, ms. */
const SETTLE_MS = 15_000
const idOf = (name: string) => refId({ owner: SHARED, name }, hash256)
const LOSSES = ['stopped copy', 'running copy', 'damaged', 'wiped'] as const
const lossOf = (seed: number) => LOSSES[(seed - 1) % LOSSES.length] as (typeof LOSSES)[number]

/** Takes a backup of a node, and goes on until all others have seen that it has moved on. */
function* backUp({ world, wait }: Stage, node: number, seed: number): Task<RefDisk> {
  yield* wait(4 * SETTLE_MS) // for the last checkpoint
  const snapshot = snapshotOf(world.cluster, node)
  // The vote is on another name, because a node that is shown a vote that it has lost needs no counter.
  if (lossOf(seed) === 'running copy') yield* createHistory(world, 'other').perform(node, { type: 'create' })
  else startNode(world, node)
  yield* wait(SETTLE_MS)
  return snapshot
}

function loseState({ world }: Stage, node: number, snapshot: RefDisk, seed: number): void {
  const loss = lossOf(seed)
  if (loss === 'damaged') damageState(world, node, [idOf(NAME), idOf('new')])
  else restoreSnapshot(world.cluster, node, loss === 'wiped' ? emptySnapshot() : snapshot)
  startNode(world, node)
}

/** The names with this problem, as `cairn status` would report them from this node. */
function reported({ world }: Stage, node: number, kind: 'no-quorum' | 'fork'): string[] {
  const { refs, holders } = world.cluster.cores[node] as Core
  const votes = (peer: PeerId, id: string) => isPeerOnline(holders, peer) && canVote(refs, peer, id)
  return refProblems(refs.table.stored.values(), votes).flatMap(({ name, problem }) =>
    problem === kind ? name : []
  )
}

/** What `cairn recover` does. Returns what failed, or ''. */
function* recover(stage: Stage, node: number, lost: readonly number[]): Task<string> {
  const { cluster } = stage.world
  const names = reported(stage, node, 'no-quorum')
  if (!names.includes(NAME) || !names.includes(DIRECTORY_NAME))
    return `only [${names}] are reported without a quorum`
  feed(cluster, node, { type: 'ref-forget-nodes', ids: lost.map(peerOf) })
  return yield* recoverNames(stage, node, names)
}

function* recoverNames(stage: Stage, node: number, names: readonly string[]): Task<string> {
  const { cluster } = stage.world
  for (const name of names) {
    const want = { owner: SHARED, name, root: 'same', recover: true } as const
    const { type } = yield* suspend<RefResult>((resolve) => setRef(cluster, node, want, resolve))
    yield* stage.wait(0)
    if (type !== 'acknowledged') return `the recovery of ${name} gives ${type}`
  }
  return ''
}

/**
 * A and B acknowledge an overwrite and a new bucket while C is off. Then B loses them, and only B and C are
 * online. They must not answer from their old state, and must report that they have no quorum.
 */
export function restoredVoter(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 }, function* (stage) {
    const { world, history, write, wait } = stage
    const [a = 0, b = 0, c = 0] = stage.nodes
    const created = createHistory(world, 'new')
    yield* write(a, { key: 'a', value: '1' })
    const snapshot = yield* backUp(stage, b, seed)
    kill(world.cluster, c)
    const results = [yield* write(a, { key: 'a', value: '2' }), yield* created.perform(a, { type: 'create' })]
    if (results.some((result) => result !== 'ok')) return `two of three nodes give ${results}`
    kill(world.cluster, a)
    loseState(stage, b, snapshot, seed)
    startNode(world, c)
    function* readAll(): Task<string[]> {
      const answers: string[] = []
      for (const node of [b, c])
        for (const one of [history, created])
          answers.push(yield* one.perform(node, { type: 'get', key: 'a' }))
      return answers
    }
    yield* readAll()
    startNode(world, b) // it must remember that it is behind
    yield* wait(SETTLE_MS)
    yield* readAll()
    yield* write(c, { key: 'a', value: '3' })
    const isReported = reported(stage, c, 'no-quorum').includes(NAME)
    startNode(world, a)
    yield* wait(SETTLE_MS)
    const failure = (yield* readAll()).includes(UNKNOWN) ? 'reads fail although all nodes are back' : ''
    return violationOf(created, world.proposed) ?? (isReported ? failure : 'the lost quorum is not reported')
  })
}

/**
 * A node loses state and catches up while the buckets are idle. They must then survive as many losses as
 * before. Of five nodes, one is offline throughout.
 */
export function lossAfterRestore(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: seed % 3 === 0 ? 5 : 3 }, function* (stage) {
    const { world, write, wait } = stage
    const [a = 0, b = 0, c = 0, offline] = stage.nodes
    const created = createHistory(world, 'new')
    const snapshot = yield* backUp(stage, b, seed)
    yield* write(a, { key: 'a', value: '1' })
    yield* created.perform(a, { type: 'create' })
    if (offline !== undefined) kill(world.cluster, offline)
    loseState(stage, b, snapshot, seed)
    yield* wait(2 * SETTLE_MS)
    kill(world.cluster, a)
    yield* wait(SETTLE_MS)
    const result = yield* created.perform(b, { type: 'write', changes: [{ key: 'a', value: '1' }] })
    if (result !== 'ok') return `a write to the bucket that the backup lacks gives ${result}`
    return yield* writeThrough(stage, [b, c], LOSS_WAIT_MS_MAX)
  })
}

/**
 * Two of three voters lose state while the fourth node is off. The bucket is blocked, which must be reported.
 * It must work again once that node is started or forgotten, or after a recovery.
 */
export function twoRestoredVoters(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 4 }, function* (stage) {
    const { world, write, wait } = stage
    const { cluster } = world
    const refsOf = (node: number) => (cluster.cores[node] as Core).refs
    const voters = bestRef(refsOf(stage.nodes[0] as number), idOf(NAME))?.electorate.map(nodeOf) ?? []
    const [a = 0, b = 0, c = 0] = voters
    const off = stage.nodes.find((node) => !voters.includes(node)) as number
    const abstentionsOf = (node: number) =>
      abstentions(refsOf(node).table.stored.values(), (peer, id) => canVote(refsOf(node), peer, id))
    const blocked = () => blockedByAbstentions(voters.flatMap(abstentionsOf)).map(({ name }) => name)
    kill(cluster, off)
    const snapshots = [yield* backUp(stage, b, 1), yield* backUp(stage, c, 1)]
    yield* write(a, { key: 'a', value: '1' })
    yield* wait(SETTLE_MS)
    for (const [i, node] of [b, c].entries()) loseState(stage, node, snapshots[i] as RefDisk, 1)
    yield* wait(SETTLE_MS)
    if ((yield* write(a, { key: 'b', value: '2' })) === 'ok') return 'a vote below the floor has counted'
    if (!blocked().includes(NAME)) return 'the blocked bucket is not reported'
    if (seed % 3 === 1) startNode(world, off)
    else if (seed % 3 === 2)
      for (const node of voters) feed(cluster, node, { type: 'ref-forget-nodes', ids: [peerOf(off)] })
    else yield* recoverNames(stage, a, blocked())
    yield* wait(2 * SETTLE_MS)
    if (blocked().length > 0) return `[${blocked()}] are still blocked`
    yield* stage.history.perform(b, { type: 'get', key: 'a' })
    return yield* writeThrough(stage, voters, LOSS_WAIT_MS_MAX)
  })
}

/**
 * One of two nodes loses a name, and the other restarts with only its own vote for the last record. That
 * record was acknowledged, or for even seeds it is a proposal that followed the bucket's first record.
 */
export function lossInPair(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 2, hasLogs: false }, function* (stage) {
    const { world, history, write, wait } = stage
    const [leader = 0, other = 0] = stage.nodes
    const put = { type: 'write', changes: [{ key: 'a', value: '1' }] } as const
    if (seed % 2 === 1) for (const value of ['1', '2']) yield* write(leader, { key: 'a', value })
    else {
      const { onHold } = world.cluster.refs
      world.cluster.refs.onHold = (...args) => {
        partition(world.cluster.network, [[leader]])
        onHold(...args)
      }
      yield* history.perform(leader, put, 100)
      world.cluster.refs.onHold = onHold
    }
    damageState(world, seed % 2 === 1 ? leader : other, [idOf(NAME)])
    for (const node of stage.nodes) startNode(world, node)
    heal(world.cluster.network)
    yield* wait(SETTLE_MS)
    for (const node of stage.nodes)
      if ((yield* history.perform(node, { type: 'get', key: 'a' })) === UNKNOWN) return 'a read fails'
    return yield* writeThrough(stage, stage.nodes, LOSS_WAIT_MS_MAX)
  })
}

/** One of three nodes is down, and the others restart in turn. */
export function restartInMinimalQuorum(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 }, function* (stage) {
    const [down = 0, ...others] = stage.nodes
    kill(stage.world.cluster, down)
    for (const node of [...others, ...others]) {
      startNode(stage.world, node)
      yield* stage.wait(SETTLE_MS)
      const failure = yield* writeThrough(stage, others, LOSS_WAIT_MS_MAX)
      if (failure !== '') return failure
    }
    return ''
  })
}

/** One of three nodes is destroyed, and another is restored and cannot catch up. A recovery must help. */
export function recoveryWithRestoredVoter(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 3 }, function* (stage) {
    const [a = 0, b = 0, c = 0] = stage.nodes
    const snapshot = yield* backUp(stage, b, seed)
    yield* stage.write(a, { key: 'a', value: '1' })
    kill(stage.world.cluster, a)
    loseState(stage, b, snapshot, seed)
    yield* stage.wait(SETTLE_MS)
    const failure = yield* recover(stage, seed % 2 === 0 ? b : c, [a])
    if (failure !== '') return failure
    yield* stage.wait(SETTLE_MS)
    startNode(stage.world, b)
    yield* stage.wait(SETTLE_MS)
    yield* stage.history.perform(b, { type: 'get', key: 'a' })
    const result = yield* createHistory(stage.world, 'new').perform(b, { type: 'create' })
    return result === 'ok'
      ? yield* writeThrough(stage, [b, c], LOSS_WAIT_MS_MAX)
      : `a creation gives ${result}`
  })
}

/**
 * Two of five nodes lose the others and recover. Then the majority returns, for odd seeds with a write of its
 * own. All must continue from the recovered state, and that write must be reported as a fork.
 */
export function returningMajority(seed: number): Promise<string | undefined> {
  return play({ seed, nodes: 5 }, function* (stage) {
    const { world, history, nodes, write, wait } = stage
    const minority = [0, 1].map((i) => nodes[(seed + 2 * i) % nodes.length] as number)
    const majority = nodes.filter((node) => !minority.includes(node))
    const hasWritten = seed % 2 === 1
    yield* write(0, { key: 'a', value: '1' })
    yield* wait(SETTLE_MS)
    if (hasWritten) partition(world.cluster.network, [minority])
    else for (const node of majority) kill(world.cluster, node)
    yield* wait(2 * SETTLE_MS)
    if (hasWritten) {
      // Outside the history, because a recovery is the exception to linearizability.
      const changes = [{ key: 'a', value: '2' }]
      const result = yield* createHistory(world, NAME).perform(majority[0] as number, {
        type: 'write',
        changes
      })
      if (result !== 'ok') return `a write of the majority gives ${result}`
    }
    const failure = yield* recover(stage, minority[0] as number, majority)
    if (failure !== '') return failure
    if ((yield* write(minority[1] as number, { key: 'b', value: '3' })) !== 'ok')
      return 'no write after the recovery'
    heal(world.cluster.network)
    if (!hasWritten) for (const node of majority) startNode(world, node)
    yield* wait(4 * SETTLE_MS)
    for (const node of nodes) {
      yield* history.perform(node, { type: 'list', prefix: '' })
      if (reported(stage, node, 'fork').includes(NAME) !== hasWritten)
        return `node ${node} reports ${hasWritten ? 'no fork' : 'a fork that does not exist'}`
    }
    return yield* writeThrough(stage, nodes, LOSS_WAIT_MS_MAX)
  })
}
