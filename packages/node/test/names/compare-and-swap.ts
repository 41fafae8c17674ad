/** A user's compare-and-swap on real nodes, across the records that nodes commit by themselves. */
// limit: 180 s
import { refId } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { raiseFence } from '../../src/claims/fences.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'

test('nodes that join fail no condition, and a write of the same content does', async () => {
  await using cluster = await openNodes(3)
  const { client } = cluster.at(0)
  const names = ['idle', 'rewritten', 'restored', 'changed']
  for (const ref of names) await client.put('first', { ref })
  await client.put('first', { ref: 'rewritten' })
  for (const text of ['other', 'first']) await client.put(text, { ref: 'restored' })
  await client.refs.set('changed', 'same', { keep: 2 })
  await cluster.add()
  await cluster.add()
  const hasFiveVoters = async (name: string) => (await client.refs.get(name)).electorate.length === 5
  for (const name of names) await eventually(() => hasFiveVoters(name), `${name} has five voters`)

  const update = (name: string) => cluster.at(4).client.put('second', { ref: { name, ifSequence: 1 } })
  const { ref } = await update('idle')
  assert.ok((ref?.sequence ?? 0) > 2, 'the new voters took a sequence')
  assert.not.ok('last-write' in (ref?.metadata ?? {}))
  for (const name of names) assert.is(await codeOf(update(name)), 'REF_STALE', name)
})

test("horizons, fences and a bucket's empty checkpoints fail no condition", async () => {
  await using cluster = await openNodes(3)
  const { client } = cluster.at(0)
  const shell = shellOf(cluster.at(0))
  const { cid } = await client.put('content')
  const setIf = (name: string, ifSequence: number) => client.refs.set(name, cid, { ifSequence })

  await shell.refs.fenceUpload({ name: 'abandoned', sequence: 1 })
  assert.is((await setIf('abandoned', 0)).sequence, 2)
  await shell.refs.fenceUpload({ name: 'abandoned', sequence: 3 })
  assert.is((await setIf('abandoned', 2)).sequence, 4)

  const id = refId({ owner: shell.claimer.id, name: 'fenced' }, shell.crypto.sha256)
  await raiseFence(shell, { id, sequence: 5 }, shell.claimer)
  assert.is((await setIf('fenced', 0)).epoch, 1)

  const bucket = client.bucket('bucket')
  for (const key of ['a', 'b', 'c']) await bucket.put(key, key)
  const read = await client.refs.get('bucket', { latest: true })
  await shell.refs.logs.closeAll()
  assert.ok((await client.refs.get('bucket', { latest: true })).sequence > read.sequence, 'the log is closed')
  const { sequence } = await client.refs.set('bucket', 'same', { ifSequence: read.sequence })

  await bucket.put('d', 'd')
  const opened = await client.refs.get('bucket', { latest: true })
  await bucket.put('e', 'e')
  await bucket.rm('e')
  for (const ifSequence of [sequence, opened.sequence])
    assert.is(await codeOf(client.refs.set('bucket', 'same', { ifSequence })), 'REF_STALE')
})

test.run()
