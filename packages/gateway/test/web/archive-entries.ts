import { applyChanges, getObject, keyOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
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
      Buffer.from(await (await fetch(`${url}/name/odd?format=${format}`)).arrayBuffer())
    const [zip, tar] = [await archive('zip'), await archive('tar')]
    assert.is(zip.readUInt32BE(zip.length - 22), 0x504b0506, 'the zip ends with its central directory')
    assert.not.ok(zip.includes('..\\evil.txt'))
    for (const bytes of [zip, tar])
      for (const text of ['plain.txt', 'CAIRN-SKIPPED.txt', 'd//e']) assert.ok(bytes.includes(text), text)
  })
)

archives.run()
