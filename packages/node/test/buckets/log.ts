// limit: 300 s
/** The log of a bucket on real nodes: what readers see, also after a crash. */
import { randomBytes } from 'node:crypto'
import { cpSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { getObject } from '@cairn/blocks'
import { CairnError, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { StoredObject } from '../../src/api/buckets.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { headerAt, refOf, withBucket, writeIntoLog } from '../support/bucket-log.ts'
import { quiet } from '../support/cost.ts'
import { assertConsistent } from '../support/fsck.ts'
import { eventually, type Nodes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'

const logs = suite('bucket logs')

async function assertReadable(node: CairnNode, objects: ReadonlyMap<string, Buffer>): Promise<void> {
  const { entries } = await node.buckets.page('b', { limit: 1_000 })
  const listed = entries.map((entry) => ('key' in entry ? entry.key : ''))
  for (const [key, content] of objects) {
    const object = await node.buckets.get('b', key)
    assert.ok(object !== undefined && listed.includes(key), key)
    assert.ok(content.equals(await node.get(object.cid)))
  }
}

logs(
  'logged writes are visible on every node and in the root that a client reads, and nothing leaks',
  scoped(async (use) => {
    const { nodes, at } = use(await withBucket(3))
    const objects = await writeIntoLog(at(1))
    for (const content of [randomBytes(100), randomBytes(100)]) {
      await putObjects(at(2), 'b', { replaced: content })
      objects.set('replaced', content)
    }
    for (const node of nodes) await assertReadable(node, objects)

    const last = [...(await writeIntoLog(at(1))).keys()].at(-1) as string
    const { id } = headerAt(at(1)) ?? {}
    const root = (await shellOf(at(0)).refs.get(refOf(at(0)), { latest: true }))?.root
    assert.ok(root && (await getObject(root, last, (cid) => at(0).get(cid))))
    const { key: _, ...object } = (await at(2).buckets.get('b', last)) as StoredObject
    await at(2).buckets.change('b', [{ key: 'copy', object }, { key: last }])
    assert.not.ok(await at(2).buckets.create('b'))
    await quiet(nodes)
    await assertConsistent(at(0))
    assert.is(headerAt(at(1))?.id, id, 'reads, copies and collection leave the log open')

    const { sequence = 0 } = (await at(0).refs.get(refOf(at(0)), { latest: true })) ?? {}
    await shellOf(at(0)).refs.set(
      'b',
      { root: 'same', keep: 1, ifSequence: sequence },
      shellOf(at(0)).claimer
    )
    assert.is(headerAt(at(0)), undefined)
    await assertReadable(at(1), objects)
  })
)

/** Restarts the nodes from copies of their directories, which are what a crash at this moment would leave. */
async function crashAndRestart(net: Nodes, survivors: readonly number[]): Promise<void> {
  for (const i of survivors) cpSync(net.home(i), `${net.home(i)}.crashed`, { recursive: true })
  await net.stopAll()
  for (const i of survivors) {
    await rm(net.home(i), { recursive: true })
    await rename(`${net.home(i)}.crashed`, net.home(i))
    await net.restart(i)
  }
  await net.gathered()
}

logs(
  'acknowledged entries survive the loss of the leader and a crash of the others',
  scoped(async (use) => {
    const net = use(await withBucket(3))
    const objects = await writeIntoLog(net.at(0), 100_000)
    // As between sites, so that these writes are pipelined.
    for (const { core } of net.nodes.map(shellOf)) {
      core.uplink.isLocal = (peer) => peer !== 'distant'
      const trip = { probe: undefined, lastMs: 10, usualMs: 10, shortestMs: 10 }
      core.membership.probing.roundTrips.byPeer.set('distant' as PeerId, trip)
    }
    const more = Array.from(
      { length: 24 },
      (_, i) => [`${i}`, randomBytes(i % 5 === 0 ? 100_000 : 100)] as const
    )
    await Promise.all(more.map(([key, content], i) => putObjects(net.at(i % 3), 'b', { [key]: content })))
    for (const [key, content] of more) objects.set(key, content)
    const others = [0, 1, 2].filter((i) => net.at(i).id !== headerAt(net.at(0))?.members[0])
    await crashAndRestart(net, others)
    await assertReadable(net.at(others[0] as number), objects)
  })
)

logs(
  'an entry is dropped if a crash has kept its payload from every store',
  scoped(async (use) => {
    const net = use(await withBucket(3))
    const objects = await writeIntoLog(net.at(0))
    const key = [...objects.keys()].at(-1) as string
    const { promise: crashed, reject: crash } = Promise.withResolvers<never>()
    let blocked = 0
    for (const { store } of net.nodes.map(shellOf)) {
      const { put } = store
      store.put = (entries, absent) => {
        if (entries[0]?.bytes?.length !== 100_000) return put(entries, absent)
        blocked++
        return crashed
      }
    }
    const writing = putObjects(net.at(0), 'b', { [key]: randomBytes(100_000) }).catch(() => 'failed')
    await eventually(async () => blocked === 3, 'all nodes log the entry')
    await Promise.all(net.nodes.map((node) => shellOf(node).refs.logs.journal.logBlocks('', [])))
    const restarting = crashAndRestart(net, [0, 1, 2])
    crash(new Error('the power is off'))
    await Promise.all([restarting, writing])
    await assertReadable(net.at(1), objects)
  })
)

logs(
  'a log closes with all its entries although the tree below it is unreadable',
  scoped(async (use) => {
    const net = use(await withBucket(1))
    const objects = await writeIntoLog(net.at(0))
    await crashAndRestart(net, [0])
    const { reads, refs } = shellOf(net.at(0))
    const { get } = reads
    reads.get = () => Promise.reject(new CairnError('NO_PROVIDER', 'the block is lost'))
    await refs.get(refOf(net.at(0)), { latest: true })
    assert.is(headerAt(net.at(0)), undefined)
    reads.get = get
    await assertReadable(net.at(0), objects)
  })
)

logs(
  'a closing claims the payloads again that it does not find on a quorum',
  scoped(async (use) => {
    const net = use(await withBucket(2)) // one sealed replica is enough to close
    const objects = await writeIntoLog(net.at(0))
    await shellOf(net.at(0)).refs.logs.closeAll()
    assert.is(headerAt(net.at(0)), undefined)
    await assertReadable(net.at(1), objects)
  })
)

logs(
  'a node that stops leaves a root with every write',
  scoped(async (use) => {
    const net = use(await withBucket(1))
    const last = [...(await writeIntoLog(net.at(0))).keys()].at(-1) as string
    await net.stopAll()
    const node = await net.restart(0)
    const root = shellOf(node).refs.local(refOf(node))?.root
    assert.ok(root && (await getObject(root, last, (cid) => node.get(cid))))
  })
)

logs.run()
