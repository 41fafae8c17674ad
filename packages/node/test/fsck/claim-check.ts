// limit: 180 s
/** The check of all claims in a private network. `test/simulation/miscounts.ts` has friends and the alarm. */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cairn/blocks'
import { claimSequence, refId } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { heldByDownloads } from '../../src/blocks/download-holds.ts'
import { restoreAllClaims } from '../../src/fsck/claim-walk.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'

/** Stores an object, and then ends the bucket's claim on it. Returns the key of its block. */
async function releaseObject(node: CairnNode) {
  const { claimer, crypto, refs, uploads } = shellOf(node)
  await node.buckets.create('bucket')
  await putObjects(node, 'bucket', { video: randomBytes(200_000) })
  const key = keyOf((await node.buckets.get('bucket', 'video'))!.cid)
  const ref = (await refs.get({ owner: claimer.id, name: 'bucket' }, { latest: true }))!
  const id = refId(ref, crypto.sha256)
  const claim = { kind: 'ref', id, sequence: claimSequence(ref), by: claimer, live: false } as const
  await uploads.claim(id.slice(0, 32), [key], { claim })
  return key
}

test(
  'a bucket that changes during every walk gets its claim back',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { replicas: 1 } })).at(0)
    const shell = shellOf(node)
    await releaseObject(node)
    assert.is((await node.fsck()).unclaimed, 1)
    const finalEntry: typeof shell.refs.finalEntry = async (id) => {
      await putObjects(node, 'bucket', { counter: randomBytes(100) })
      await shell.refs.get({ owner: shell.claimer.id, name: 'bucket' }, { latest: true })
      return await shell.refs.finalEntry(id)
    }
    const options = { signal: new AbortController().signal, isBackground: false }
    const result = await restoreAllClaims({ ...shell, refs: { ...shell.refs, finalEntry } }, options)
    assert.equal(result, { lost: [], lostBlocks: 0, gap: undefined })
    assert.is((await node.fsck()).unclaimed, 0)
  })
)

test(
  'an upgraded node holds the blocks of all nodes until it has seen every name',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { replicas: 1 } }))
    const key = await releaseObject(net.at(0))
    await Promise.all([net.at(0).stop(), net.at(2).stop()])
    const path = join(net.home(0), 'loss-history.json')
    const { areClaimsChecked, ...ofEarlierRelease } = JSON.parse(await readFile(path, 'utf8'))
    assert.is(areClaimsChecked, true)
    await writeFile(path, JSON.stringify(ofEarlierRelease))

    await net.restart(0)
    const pause = async () => (await net.at(0).gc()).collectionPause
    await eventually(
      async () => (await pause())?.includes('too many nodes are offline') === true,
      'the check waits'
    )
    await eventually(
      async () => (await heldByDownloads(shellOf(net.at(1)), [key])).has(key),
      'the block is held'
    )
    await net.restart(2)
    await eventually(async () => (await pause()) === undefined, 'the check has ended')
    assert.is((await net.at(0).fsck()).unclaimed, 0)
    await net.at(0).stop()
    await net.restart(0)
    assert.is(await pause(), undefined, 'the check is not repeated')
  })
)

test.run()
