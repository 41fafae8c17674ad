// limit: 240 s
/** Buckets on real nodes while they are re-created or garbage collected. */
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { assertConsistent } from '../support/fsck.ts'
import { eventually, openNodes, sameBytes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const lifecycle = suite('bucket lifecycle')
const MIB = 1024 * 1024

async function put(node: CairnNode, key: string, content: Uint8Array) {
  const source = (async function* () {
    yield content
  })()
  const { cid, size, bytes, release } = await node.files.put(source, { inline: true })
  const object = { cid, size, etag: '0'.repeat(32), modifiedMs: 1 }
  await node.buckets.change('b', [{ key, object, ...(bytes && { bytes }) }]).finally(release)
  return cid
}

lifecycle(
  'no node treats a bucket as plain once it was re-created as encrypted',
  scoped(async (use) => {
    const net = use(await openNodes(1, { secrets: [new Uint8Array(randomBytes(32))] }))
    const other = await net.add()
    await net.gathered()
    await net.at(0).buckets.create('b')
    for (const node of net.nodes) assert.is(await node.buckets.encrypted('b'), undefined)
    await net.at(0).buckets.remove('b')
    await net.at(0).buckets.create('b', { encrypt: true })
    assert.ok(await net.at(0).buckets.encrypted('b'))
    assert.is(await codeOf(other.buckets.encrypted('b')), 'WRONG_SECRET')
  })
)

lifecycle(
  'a download finishes although its object is deleted and collected, also from other nodes',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 1 } }))
    await net.at(0).buckets.create('b')
    const content = randomBytes(32 * MIB)
    const cid = await put(net.at(0), 'key', content)
    const unread = await put(net.at(0), 'unread', randomBytes(100_000))
    const parts: Uint8Array[] = []
    const isStored = async (of: typeof cid) =>
      (await Promise.all(net.nodes.map((node) => node.sizes([of])))).flat().some((size) => size !== undefined)
    const collected = (of: typeof cid, what: string) =>
      eventually(async () => {
        await Promise.all(net.nodes.map((node) => node.gc({ now: true })))
        return !(await isStored(of))
      }, what)
    for await (const part of net.at(1).files.get(cid)) {
      if (parts.push(part) > 1) continue
      await net.at(0).buckets.change('b', [{ key: 'key' }, { key: 'unread' }])
      await collected(unread, 'the object that nobody reads is collected')
    }
    assert.ok(sameBytes(Buffer.concat(parts), content))
    await collected(cid, 'the hold ends with the download')
  })
)

lifecycle(
  'a noncurrent version keeps its blocks until it is deleted',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { open: false, replicas: 1 } })).at(0)
    await node.buckets.create('b')
    await node.buckets.updateSettings('b', () => ({ versioning: 'enabled' }))
    const content = randomBytes(2 * MIB)
    const old = await put(node, 'key', content)
    const idOf = async () => (await node.buckets.get('b', 'key'))?.version?.id as string
    const oldId = await idOf()
    const newer = await put(node, 'key', randomBytes(100_000))
    const newerId = await idOf()
    await node.buckets.change('b', [{ key: 'key' }])
    const destroyed = async (versionId: string, cid: typeof old): Promise<void> => {
      await node.buckets.change('b', [{ key: 'key', versionId }])
      await eventually(async () => {
        await node.gc({ now: true })
        return (await node.sizes([cid]))[0] === undefined
      }, 'the deleted version is collected')
    }
    await destroyed(newerId, newer)
    const parts: Uint8Array[] = []
    for await (const part of node.files.get(old)) parts.push(part)
    assert.ok(sameBytes(Buffer.concat(parts), content))
    await destroyed(oldId, old)
    await assertConsistent(node)
  })
)

lifecycle.run()
