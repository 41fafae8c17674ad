/**
 * Garbage collection with members that are absent: for a night, for a year, for good, or until all that knew
 * them are gone. Times are scaled: a week takes half a minute.
 */
// limit: 180 s
// campaign
import { actingHolders, type BlockKey, type Core, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Cluster,
  copiesOf,
  diskOf,
  endPut,
  feed,
  freshKeys,
  heal,
  kill,
  LAN,
  LOSSY,
  type Put,
  partition,
  peerOf,
  put,
  reopenDisk,
  restart,
  runTo,
  runUntil,
  simulateCluster
} from '../../src/index.ts'
import { sampleOf } from '../support/seeds.ts'

const FORGET_MS = 30_000
const DAY_MS = FORGET_MS / 7
const MONTHS_MS = 140 * DAY_MS
const PERSIST_MS = 1.25 * FORGET_MS
const LIMIT_MS = 180_000
const BLOCKS = 20
const AWAY = 4
const LINKS = [LAN, LOSSY]

/** A cluster whose first `joined` nodes are members. */
function start(seed: number, nodes = 5, joined = nodes): Cluster {
  const times = { repairDelayMs: 3_000, trimAfterMs: 2_000, trimRetryMs: 5_000, forgetMs: FORGET_MS }
  const config = { ...times, collectGraceMs: 3_000, collectedTellMs: 10_000, keepEndedMs: PERSIST_MS }
  const link = LINKS[seed % LINKS.length] ?? LAN
  const cluster = simulateCluster({ seed, nodes, link, config })
  for (let node = 1; node < joined; node++) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  within(cluster, 'all have met', () =>
    cluster.cores.slice(0, joined).every(({ holders }) => holders.placement.size === joined)
  )
  return cluster
}

function within(cluster: Cluster, what: string, isSo: () => boolean): void {
  assert.ok(runUntil(cluster, LIMIT_MS, isSo) !== undefined, `seed ${cluster.options.seed}: ${what}`)
}

interface Kept {
  record: Put
  keys: BlockKey[]
}

function retain(cluster: Cluster, node: number, count = BLOCKS): Kept {
  const keys = freshKeys(cluster, count)
  const record = put(cluster, node, keys)
  within(cluster, 'the put has N replicas', () => hasCopies(cluster, keys))
  return { record, keys }
}

const hasCopies = (cluster: Cluster, keys: readonly BlockKey[]): boolean =>
  keys.every((key) => copiesOf(cluster, key).length >= 3)

/** Removes a put through a node, and waits until no live node has its blocks. */
function end(cluster: Cluster, node: number, { record, keys }: Kept): void {
  endPut(cluster, node, record, keys)
  within(cluster, 'the removed blocks are collected', () => isGone(cluster, keys))
}

const isGone = (cluster: Cluster, keys: readonly BlockKey[]): boolean =>
  keys.every((key) => copiesOf(cluster, key).length === 0)

/** Lets months pass, after which offline members have left the member tables. */
function someMonths(cluster: Cluster): void {
  runTo(cluster, cluster.nowMs + MONTHS_MS)
  for (const [node, { membership }] of cluster.cores.entries()) {
    if (!cluster.nodes[node]?.up) continue
    for (const id of membership.table.known.keys()) assert.ok(cluster.nodes[Number(id.slice(5))]?.up, id)
  }
}

function comeBack(cluster: Cluster, node: number, by: number): void {
  restart(cluster, node)
  reopenDisk(cluster, node)
  feed(cluster, node, { type: 'join', addresses: [peerOf(by)] })
}

function retainsLive({ collected }: Cluster, keys: readonly BlockKey[], sinceMs = 0): void {
  const live = new Set(keys)
  for (const { key, node, atMs } of collected) {
    assert.not(atMs >= sinceMs && live.has(key), `${node} collected ${key}, which lives`)
  }
}

const collecting = suite('garbage collection with offline members')

/** How a member is absent. One that is cut off keeps running, and nobody tells it where the others are. */
const ABSENCES = {
  off: {
    begin: (cluster: Cluster) => kill(cluster, AWAY),
    end: (cluster: Cluster) => comeBack(cluster, AWAY, 0)
  },
  'cut off': {
    begin: (cluster: Cluster) => partition(cluster.network, [[AWAY]]),
    end: (cluster: Cluster) => heal(cluster.network)
  }
}
const DURATIONS_MS = { 'a night': DAY_MS, 'over eight days': 2 * PERSIST_MS, 'a year': 365 * DAY_MS }

