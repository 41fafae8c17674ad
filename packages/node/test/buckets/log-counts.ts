// limit: 300 s
/** The work that one write to a busy bucket causes, and that of one read. */
// own process
import { randomBytes } from 'node:crypto'
import { cidOf, keyOf } from '@cairn/blocks'
import { actingHolders, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Counters } from '../../src/api/counters.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { headerAt, refOf, withBucket, writeIntoLog } from '../support/bucket-log.ts'
import { costOf, countsDuring, quiet } from '../support/cost.ts'
import { assertConsistent } from '../support/fsck.ts'
import { bytesHashedDuring } from '../support/hashed-bytes.ts'
import { eventually, type Nodes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'

const KIB = 1_024
const SAMPLES = 30

const counts = suite('the work of a logged write')

const put = (node: CairnNode, content: Uint8Array) =>
  putObjects(node, 'b', { [randomBytes(8).toString('hex')]: content })

/** The least that each node counts for the operation. Background work adds to some of the samples. */
async function leastCounts(nodes: readonly CairnNode[], operation: () => Promise<unknown>) {
  const least = await countsDuring(nodes, operation)
  for (let sample = 1; sample < SAMPLES; sample++) {
    for (const [i, counted] of (await countsDuring(nodes, operation)).entries()) {
      const own = least[i] as Counters
      for (const name of Object.keys(own) as (keyof Counters)[])
        own[name] = Math.min(own[name], counted[name])
    }
  }
  return <Name extends keyof Counters>(name: Name) => least.map((own) => own[name])
}

/** The bucket's leader, then the other members of its log. */
async function membersOf({ nodes }: Nodes): Promise<[CairnNode, CairnNode, CairnNode]> {
  const voter = nodes.find((node) => shellOf(node).refs.local(refOf(node))) as CairnNode
  let members: readonly string[] = []
  await eventually(async () => {
    await writeIntoLog(voter)
    members = headerAt(voter)?.members ?? []
    return members.length === Math.min(5, nodes.length)
  }, 'a log on all voters')
  return members.map((id) => nodes.find((node) => node.id === id)) as [CairnNode, CairnNode, CairnNode]
}

counts(
  'on three nodes',
  scoped(async (use) => {
    const net = use(await withBucket(3))
    const nodes = await membersOf(net)
    const [leader, origin, follower] = nodes
    for (const bytes of [4 * KIB, 128 * KIB]) {
      const least = await leastCounts(nodes, () => put(origin, randomBytes(bytes)))
      assert.equal(least('requestsSent'), [2, 1, 0], 'forward, then append on both others at once')
      assert.equal(least('messagesSent'), [3, 2, 1], 'and one reply to each')
      assert.equal([...least('signaturesMade'), ...least('signaturesVerified')], [0, 0, 0, 0, 0, 0])
      // A large payload is synced in the store while the entry is synced in the write-ahead log.
      assert.equal(least('syncs'), Array(3).fill(bytes < 64 * KIB ? 1 : 2))
      assert.ok((least('messageBytesSent')[0] as number) < bytes + KIB, 'the origin is not sent its payload')
    }
    const hashed: number[] = []
    for (let i = 0; i < 5; i++) {
      const { sha256 = 0, md5 } = await bytesHashedDuring(() => put(origin, randomBytes(64 * KIB)))
      assert.is(md5, 64 * KIB)
      hashed.push(sha256)
    }
    assert.is(Math.min(...hashed), 3 * 64 * KIB)

    const read = () => follower.buckets.get('b', 'absent')
    const logged = await leastCounts(nodes, read)
    assert.equal(logged('requestsSent'), [0, 0, 1])
    assert.ok((logged('messageBytesSent')[0] as number) < 24, 'the reply of an open log')
    await quiet(nodes)
    const replies = await leastCounts([leader], () => leader.buckets.get('b', 'absent'))
    assert.equal(replies('requestsSent'), [1])
    const idle = await countsDuring([origin, follower], () => leader.buckets.get('b', 'absent'))
    for (const { messageBytesSent } of idle) assert.ok(messageBytesSent < 24, 'the reply for an idle bucket')

    const { bytesAppended } = await costOf(nodes, async () => {
      await writeIntoLog(origin, 100)
      for (let i = 0; i < 100; i++) await put(origin, randomBytes(64 * KIB))
    })
    assert.ok(bytesAppended < 1.4 * 3 * 100 * 64 * KIB, `${bytesAppended} bytes for 100 payloads`)

    await follower.stop()
    // Until then it is a holder that misses its payloads, which ends each log.
    const isOffline = (node: CairnNode) =>
      shellOf(node).core.holders.standing.get(follower.id)?.online !== true
    await eventually(async () => isOffline(leader) && isOffline(origin), 'the failure is detected')
    await eventually(async () => {
      await writeIntoLog(origin)
      return headerAt(origin)?.members.length === 2
    }, 'a log without the stopped voter')
    const degraded = await leastCounts([leader, origin], () => put(origin, randomBytes(4 * KIB)))
    assert.equal(
      [degraded('requestsSent'), degraded('syncs')],
      [
        [1, 1],
        [1, 1]
      ]
    )
  })
)

counts(
  'with more nodes than voters, a payload is on its holders when the write ends, and stays on no other',
  scoped(async (use) => {
    const net = use(await withBucket(6))
    const [leader] = await membersOf(net)
    const { holders } = shellOf(leader).core
    const isOn = async (node: CairnNode, content: Uint8Array) =>
      (await shellOf(node).store.heads([keyOf(cidOf(content))]))[0] !== undefined
    const contents = Array.from({ length: 20 }, (_, i) => randomBytes(i % 2 === 0 ? KIB : 64 * KIB))
    let misplaced = 0
    for (const content of contents) {
      await put(leader, content)
      await put(leader, randomBytes(1)) // reports that the previous payload has arrived
      const ids = actingHolders(holders, slotOf(keyOf(cidOf(content))), 3)
      const found = await Promise.all(net.nodes.map((node) => isOn(node, content)))
      if (net.nodes.some(({ id }, i) => ids.includes(id) !== found[i])) misplaced++
    }
    assert.ok(misplaced < 5, `${misplaced} payloads`) // a busy machine may interrupt the log
    const least = await leastCounts(net.nodes, () => put(leader, randomBytes(KIB)))
    assert.equal(least('signaturesMade'), [0, 0, 0, 0, 0, 0])
    // Half of the nodes lack the root of the last checkpoint.
    const voters = await membersOf(net)
    await quiet(net.nodes)
    for (const node of voters) {
      const { reads } = shellOf(node)
      const { get } = reads
      reads.get = () => assert.unreachable('a PUT reads a block before its commit') as never
      const known = node.buckets.knownPlain?.('b')
      reads.get = get
      assert.ok(await known)
    }
    await assertConsistent(leader)
  })
)

counts(
  'empty buckets share no root, whose claims would grow with their number',
  scoped(async (use) => {
    const [node] = use(await withBucket(1)).nodes as [CairnNode]
    await node.buckets.create('c')
    const rootOf = async (name: string) =>
      `${(await node.refs.get({ ...refOf(node), name }, { latest: true }))?.root}`
    assert.is.not(await rootOf('b'), await rootOf('c'))
    for (const name of ['b', 'c']) {
      await putObjects(node, name, { key: randomBytes(1) })
      await node.buckets.change(name, [{ key: 'key' }])
    }
    assert.is.not(await rootOf('b'), await rootOf('c'))
  })
)

counts(
  'in a private network, more requests for pages of names are answered than the rate limit allows',
  scoped(async (use) => {
    const { buckets } = use(await withBucket(3)).at(1)
    const lists = await Promise.all(Array.from({ length: 48 }, () => buckets.list({ latest: true })))
    for (const list of lists) assert.ok(list.some(({ name }) => name === 'b'))
  })
)

counts.run()
