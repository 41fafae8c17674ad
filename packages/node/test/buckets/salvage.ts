// limit: 240 s
/** Buckets lose chosen blocks on real nodes: the blocks are deleted from every disk. */
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { type Block, cidOf, dagBlocks, keyOf, type TreeEntry, treeBlocks } from '@cairn/blocks'
import { claimantOf, type PeerId, refId } from '@cairn/core'
import { openStore } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import { copiesIn, eventually, type Nodes, openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const salvage = suite('salvage on real nodes')

const config = { collectGraceMs: 300, collectIntervalMs: 200 }
const KEYS = Array.from({ length: 130 }, (_, n) => `k${1_000 + n}`)
const SITE = ['page', 'style'].map(
  (name): TreeEntry => ({ type: 'file', path: [name], content: [Buffer.from(name)] })
)

function put(key: string, content = key): Change {
  const bytes = new TextEncoder().encode(content)
  return {
    key,
    bytes,
    object: { cid: cidOf(bytes), size: bytes.length, etag: '1'.repeat(32), modifiedMs: 1 }
  }
}

async function blocksOf(net: Nodes, name: string): Promise<CID[]> {
  const node = net.at(0)
  const root = (await node.refs.get({ owner: node.network.owner as PeerId, name }, { latest: true }))?.root
  const cids: CID[] = []
  for await (const { cid } of dagBlocks(root as CID, (one) => node.get(one), { unread: true })) cids.push(cid)
  return cids
}

/** Restarts these nodes without the blocks. The others stay offline. */
async function lose(net: Nodes, cids: readonly CID[], nodes: readonly number[]): Promise<void> {
  await net.stopAll()
  for (const i of net.nodes.keys()) {
    const store = await openStore({ directory: join(net.home(i), 'store'), capacity: 2 ** 29 })
    await store.delete(cids.map((cid) => keyOf(cid)))
    await store.close()
  }
  for (const i of nodes) await net.restart(i, { config })
  await net.gathered()
}

salvage(
  'once no node is offline, a bucket is rebuilt from its leaves, and a directory can be put again',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    await net.at(0).buckets.create('photos')
    await net.at(0).buckets.change(
      'photos',
      KEYS.map((key) => put(key))
    )
    const putSite = async (upload: string) => {
      const blocks: Block[] = []
      for await (const block of treeBlocks(SITE)) blocks.push(block)
      await net.at(0).upload(upload).put(blocks)
      await net.at(0).refs.set('site', { root: blocks.at(-1)?.cid }, net.at(0).network.owner)
      await net.at(0).upload(upload).end()
    }
    await putSite('1'.repeat(32))
    const [root, ...rest] = (await blocksOf(net, 'photos')) as [CID, ...CID[]]
    await eventually(async () => (await copiesIn(net)) === 3 * (1 + rest.length + 3), 'only the current tree')
    const [lost, intact] = KEYS as [string, string]
    const lastLeaf = rest.findLast(({ code }) => code === root.code) as CID
    await lose(net, [root, lastLeaf, cidOf(Buffer.from('page')), put(lost).object?.cid as CID], [0, 1])
    const { buckets } = net.at(0)
    await eventually(
      async () => (await codeOf(buckets.salvage('photos'))) === 'UNREACHABLE',
      'it cannot tell'
    )
    await net.restart(2, { config })
    await net.gathered()

    const { objects, ranges, isNew } = await buckets.salvage('photos')
    assert.equal(
      [objects, ranges, isNew],
      [[{ key: lost }], [{ of: 'objects', from: '', outdated: true }], true]
    )
    assert.is((await buckets.salvage('photos')).isNew, false)
    assert.is(`${(await net.at(1).buckets.get('photos', intact))?.cid}`, `${put(intact).object?.cid}`)
    assert.is(await codeOf(buckets.get('photos', 'other')), 'DATA_LOST')
    for (const node of net.nodes) {
      const create = node.buckets.change('photos', [{ ...put('other'), ifNoneMatch: '*' }])
      assert.is(await codeOf(create), 'DATA_LOST')
    }

    await buckets.change(
      'photos',
      KEYS.map((key) => ({ key }))
    )
    const isCollected = async () =>
      (await codeOf(net.at(0).get(put(intact).object?.cid as CID))) === 'NO_PROVIDER'
    await eventually(isCollected, 'deleted objects free their space')
    await buckets.remove('photos')

    assert.equal((await buckets.salvage('site')).objects, [{ key: 'page' }])
    assert.equal(
      [(await buckets.get('site', 'page'))?.lost, (await buckets.get('site', 'style'))?.lost],
      [true, undefined]
    )
    await putSite('2'.repeat(32))
    const page = keyOf(cidOf(Buffer.from('page')))
    const owner = net.at(0).network.owner as PeerId
    const sha256 = (bytes: Uint8Array) => hash('sha256', bytes, 'buffer')
    const claimant = claimantOf({ kind: 'ref', owner, id: refId({ owner, name: 'site' }, sha256) }, sha256)
    await net.stopAll()
    const store = await openStore({ directory: join(net.home(0), 'store'), capacity: 2 ** 29 })
    const claims = (await store.stat(page))?.claims ?? []
    await store.close()
    assert.ok(
      claims.some((claim) => claim.claimant === claimant && claim.live),
      'the name claims a block that is put again'
    )
  })
)

salvage(
  'a pin without a quorum is marked, and a node that joins later reports its loss',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config }))
    const blocks: Block[] = []
    for await (const block of treeBlocks(SITE)) blocks.push(block)
    const root = blocks.at(-1)?.cid as CID
    await net.at(0).upload('1'.repeat(32)).put(blocks)
    await net.at(0).pin(root, { name: 'site' })
    const gone = [net.at(1).id, net.at(2).id]
    await lose(net, [root], [0, 1, 2])
    await Promise.all([net.at(1).stop(), net.at(2).stop()])
    for (const id of gone)
      await eventually(
        async () =>
          net
            .at(0)
            .forget(id)
            .then(
              () => true,
              () => false
            ),
        'it is forgotten'
      )
    assert.equal((await net.at(0).buckets.salvage(`${root}`)).objects, [{ key: '.' }])
    const added = await net.add()
    const lostTitles = async () =>
      (await added.status()).nameProblems?.flatMap(({ problem, title }) => (problem === 'lost' ? title : []))
    await eventually(async () => `${await lostTitles()}` === 'site', 'the loss is reported')
    await added.unpin(root)
    await eventually(async () => `${await lostTitles()}` === '', 'the report ends')
  })
)

salvage.run()