for (const [how, absence] of Object.entries(ABSENCES)) {
  for (const [duration, forMs] of Object.entries(DURATIONS_MS)) {
    collecting(
      `a member that was ${how} for ${duration} is back in a minute, and collects what was removed`,
      () => {
        for (let seed = 2; seed <= sampleOf(2, 3); seed++) {
          const five = start(seed)
          const [live, over] = [retain(five, 0), retain(five, 1)]
          assert.ok(over.keys.some((key) => diskOf(five, AWAY).blocks.has(key)))
          absence.begin(five)
          endPut(five, 0, over.record, over.keys)
          const later = retain(five, 2)
          runTo(five, five.nowMs + forMs)
          absence.end(five)
          const haveMet = () => five.cores.every(({ membership }) => membership.table.online.length === 5)
          assert.ok(runUntil(five, 60_000, haveMet) !== undefined, `seed ${seed}: all have met again`)
          const all = [...live.keys, ...later.keys]
          within(five, 'no removed block is left', () => isGone(five, over.keys) && hasCopies(five, all))
          within(five, 'all tombstones have expired', () => endsKnown(five) === 0)
          assert.ok(isGone(five, over.keys) && hasCopies(five, all), `seed ${seed}: and so it stays`)
          retainsLive(five, all)
        }
      }
    )
  }
}

collecting('after most members were off for a year, only what was removed is collected', () => {
  const five = start(2)
  const [live, over] = [retain(five, 0), retain(five, 1)]
  for (const node of [2, 3, 4]) kill(five, node)
  // Only a member that has a block stores its tombstone. The check for stale claims finds the others.
  const ended = over.keys.filter((key) => copiesOf(five, key).length > 0)
  endPut(five, 0, over.record, ended)
  runTo(five, five.nowMs + DURATIONS_MS['a year'])
  for (const node of [2, 3, 4]) comeBack(five, node, 0)
  within(five, 'no removed block is left', () => isGone(five, ended) && hasCopies(five, live.keys))
  retainsLive(five, live.keys)
})

collecting('a member that never returns does not block garbage collection', () => {
  const five = start(3)
  const live = retain(five, 0)
  const first = retain(five, 1)
  kill(five, AWAY)
  end(five, 0, first)
  for (let round = 0; round < 3; round++) {
    end(five, round, retain(five, (round + 1) % 4))
    someMonths(five)
  }
  assert.ok(hasCopies(five, live.keys))
  const held = five.disks.slice(0, AWAY).flatMap(({ blocks }) => [...blocks.keys()])
  assert.equal([...new Set(held)].sort(), [...live.keys].sort())
  retainsLive(five, live.keys)
})

collecting('tombstones survive the replacement of all members that wrote them', () => {
  const nine = start(4, 9, 5)
  const [live, over] = [retain(nine, 0), retain(nine, 1)]
  kill(nine, AWAY)
  end(nine, 0, over)
  for (let node = 0; node < AWAY; node++) {
    feed(nine, node + 5, { type: 'join', addresses: [peerOf(3)] })
    within(nine, 'the newcomer is a member', () => nine.cores[3]?.holders.placement.size === 5)
    runTo(nine, nine.nowMs + FORGET_MS)
    kill(nine, node)
    within(nine, 'live blocks have N replicas again', () => hasCopies(nine, live.keys))
    runTo(nine, nine.nowMs + FORGET_MS)
  }
  someMonths(nine)
  comeBack(nine, AWAY, 5)
  within(nine, 'it is a member again', () => nine.cores[5]?.holders.placement.size === 5)
  within(nine, 'no removed block is left', () => isGone(nine, over.keys))
  assert.ok(hasCopies(nine, live.keys))
  retainsLive(nine, live.keys)
})

collecting('blocks that only an offline member has are replicated when it returns', () => {
  for (let seed = 5; seed <= sampleOf(5, 6); seed++) {
    const five = start(seed)
    partition(five.network, [[AWAY]])
    const keys = freshKeys(five, BLOCKS)
    const alone = put(five, AWAY, keys, { ack: 'one' })
    within(five, 'it is acknowledged', () => alone.settled !== undefined)
    kill(five, AWAY)
    heal(five.network)
    someMonths(five)
    comeBack(five, AWAY, 1)
    within(five, 'it has N copies', () => hasCopies(five, keys))
    retainsLive(five, keys)
  }
})

