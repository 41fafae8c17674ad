// limit: 60 s
import { DIRECTORY_NAME, KEYS_BUCKET } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

test(
  'the founder can be lost as soon as the third node is ready',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    const founder = net.at(0)
    await founder.buckets.create(KEYS_BUCKET)
    const bytes = Uint8Array.of(1, 2, 3)
    const file = await founder.files.put(
      (async function* () {
        yield bytes
      })()
    )
    const object = { cid: file.cid, size: file.size, etag: '0'.repeat(32), modifiedMs: 0 }
    await founder.buckets.change(KEYS_BUCKET, [{ key: 'key', object }])
    await file.release()
    await net.add()
    const third = await net.add()
    await founder.stop()
    assert.equal(
      third.notes.filter((record) => record.startsWith('joined')),
      []
    )
    assert.ok(await third.buckets.get(KEYS_BUCKET, 'key'))
    assert.equal([...(await third.get(file.cid))], [...bytes])
    await third.buckets.create('photos')
    const names = (await third.refs.list()).map(({ name }) => name)
    assert.equal([names.includes('photos'), names.includes(DIRECTORY_NAME)], [true, false])
  })
)

test.run()
