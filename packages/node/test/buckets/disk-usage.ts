// limit: 240 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { assertConsistent } from '../support/fsck.ts'
import { copiesIn, eventually, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const capacity = suite('garbage collection of buckets')

/** Longer than two checks for unneeded claims, on a busy machine. */
const HOLDS_MS = 120_000
const config = { collectGraceMs: 500, collectIntervalMs: 200 }

async function* textOf(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text)
}

async function put(node: CairnNode, texts: Readonly<Record<string, string>>): Promise<void> {
  const all = Object.entries(texts).map(async ([key, text]) => {
    // as S3 puts small objects: the file comes with the change
    const { cid, size, md5, bytes, release } = await node.files.put(textOf(text), { inline: key !== 'c' })
    const object = { cid, size, etag: Buffer.from(md5).toString('hex'), modifiedMs: 1 }
    await node.buckets.change('photos', [{ key, object, ...(bytes && { bytes }) }])
    await release()
  })
  await Promise.all(all)
}

capacity(
  'unreferenced blocks are collected from every disk, and shared blocks stay',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    const [one, two, three] = net.nodes as [CairnNode, CairnNode, CairnNode]
    const holds = (blocks: number, what: string) =>
      eventually(async () => (await copiesIn(net)) === 3 * blocks, what, HOLDS_MS)
    await one.buckets.create('photos')
    await put(one, { a: 'first', b: 'second', c: 'third', twin: 'first' })
    await holds(4, 'three files and a node')
    await put(two, { a: 'fourth' })
    await holds(5, 'the twin still references the first content')
    for (let i = 0; i < 20; i++) await put(i % 2 === 0 ? one : three, { c: `${i}` })
    await holds(5, 'only the last of twenty versions remains, and one tree node')
    await three.buckets.change('photos', [{ key: 'twin' }, { key: 'b' }, { key: 'c' }])
    await holds(2, 'one file and a node')
    assert.is((await two.buckets.get('photos', 'a'))?.size, 'fourth'.length)
    await assertConsistent(three)
    await two.buckets.change('photos', [{ key: 'a' }])
    await one.buckets.remove('photos')
    await holds(0, 'nothing')
  })
)

capacity.run()
