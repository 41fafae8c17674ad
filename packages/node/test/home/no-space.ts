// limit: 120 s
import { randomBytes } from 'node:crypto'
import { CairnError, storingNodeCount } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, openNodes, sameBytes, shellOf } from '../support/nodes.ts'

const noSpace = suite('a node that offers no space')

noSpace('founds a network and serves clients, and is neither full nor counted', async () => {
  const network = await openNodes(3, { capacity: 0 })
  try {
    const relay = network.at(0)
    const bytes = randomBytes(100_000)
    const put = await relay.client.put(bytes, { name: 'file' })
    assert.is(put.complete, false)
    assert.ok(sameBytes(await (await relay.client.get('file')).bytes(), bytes))
    assert.match((await relay.status()).reason, '3 copies need 3 nodes, and 2 are online')
    await network.add()
    await eventually(async () => (await relay.status()).verdict === 'healthy', 'three homes have the blocks')
    const { blocks, capacity, full } = relay.stored()
    assert.equal({ blocks, capacity, full }, { blocks: 0, capacity: 0, full: false })
    assert.not(
      network
        .at(1)
        .peers()
        .some((peer) => peer.full)
    )
    const refusal = await relay.disks.add({ path: network.home(9) }).catch((error: unknown) => error)
    assert.ok(CairnError.is(refusal, 'BAD_CONFIG'))

    await network.stopAll()
    assert.is(storingNodeCount(shellOf(await network.restart(1)).core), 3)
    assert.is((await network.restart(0, { capacity: undefined })).stored().capacity, 0)
    await network.at(0).stop()
    assert.ok((await network.restart(0)).stored().capacity > 0)
  } finally {
    await network[Symbol.asyncDispose]()
  }
})

noSpace('hands over the only copies of its blocks before it drops them', async () => {
  const config = { trimShortMs: 200, trimIntervalMs: 100 }
  const network = await openNodes(2, { create: { replicas: 1 }, config })
  try {
    const files = Array.from({ length: 20 }, () => randomBytes(10_000))
    const puts = await Promise.all(files.map((bytes) => network.at(0).client.put(bytes)))
    assert.ok(network.at(1).stored().blocks > 0)
    await network.at(1).stop()
    const relay = await network.restart(1, { capacity: 0, config })
    await eventually(async () => relay.stored().blocks === 0, 'its blocks are gone')
    await relay.stop()
    for (const [i, { cid }] of puts.entries()) {
      assert.ok(sameBytes(await (await network.at(0).client.get(cid)).bytes(), files[i] as Buffer))
    }
  } finally {
    await network[Symbol.asyncDispose]()
  }
})

noSpace.run()
