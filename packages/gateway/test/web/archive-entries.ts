import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { applyChanges, getObject, keyOf, treeBlocks } from '@cairn/blocks'
import type { Files } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { disposition } from '../../src/web/content-type.ts'
import { zipOf } from '../../src/web/zip.ts'
import { withSite } from '../support/site.ts'

const archives = suite('archives')

archives('keys that are not file paths are listed in a report, and the archive is complete', () =>
  withSite(async ({ node, roots, url, change }) => {
    assert.ok((await change('PUT', '/name/odd/plain.txt', 'x')).ok)
    const root = roots.get('odd')
    const object = root && (await getObject(root, 'plain.txt', node.get))
    assert.ok(root && object)
    const keys = ['a', 'a/b', '/c', 'd//e', '..\\evil.txt']
    const changed = await applyChanges(
      root,
      keys.map((key) => ({ key, object: { ...object, key } })),
      node.get
    )
    for (const { cid, bytes } of changed.blocks) node.blocks.set(keyOf(cid), bytes)
    roots.set('odd', changed.root)
    const archive = async (format: string) =>
      Buffer.from(await (await change('GET', `/name/odd?format=${format}`)).arrayBuffer())
    const [zip, tar] = [await archive('zip'), await archive('tar')]
    assert.is(zip.readUInt32BE(zip.length - 22), 0x504b0506, 'the zip ends with its central directory')
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
    socket.write(`GET /ipfs/${changed.root}?format=zip HTTP/1.0\r\nHost: localhost\r\n\r\n`)
    assert.match(
      `${await buffer(socket)}`,
      `content-length: ${zip.length}\r\n`,
      'HTTP/1.0 has no other framing'
    )
    assert.not.ok(zip.includes('..\\evil.txt'))
    for (const bytes of [zip, tar])
      for (const text of ['plain.txt', 'CAIRN-SKIPPED.txt', 'd//e']) assert.ok(bytes.includes(text), text)
  })
)

archives('a time that a zip cannot hold becomes the nearest that it can', async () => {
  const yearOf = async (seconds: number): Promise<number> => {
    const file = {
      type: 'file',
      path: ['a'],
      content: [],
      attributes: { mtime: { seconds, nanoseconds: 0 } }
    } as const
    const blocks = new Map<string, Uint8Array>()
    const tree = treeBlocks([file])
    let next = await tree.next()
    for (; next.done !== true; next = await tree.next()) blocks.set(`${next.value.cid}`, next.value.bytes)
    const getBlock = async (cid: unknown) => blocks.get(`${cid}`) as Uint8Array
    const files = { async *get() {} } as unknown as Files
    const zip = await buffer(zipOf(next.value.cid, { files, getBlock, signal: new AbortController().signal }))
    return 1980 + (zip.readUInt16LE(12) >> 9)
  }
  assert.equal([await yearOf(1), await yearOf(1e9), await yearOf(1e10)], [1980, 2001, 2107])
})

archives('a name that looks percent-encoded is saved as it is', () => {
  assert.is(disposition('inline', 'a%20b.txt'), `inline; filename="a_20b.txt"; filename*=UTF-8''a%2520b.txt`)
})

archives.run()
