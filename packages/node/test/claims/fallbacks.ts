// limit: 240 s
/** Three storing nodes and two that only vote. Two of the three are switched off, and the third writes. */
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { HISTORY_MAX, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { assertConsistent } from '../support/fsck.ts'
import { eventually, type Nodes, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const config = { collectGraceMs: 300, collectIntervalMs: 200 }
const [WRITER, SLEEPERS] = [0, [1, 2]]
const content = () => randomBytes(20_000)
const [KEPT, REPLACED, DELETED, PINNED] = [content(), content(), content(), content()]

async function isClaimedOn(node: CairnNode, bytes: Uint8Array): Promise<boolean> {
  const known = await shellOf(node).store.known(keyOf(cidOf(bytes)))
  return known?.claims.some(({ live }) => live) === true
}

async function latestRoot(node: CairnNode) {
  return (await node.refs.get({ owner: node.network.owner as PeerId, name: 'photos' }, { latest: true }))
    ?.root
}

/** Ends after more commits than a name's history holds, and a collection. */
async function night(net: Nodes): Promise<void> {
  for (const _ of ['relay', 'voter']) await net.add({ config, capacity: 0 })
  await net.gathered()
  const writer = net.at(WRITER)
  const bucket = writer.client.bucket('photos')
  for (const [key, value] of Object.entries({ KEPT, REPLACED, DELETED, PINNED })) await bucket.put(key, value)
  await latestRoot(writer)
  await writer.gc({ now: true })

  for (const i of SLEEPERS) await net.at(i).stop()
  await net.gathered()
  await writer.pin(cidOf(PINNED))
  await bucket.put('REPLACED', 'at night')
  await bucket.rm('DELETED')
  for (let i = 0; i < HISTORY_MAX; i++) {
    await bucket.put('new', `${i}`)
    await latestRoot(writer)
  }
  await writer.gc({ now: true })
}

async function morning(net: Nodes): Promise<void> {
  for (const i of SLEEPERS) await net.restart(i, { config })
  await net.gathered()
}

const fallbacks = suite('fallbacks on real nodes')

fallbacks(
  'a night frees what it deletes, and what it replaces once the new state has its copies',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    await night(net)
    const writer = net.at(WRITER)
    const claimed = () => Promise.all([KEPT, REPLACED, DELETED].map((one) => isClaimedOn(writer, one)))
    assert.equal(await claimed(), [true, true, false])

    await morning(net)
    const listsOn = (i: number) => readdir(join(net.home(i), 'fallbacks')).catch(() => [])
    await eventually(async () => {
      await writer.gc({ now: true })
      const lists = await Promise.all([...net.nodes.keys()].map(listsOn))
      return lists.flat().length === 0 && !(await isClaimedOn(writer, REPLACED))
    }, 'the fallbacks are released')
    assert.equal(await claimed(), [true, false, false])
    assert.is((await assertConsistent(writer)).pending, 0)
  })
)

fallbacks(
  'after the loss of the writer, a salvage brings back all that had three copies',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    await night(net)
    const lost = net.at(WRITER)
    await lost.stop()
    await morning(net)
    const survivor = net.at(1)
    const isOffline = () => survivor.peers().find(({ id }) => id === lost.id)?.state === 'dead'
    await eventually(async () => isOffline(), 'the writer is offline')
    await survivor.forget(lost.id)
    await survivor.gc({ now: true })

    const { ranges, objects } = await survivor.buckets.salvage('photos')
    assert.equal([objects, ranges.map(({ revertedToMs }) => revertedToMs !== undefined)], [[], [true]])
    await survivor.gc({ now: true })
    const bucket = net.at(2).client.bucket('photos')
    const keys: string[] = []
    for await (const { key } of bucket.list()) keys.push(key)
    assert.ok(keys.includes('KEPT') && keys.includes('REPLACED'), `${keys}`)
    assert.ok(KEPT.equals((await (await bucket.get('KEPT'))?.bytes()) ?? Buffer.alloc(0)))
    assert.ok(REPLACED.equals((await (await bucket.get('REPLACED'))?.bytes()) ?? Buffer.alloc(0)))

    // Only the lost node had the claims of the pin that was made at night.
    await survivor.buckets.change('photos', [{ key: 'KEPT' }, { key: 'PINNED' }])
    await eventually(async () => {
      await survivor.gc({ now: true })
      return !(await isClaimedOn(survivor, KEPT))
    }, 'the deleted objects are released')
    assert.ok(await isClaimedOn(survivor, PINNED), 'the pin protects the block')
  })
)

fallbacks.run()
