/** The library reads a plain bucket as S3 does, and any other from its root. */
import { randomBytes } from 'node:crypto'
import { EMPTY_FILE } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dispatch } from '../../src/in-process/routes.ts'
import { writeIntoLog } from '../support/bucket-log.ts'
import { openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const reads = suite('bucket reads of the library')

reads(
  'calls see the log without reading the root, a long listing shows one state, and no secret key is listed',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { replicas: 1 }, secrets: [randomBytes(32)] })).at(0)
    await node.buckets.create('b')
    const logged = await writeIntoLog(node)
    const { get } = node.refs
    let rootReads = 0
    node.refs.get = (...args) => {
      rootReads++
      return get(...args)
    }
    const bucket = node.client.bucket('b')
    for (const key of logged.keys()) assert.is((await bucket.info(key))?.size, 4_096)
    await bucket.put('x/a b+&ä', 'value')
    assert.is(await (await bucket.get('x/a b+&ä'))?.text(), 'value')
    assert.equal(await bucket.list({ prefix: 'x', delimiter: '/' }), [{ prefix: 'x/' }])
    await bucket.rm('x/a b+&ä')
    assert.is((await bucket.list()).length, logged.size)
    assert.is(rootReads, 0)

    const object = { cid: EMPTY_FILE, size: 0, etag: '0'.repeat(32), modifiedMs: 1 }
    for (const half of ['x', 'y'])
      await node.buckets.change(
        'b',
        Array.from({ length: 501 }, (_, i) => ({ key: `z${half}${i}`, object }))
      )
    let listed = 0
    for await (const _ of bucket.list({ prefix: 'z' })) if (listed++ === 0) await bucket.rm('zy99')
    assert.is(listed, 1_002)

    await node.buckets.create('secret', { encrypt: true })
    assert.equal(await dispatch(node, { path: '/v1/buckets/secret/objects' }), { kind: 'encrypted' })
    assert.equal(await dispatch(node, { path: '/v1/buckets/.cairn-keys/objects' }), { kind: 'other' })
  })
)

reads.run()
