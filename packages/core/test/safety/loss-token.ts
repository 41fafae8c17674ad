/** The loss token against random absences, joins and losses. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type PeerId, pick, seeded } from '../../src/index.ts'
import {
  ABSENT_PEERS_MAX,
  createLossHistory,
  type LossHistory,
  limitAbsentPeers,
  lossDigest,
  lossTokenOf,
  NO_LOSSES,
  recordVisit
} from '../../src/safety/loss-token.ts'
import { peer, sha256 } from '../support/data.ts'

/** Nodes that all see each other while they are online. Each block has one copy. */
function network() {
  const nodes = new Map<PeerId, { history: LossHistory; blocks: number[] }>()
  const online = new Set<PeerId>()
  const nodeOf = (id: PeerId) => nodes.get(id) as { history: LossHistory; blocks: number[] }
  let nextId = 0
  return {
    online,
    start(id: PeerId): void {
      if (!nodes.has(id)) nodes.set(id, { history: createLossHistory(), blocks: [] })
      for (const other of online) {
        recordVisit(nodeOf(other).history, id)
        recordVisit(nodeOf(id).history, other)
      }
      online.add(id)
    },
    write(id: PeerId): number {
      nodeOf(id).blocks.push(++nextId)
      return nextId
    },
    wipe(id: PeerId): void {
      nodes.set(id, { history: { ...createLossHistory(), latestLoss: `${++nextId}` }, blocks: [] })
    },
    readable: () => [...online].flatMap((id) => nodeOf(id).blocks),
    token() {
      const digestOf = (id: PeerId) => lossDigest(nodeOf(id).history, { online, doubts: [] }, sha256)
      return lossTokenOf(new Map([...online].map((id) => [id, digestOf(id)])), sha256)
    }
  }
}

test('joins do not change the token, and it returns with the nodes that were off', () => {
  const net = network()
  for (const n of [0, 1, 2]) net.start(peer(n))
  assert.is(net.token(), NO_LOSSES)
  net.online.delete(peer(1))
  const firstNight = net.token()
  assert.is.not(firstNight, NO_LOSSES)
  net.start(peer(3))
  assert.is(net.token(), firstNight)
  net.start(peer(1))
  assert.is(net.token(), NO_LOSSES)
  net.online.delete(peer(1))
  assert.is.not(net.token(), firstNight, 'the node may have taken writes in between')
})

test('at an earlier token, every block that was online then or was written since is online', () => {
  let repeats = 0
  for (let seed = 1; seed <= 100; seed++) {
    const [net, random] = [network(), seeded(seed)]
    net.start(peer(0))
    const expected = new Map([[NO_LOSSES, new Set<number>()]])
    for (let step = 0; step < 60; step++) {
      const [id, action] = [peer(pick(random, 5)), pick(random, 10)]
      if (!net.online.has(id)) {
        if (action === 0) net.wipe(id)
        if (action < 5) net.start(id)
      } else if (action < 5) {
        const block = net.write(id)
        for (const blocks of expected.values()) blocks.add(block)
      } else if (net.online.size > 1) net.online.delete(id)
      const [token, readable] = [net.token(), new Set(net.readable())]
      if (expected.has(token)) repeats++
      else expected.set(token, readable)
      const gone = [...(expected.get(token) ?? [])].filter((block) => !readable.has(block))
      assert.equal(gone, [], `seed ${seed}, step ${step}`)
    }
  }
  assert.ok(repeats > 1_000)
})

test('too many absent peers are replaced by one loss', () => {
  const history = createLossHistory()
  for (let n = 0; n <= ABSENT_PEERS_MAX + 1; n++) recordVisit(history, `${n}` as PeerId)
  limitAbsentPeers(history, new Set(['0', '1'] as PeerId[]), 'loss')
  assert.is(history.latestLoss, undefined)
  limitAbsentPeers(history, new Set(['0'] as PeerId[]), 'loss')
  assert.equal([history.latestLoss, [...history.visits.keys()]], ['loss', ['0']])
})

test.run()
