/** The accounts of a friend's node across restarts. */
import { copyFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { chargeOf } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf, eventually, type Nodes, openNodes, shellOf, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const BLOCKS = blocksOf(150, 100)
const ALONE = { create: { personal: true, replicas: 1 } }

/** Checks the usage, and returns the index rows that it took to learn it. */
async function rowsToCount(node: CairnNode, blocks: number): Promise<number> {
  await shellOf(node).summariesDelivered()
  const before = node.counters().indexRowsRead
  const usedBytes = async () => (await shellOf(node).quotas?.measure())?.usedBytes
  await eventually(async () => (await usedBytes()) !== undefined, 'the count')
  assert.is(await usedBytes(), blocks * chargeOf(100))
  return node.counters().indexRowsRead - before
}

async function storeAndStop(nodes: Nodes, from: number, to: number): Promise<void> {
  await uploadOn(nodes.at(0)).put(BLOCKS.slice(from, to))
  await rowsToCount(nodes.at(0), to)
  await nodes.at(0).scrub() // otherwise its first pass would read rows
  await nodes.at(0).stop()
}

test(
  'after a clean stop, a node knows the usage without a scan of its index',
  scoped(async (use) => {
    const nodes = use(await openNodes(1, ALONE))
    await storeAndStop(nodes, 0, 100)
    assert.ok((await rowsToCount(await nodes.restart(0), 100)) < 100)
    await storeAndStop(nodes, 100, 150)
    assert.ok((await rowsToCount(await nodes.restart(0), 150)) < 100)
  })
)

test(
  'accounts from before a loss of blocks, or damaged ones, are counted again',
  scoped(async (use) => {
    const nodes = use(await openNodes(1, ALONE))
    const [path, earlier] = [join(nodes.home(0), 'accounts.json'), join(nodes.home(0), 'earlier')]
    await storeAndStop(nodes, 0, 100)
    await copyFile(path, earlier)
    shellOf(await nodes.restart(0)).losses.record()
    await storeAndStop(nodes, 100, 150)
    await copyFile(earlier, path)
    assert.ok((await rowsToCount(await nodes.restart(0), 150)) >= 150)
    await nodes.at(0).stop()
    await writeFile(path, '{')
    assert.ok((await rowsToCount(await nodes.restart(0), 150)) >= 150)
    assert.match(nodes.at(0).notes.join(), 'accounts.json is unreadable or damaged')
  })
)

test.run()