collecting('removal frees space when every disk is full, and puts resume', () => {
  for (let seed = 15; seed <= sampleOf(15, 18); seed++) {
    const five = start(seed)
    const [live, over] = [retain(five, 0), retain(five, 1)]
    for (const node of five.cores.keys()) {
      const disk = diskOf(five, node)
      disk.limit = disk.blocks.size
    }
    const refused = put(five, 2, freshKeys(five, BLOCKS))
    within(five, 'a put is answered', () => refused.settled !== undefined)
    const isFull = ({ holders }: Core) => [...holders.standing.values()].every(({ full }) => full)
    within(five, 'each knows that all are full', () => five.cores.every(isFull))
    end(five, 3, over)
    within(five, 'each knows that there is free space', () => !five.cores.some(isFull))
    retain(five, 4, BLOCKS / 4)
    assert.ok(hasCopies(five, live.keys))
    retainsLive(five, live.keys)
  }
})

collecting('a block that was put again survives a returning member, until it is removed again', () => {
  const five = start(7)
  const first = retain(five, 0)
  kill(five, AWAY)
  end(five, 0, first)
  const againMs = five.nowMs
  const again = put(five, 1, first.keys)
  within(five, 'it has N copies again', () => hasCopies(five, first.keys))
  someMonths(five)
  comeBack(five, AWAY, 2)
  runTo(five, five.nowMs + 2 * FORGET_MS)
  assert.ok(hasCopies(five, first.keys))
  retainsLive(five, first.keys, againMs)
  end(five, AWAY, { record: again, keys: first.keys })
})

/** The number of tombstones on all live nodes. */
function endsKnown({ disks, nodes }: Cluster): number {
  let ends = 0
  for (const [node, { blocks, collected }] of disks.entries()) {
    if (!nodes[node]?.up) continue
    for (const { claims } of blocks.values()) ends += claims.filter(({ live }) => !live).length
    for (const claims of collected.values()) ends += claims.length
  }
  return ends
}

/**
 * Removes blocks while one member is offline for less than `forgetMs` and new members join. Returns the
 * removed blocks that any node still has at the end.
 */
function awayForLess(seed: number, bug?: 'dropped at once'): { left: BlockKey[]; cluster: Cluster } {
  const cluster = start(seed, 7, 5)
  const early = bug && { keepEndedMs: 1 }
  for (const { gc } of cluster.cores) {
    Object.assign(gc.collecting, { config: { ...gc.collecting.config, ...early } })
  }
  const [live, over] = [retain(cluster, 0), retain(cluster, 1)]
  for (let again = 0; again < 3; again++) {
    const record = put(cluster, again, live.keys)
    within(cluster, 'it is put again', () => record.settled !== undefined)
    endPut(cluster, again, record, live.keys)
  }
  kill(cluster, AWAY)
  endPut(cluster, 0, over.record, over.keys)
  feed(cluster, 5, { type: 'join', addresses: [peerOf(2)] })
  // Do not wait for collection: with message loss, that may take longer than `forgetMs`.
  runTo(cluster, cluster.nowMs + FORGET_MS / 2)
  comeBack(cluster, AWAY, 2)
  feed(cluster, 6, { type: 'join', addresses: [peerOf(1)] })
  runUntil(cluster, 4 * FORGET_MS, () => isGone(cluster, over.keys))
  const left = over.keys.filter((key) => copiesOf(cluster, key).length > 0)
  assert.ok(hasCopies(cluster, live.keys))
  retainsLive(cluster, live.keys)
  return { left, cluster }
}

collecting('tombstones outlast a short absence, and then expire everywhere', () => {
  for (let seed = 8; seed <= sampleOf(8, 11); seed++) {
    const { left, cluster } = awayForLess(seed)
    assert.equal(left, [], `seed ${seed}: a short absence resurrects nothing`)
    assert.ok(endsKnown(cluster) > 0)
    runTo(cluster, cluster.nowMs + PERSIST_MS)
    within(cluster, 'all tombstones have expired', () => endsKnown(cluster) === 0)
    runTo(cluster, cluster.nowMs + 2 * PERSIST_MS)
    assert.is(endsKnown(cluster), 0, `seed ${seed}: and none comes back`)
  }
})

