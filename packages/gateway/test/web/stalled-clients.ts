// beside others
/** Stalled archives and uploads on the file gateway delay no file download. */
import { PassThrough } from 'node:stream'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ARCHIVES_MAX } from '../../src/web/respond.ts'
import { serveFiles } from '../support/splitting.ts'

/** Concurrent uploads. As many archives are requested, and most of them queue. */
const SLOTS = 64

test('a file is served while every archive slot and every upload slot is stalled', async () => {
  const node = await createNode({ home: ':memory:', create: { open: false, replicas: 1 } })
  const file = await node.files.put(new PassThrough().end('served'))
  const archived = await node.files.put(new PassThrough().end('archived'))
  const allStalled = Promise.withResolvers<void>()
  const resume = Promise.withResolvers<void>()
  let stalled = 0
  // A transfer that stalls inside the node is never evicted, so the outcome does not depend on time.
  const stall = (): Promise<void> => {
    if (++stalled === SLOTS + ARCHIVES_MAX) allStalled.resolve()
    return resume.promise
  }
  const files: typeof node.files = {
    ...node.files,
    put: (bytes, options) => stall().then(() => node.files.put(bytes, options)),
    async *get(cid, options) {
      if (cid.equals(archived.cid)) await stall()
      yield* node.files.get(cid, options)
    }
  }
  const { url, close } = await serveFiles({ ...node, files }, { port: 0 })
  const put = { method: 'PUT', body: 'a', headers: { authorization: `Bearer ${node.token}` } }
  const statusOf = async (path: string, init = {}): Promise<number> => {
    const response = await fetch(url + path, init)
    await response.arrayBuffer()
    return response.status
  }
  try {
    await node.buckets.create('docs')
    const transfers = Array.from({ length: SLOTS }, (_, i) => [
      statusOf(`/ipfs/${archived.cid}?format=tar`),
      statusOf(`/name/docs/${i}`, put)
    ]).flat()
    await Promise.race([allStalled.promise, ...transfers])
    assert.is(stalled, SLOTS + ARCHIVES_MAX)
    assert.is(await (await fetch(`${url}/ipfs/${file.cid}`)).text(), 'served')
    resume.resolve()
    assert.ok((await Promise.all(transfers)).every((status) => status === 200 || status === 202))
  } finally {
    resume.resolve()
    await close()
    await node.stop()
  }
})

test.run()
