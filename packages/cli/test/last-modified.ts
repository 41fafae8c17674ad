/** The file server's conditional requests after a bucket has got an earlier root. */
import { EMPTY_FILE } from '@cairn/blocks'
import { serveFiles } from '@cairn/gateway'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const HOUR_MS = 3_600_000

test('only its own date, or one after its return, validates an object that has returned', () =>
  inScope(async ({ node, cairn }) => {
    const modifiedMs = Date.now() - 2 * HOUR_MS
    await node.buckets.create('saved')
    await node.buckets.change('saved', [
      { key: 'a', object: { cid: EMPTY_FILE, size: 0, etag: '0'.repeat(32), modifiedMs } }
    ])
    assert.is((await cairn('ref', 'set', 'live', 'saved')).exit, 0)
    const files = await serveFiles(node, { port: 0 })
    const statusAfter = async (hours: number): Promise<number> => {
      const since = new Date(modifiedMs + hours * HOUR_MS).toUTCString()
      const headers = { authorization: `Bearer ${node.token}`, 'if-modified-since': since }
      return (await fetch(`${files.url}/name/live/a`, { method: 'HEAD', headers })).status
    }
    try {
      assert.equal(await Promise.all([-1, 0, 1, 3].map(statusAfter)), [200, 304, 200, 304])
    } finally {
      await files.close()
    }
  }))

test.run()