/**
 * Unclaimed blocks are in no fingerprint, so members look in sync whatever tombstones they have. Only the
 * garbage collection query gives a new holder the tombstone. Without it, that holder would accept the block
 * from a returning member.
 */
collecting('a member that became a holder after a removal gets the tombstone at collection', () => {
  for (const seed of [21, 22]) {
    const config = { collectGraceMs: 300_000, repairDelayMs: 3_000 }
    const five = simulateCluster({ seed, nodes: 5, link: LAN, config })
    for (let node = 1; node < 5; node++) feed(five, node, { type: 'join', addresses: [peerOf(0)] })
    within(five, 'all have met', () => five.cores.every(({ holders }) => holders.placement.size === 5))
    const over = retain(five, 0)
    endPut(five, 0, over.record, over.keys)
    runTo(five, five.nowMs + 5_000)
    kill(five, AWAY)
    // Earlier collections are broadcast because the holders changed. Later ones would wait for an hour.
    runTo(five, five.nowMs + 200_000)
    assert.not(isGone(five, over.keys))
    within(five, 'the removed blocks are collected', () => isGone(five, over.keys))
    const { holders } = five.cores[0] as Core
    const knows = (id: string, key: BlockKey): boolean => diskOf(five, Number(id.slice(5))).collected.has(key)
    const isKnown = (key: BlockKey): boolean =>
      actingHolders(holders, slotOf(key), 3).every((id) => knows(id, key))
    within(five, 'each holder has the tombstone', () => over.keys.every(isKnown))
  }
})

collecting('a long-retained surplus replica is collected after its removal', () => {
  const config = { collectGraceMs: 3_000, repairDelayMs: 3_000 }
  const six = simulateCluster({ seed: 14, nodes: 6, link: LAN, config })
  for (let node = 1; node < 4; node++) feed(six, node, { type: 'join', addresses: [peerOf(0)] })
  within(six, 'four have met', () =>
    six.cores.slice(0, 4).every(({ holders }) => holders.placement.size === 4)
  )
  const over = retain(six, 0)
  for (const node of [4, 5]) feed(six, node, { type: 'join', addresses: [peerOf(0)] })
  const standby = () => over.keys.filter((key) => copiesOf(six, key).length > 3).length
  within(six, 'newcomers take places, and copies are kept', () => standby() > BLOCKS / 4)
  runTo(six, six.nowMs + 3_600_000)
  endPut(six, 0, over.record, over.keys)
  assert.ok(runUntil(six, 400_000, () => isGone(six, over.keys), 1_000) !== undefined, 'all copies are gone')
})

collecting('the check detects tombstones that expire too early', () => {
  assert.ok([8, 9, 10, 11].some((seed) => awayForLess(seed, 'dropped at once').left.length > 0))
})

collecting('the number of tombstones stays bounded under steady puts and removals', () => {
  const five = start(12)
  const live = retain(five, 0)
  const most: number[] = []
  for (let round = 0; round < 8; round++) {
    end(five, round % 5, retain(five, (round + 1) % 5))
    const record = put(five, round % 5, live.keys)
    within(five, 'it is put again', () => record.settled !== undefined)
    endPut(five, round % 5, record, live.keys)
    runTo(five, five.nowMs + FORGET_MS / 2)
    most.push(endsKnown(five))
  }
  runTo(five, five.nowMs + 2 * PERSIST_MS)
  within(five, 'most tombstones have expired', () => endsKnown(five) < 2 * 3 * BLOCKS)
  assert.ok((most.at(-1) ?? 0) <= 1.5 * (most[3] ?? 0), `${most}`)
  assert.ok(hasCopies(five, live.keys))
  retainsLive(five, live.keys)
})

collecting('tombstones wait for an absent member until it is forgotten', () => {
  const five = start(13)
  const [live, over] = [retain(five, 0), retain(five, 1)]
  kill(five, AWAY)
  end(five, 0, over)
  runTo(five, five.nowMs + 3 * PERSIST_MS)
  assert.ok(endsKnown(five) >= 3 * BLOCKS)
  for (let node = 0; node < AWAY; node++) feed(five, node, { type: 'ref-forget-nodes', ids: [peerOf(AWAY)] })
  within(five, 'all tombstones have expired', () => endsKnown(five) === 0)
  assert.ok(hasCopies(five, live.keys))
  retainsLive(five, live.keys)
})

collecting.run()
