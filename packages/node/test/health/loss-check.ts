// limit: 180 s
/** The events that make `status` look for blocks without a copy, and the files that record them. */
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { TESTNET_RULES } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf, eventually, openNodes, uploadOn } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

async function reaches(node: CairnNode, verdict: string): Promise<string> {
  let reason = ''
  const holds = async () => {
    const status = await node.status()
    reason = status.reason
    return status.verdict === verdict
  }
  await eventually(holds, () => `${verdict}, but ${reason}`)
  return reason
}

/** A further read of the file then fails. */
async function replaceWithFolder(path: string): Promise<void> {
  await rm(path)
  await mkdir(path)
}

test(
  'the loss of one node is reported if a name has one replica and the network two',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 } }))
    const [block] = blocksOf(1)
    assert.ok(block)
    await uploadOn(net.at(0)).put([block], { replicas: 1 })
    await net.at(0).refs.set('single', { root: block.cid, replicas: 1 })
    let holders: CairnNode[] = []
    await eventually(async () => {
      const sizes = await Promise.all(net.nodes.map((node) => node.sizes([block.cid])))
      holders = net.nodes.filter((_, i) => sizes[i]?.[0] !== undefined)
      return holders.length === 1
    }, 'one node has the block')
    const [holder, observer] = [holders[0], net.nodes.find((node) => node !== holders[0])]
    assert.ok(holder && observer)
    await holder.stop()
    assert.match(await reaches(observer, 'lost'), 'no node has some blocks of single')

    const path = join(observer.home, 'absent-nodes')
    assert.is(await readFile(path, 'utf8'), `1\n${holder.id}`)
    await replaceWithFolder(path)
    await reaches(observer, 'lost')
  })
)

test(
  'a new node has no lease to check, and the last contact is not read again for each status',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: true, replicas: 1, rules: TESTNET_RULES } }))
    const contact = () => readFile(join(net.home(0), 'last-contact'), 'utf8')
    const first = await contact()
    await reaches(net.at(0), 'healthy')
    assert.is(await contact(), first, 'a check would have saved a later contact')
    await replaceWithFolder(join(net.home(0), 'last-contact'))
    assert.is((await net.at(0).status()).verdict, 'healthy')
  })
)

test.run()
