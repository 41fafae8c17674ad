// limit: 300 s
/** `status` is never healthy while a retained block is gone, whatever took its last copy. */
import { randomBytes } from 'node:crypto'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, cidOf, encodeDirectory, keyOf } from '@cairn/blocks'
import { TESTNET_RULES } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { findLosses } from '../../src/fsck/name-walk.ts'
import { createWalker } from '../../src/health/walker.ts'
import { flipBlock } from '../support/flip.ts'
import { blocksOf, eventually, type Nodes, openNodes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const uploadOn = (node: CairnNode) => node.upload(randomBytes(16).toString('hex'))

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

async function reportsLoss(node: CairnNode, title: string): Promise<void> {
  let reason = ''
  const isReported = async () => {
    const status = await node.status()
    reason = status.reason
    assert.is.not(status.verdict, 'healthy', reason)
    return status.verdict === 'lost' && reason.includes(`no node has some blocks of ${title}`)
  }
  await eventually(isReported, () => `the loss of ${title}, but ${reason}`)
}

/** Stores a block whose only copy is on this node. The caller must end or finish the upload. */
async function storeOnlyOn(net: Nodes, holder: CairnNode) {
  for (;;) {
    const [block, upload] = [blocksOf(1)[0] as Block, uploadOn(net.at(0))]
    await upload.put([block], { replicas: 1 })
    const sizes = await Promise.all(net.nodes.map(async (node) => (await node.sizes([block.cid]))[0]))
    const holders = net.nodes.filter((_, i) => sizes[i] !== undefined)
    if (holders.length === 1 && holders[0] === holder) return { cid: block.cid, upload }
    await upload.end()
  }
}

/** The name belongs to the key of the first node, not to the network's. */
async function nameOnlyOn(net: Nodes, holder: CairnNode, name: string) {
  const { cid, upload } = await storeOnlyOn(net, holder)
  await net.at(0).refs.set(name, { root: cid, replicas: 1 })
  await upload.end()
  return cid
}

test(
  'a last copy that is corrupt, wiped or on an absent node is reported by every node, also by a later one',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 } }))
    const [a, b] = [net.at(0), net.at(1)]
    const remove = async (name: string) => {
      await a.refs.set(name, { root: undefined })
      await reaches(b, 'healthy')
    }
    const corrupt = await nameOnlyOn(net, net.at(2), 'corrupt')
    await reaches(b, 'healthy')
    assert.ok(await flipBlock(net.home(2), keyOf(corrupt)))
    assert.is.not(await codeOf(net.at(2).get(corrupt)), 'resolved')
    for (const node of [a, b]) await reportsLoss(node, 'corrupt')
    const walks = net.nodes.map((node) => shellOf(node).refs).map((refs) => ({ refs, read: refs.recordPage }))
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>()
    for (const { refs, read } of walks) refs.recordPage = (...args) => resumed.then(() => read(...args))
    shellOf(a).losses.record()
    assert.is((await b.status()).verdict, 'lost', 'also while the next walk runs')
    resume()
    await remove('corrupt')

    await nameOnlyOn(net, net.at(2), 'wiped')
    await net.at(2).stop()
    await rm(join(net.home(2), 'store'), { recursive: true })
    await net.restart(2)
    for (const node of net.nodes) await reportsLoss(node, 'wiped')
    await remove('wiped')

    await nameOnlyOn(net, net.at(2), 'absent')
    await b.stop()
    await net.at(2).stop()
    await reportsLoss(await net.restart(1), 'absent')
    const isMissed = async () => a.peers().some(({ id, state }) => id === net.at(2).id && state === 'dead')
    await eventually(isMissed, () => 'the first node misses the third too')
    await a.forget(net.at(2).id)
    await reportsLoss(await net.add(), 'absent')
  })
)

test(
  'a night needs no walk, but an upload that spans a loss does',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 2 } }))
    const a = net.at(0)
    const listings = { count: 0 }
    const countListings = (node: CairnNode): void => {
      const { refs } = shellOf(node)
      const { recordPage } = refs
      refs.recordPage = (...args) => recordPage(...args).finally(() => listings.count++)
    }
    // So many blocks that this node has some of them, and lacks others.
    await a.client.putDir(
      Array.from({ length: 30 }, (_, i) => ({ path: `${i}`, content: `${i}`.repeat(200) }))
    )
    await Promise.all([net.at(1).stop(), net.at(2).stop()])
    countListings(a)
    await eventually(async () => (await a.status()).alive === 1, 'the others are offline')
    assert.is.not((await a.status()).verdict, 'lost')
    for (const i of [1, 2]) countListings(await net.restart(i))
    await net.gathered()
    listings.count = 0
    for (const node of net.nodes) await reaches(node, 'healthy')
    assert.is(listings.count, 0)

    const { cid, upload } = await storeOnlyOn(net, net.at(2))
    await net.at(2).stop()
    await reaches(a, 'healthy')
    const bytes = encodeDirectory([{ name: 'file', cid: cid.bytes, size: 10_000 }])
    const folder = { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
    await upload.put([folder])
    await upload.finish(folder.cid, { name: 'late', bytes: 1, blocks: 2 })
    await reportsLoss(a, 'late')
  })
)

test(
  'the background walk runs on one node, and reports what is missing',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 2 } }))
    const a = net.at(0)
    await a.buckets.create('bucket')
    await putObjects(a, 'bucket', { deleted: randomBytes(200_000) })
    const key = keyOf((await a.buckets.get('bucket', 'deleted'))?.cid as Block['cid'])
    await a.buckets.trash.edit('bucket', { id: '0000000a', edits: [{ path: 'deleted' }] })
    await eventually(async () => {
      await Promise.all(net.nodes.map((node) => shellOf(node).store.delete([key])))
      for (const node of net.nodes) shellOf(node).changed()
      const heads = await Promise.all(net.nodes.map((node) => shellOf(node).store.heads([key])))
      return heads.flat().every((head) => head === undefined)
    }, 'a bug has deleted the object')
    assert.is((await a.status()).walkedMs, undefined)

    let walks = 0
    const walkers = net.nodes
      .map(shellOf)
      .map((shell) => createWalker(shell, (options) => findLosses(shell, options).finally(() => walks++)))
    try {
      for (const walker of [...walkers, ...walkers]) await walker.walkIfDue()
    } finally {
      for (const walker of walkers) walker.stop()
    }
    assert.is(walks, 1)
    for (const node of net.nodes) {
      const { verdict, reason, walkedMs = 0 } = await node.status()
      assert.ok(verdict !== 'healthy' && walkedMs > 0, reason)
    }
    await eventually(async () => (await a.status()).reason.includes('a trash entry'), 'the trash is reported')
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
