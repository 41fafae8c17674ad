// limit: 300 s
/** Puts count the copies of what they skip, and storing data again restores what was lost of it. */
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { CHUNK_BYTES, keyOf } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { TESTNET_RULES } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { isLeaf } from '../../src/blocks/dag.ts'
import { blocksOf } from '../../src/buckets/bucket-refs.ts'
import { inProcessClient } from '../../src/in-process/client.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { pausableRepair } from '../support/paused-repair.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const test = suite('copies of whole states')
const SECRET = new Uint8Array(32).fill(1)
const NETWORKS = {
  private: { create: { open: false, replicas: 1 } },
  public: { create: { open: true, replicas: 1, rules: TESTNET_RULES }, local: true }
}

/** On a loaded machine, a stand-in for a slow holder would get a fourth copy. */
const NO_STAND_INS = { config: { standInAfterMs: 60_000 } }

type Files = { path: string; content: string }[]
type PutOptions = NonNullable<Parameters<Client['putDir']>[1]>

const filesOf = (seed: string, count = 4): Files =>
  Array.from({ length: count }, (_, i) => ({
    path: `${i}/file`,
    content: `${seed} ${i}`.padEnd(20_000, '.')
  }))

const treeOf = async (node: CairnNode, cid: CID) =>
  (await blocksOf(shellOf(node), [{ cid }])).map((one) => one.cid)

/** Deletes replicas with their claims, as damage does. */
async function lose(node: CairnNode, cids: readonly CID[]): Promise<void> {
  const { store, losses, changed } = shellOf(node)
  await store.delete(cids.map(keyOf))
  losses.record()
  changed()
}

async function update(client: Client, name: string, files: Files, options: PutOptions = {}) {
  const kept = await client.kept(name)
  return await client.putDir(files, {
    ref: { name, keep: 0 },
    encrypt: false,
    ...options,
    ...(kept && { kept })
  })
}

/** Ways to store the same data twice. Each returns its root. */
function waysToStore(
  client: Client,
  node: CairnNode
): Record<string, (name: string, day: number) => Promise<CID>> {
  const plain = (name: string) => ({ ref: { name, keep: 0 }, encrypt: false })
  const changed = (name: string, day: number) => [
    ...filesOf(name),
    { path: 'new', content: `${name} on day ${day}` }
  ]
  /** On the second day only the state is left, so that the name's claims protect nothing. */
  const backUp = (encrypt: boolean, isChanged: boolean) => async (name: string, day: number) => {
    const ref = { name, keep: 0, backup: true }
    const { cid } = await update(client, name, changed(name, isChanged ? day : 0), { ref, encrypt })
    if (day === 1 || isChanged)
      await client.pins.add(cid, { name: `${name}@2026-01-0${day}T120000`, hide: encrypt })
    if (day === 2) await client.refs.rm(name)
    return cid
  }
  const putValue = (bytes: Uint8Array, encrypt: boolean) => async (name: string) => {
    const bucket = client.bucket(name)
    await bucket.create({ encrypt })
    await bucket.put('key', bytes)
    return await bucketRoot(name)
  }
  const putObject = (bytes: Uint8Array) => async (name: string) => {
    await node.buckets.create(name, { encrypt: false })
    const bucket = (await node.buckets.snapshot(name)).uploadTarget?.()
    const file = await node.files.put(Readable.from([bytes]), { inline: true, bucket })
    const object = {
      cid: file.cid,
      size: file.size,
      etag: Buffer.from(file.md5).toString('hex'),
      modifiedMs: Date.now()
    }
    await node.buckets.change(name, [
      { key: 'key', object, upload: file.upload, ...(file.bytes && { bytes: file.bytes }) }
    ])
    await file.release()
    return await bucketRoot(name)
  }
  const bucketRoot = async (name: string) => (await client.refs.get(name, { latest: true })).root as CID
  return {
    unchanged: async (name) => (await update(client, name, filesOf(name))).cid,
    changed: async (name, day) => (await update(client, name, changed(name, day))).cid,
    uncached: async (name, day) => (await client.putDir(changed(name, day), plain(name))).cid,
    'one-ack': async (name) => (await client.put(name.padEnd(100_000), { ...plain(name), ack: 'one' })).cid,
    pin: async (name) => (await client.putDir(filesOf(name), { encrypt: false })).cid,
    async 'stored-by-another'(name, day) {
      if (day === 2) await update(client, `${name}-other`, filesOf(name))
      const { cid } = await update(client, name, filesOf(name))
      if (day === 2) await client.refs.rm(`${name}-other`)
      return cid
    },
    backup: backUp(false, false),
    'changed-backup': backUp(false, true),
    'encrypted-backup': backUp(true, true),
    value: putValue(randomBytes(CHUNK_BYTES + 100), node.network.open),
    'encrypted-value': putValue(randomBytes(100_000), true),
    object: putObject(randomBytes(200_000)),
    'small-object': putObject(randomBytes(100))
  }
}

for (const [network, options] of Object.entries(NETWORKS)) {
  test(
    `data that is stored again after its loss survives a collection, in a ${network} network`,
    scoped(async (use) => {
      const node = use(await openNodes(1, options)).at(0)
      const ways = Object.entries(waysToStore(inProcessClient(node, [SECRET]), node))
      const roots = new Map<string, CID>()
      for (const [name, store] of ways) roots.set(name, await store(name, 1))
      await node.gc({ now: true }) // ends the claims of the uploads
      for (const [name, store] of ways) {
        const leaves = (await treeOf(node, roots.get(name) as CID)).filter(isLeaf)
        assert.ok(leaves.length > 0, name)
        await lose(node, leaves)
        roots.set(name, await store(name, 2))
      }
      await node.gc({ now: true })
      const lost = []
      for (const [name, root] of roots) if ((await node.statusOf(root)).verdict !== 'healthy') lost.push(name)
      assert.equal(lost, [])
    })
  )

  test(
    `an update counts nothing until a copy may have been lost, in a ${network} network`,
    scoped(async (use) => {
      const node = use(await openNodes(1, options)).at(0)
      const client = inProcessClient(node, [SECRET])
      const { checkCopies } = node.refs
      let counts = 0
      node.refs.checkCopies = (...args) => {
        counts++
        return checkCopies(...args)
      }
      const files = filesOf('cost', 10)
      const countsOf = async (entries: Files): Promise<number> => {
        counts = 0
        assert.ok((await update(client, 'docs', entries)).complete)
        return counts
      }
      assert.equal([await countsOf(files), await countsOf(files), await countsOf(files.slice(1))], [0, 0, 0])
      await lose(node, [])
      assert.equal([await countsOf(files), await countsOf(files)], [1, 0])
      await client.refs.set('docs', (await client.putDir(filesOf('other'), { encrypt: false })).cid)
      assert.is(await countsOf(files), 1, 'a root that no put has set')
    })
  )
}

test(
  'a put reports the fewest copies of its whole state',
  scoped(async (use) => {
    const repair = pausableRepair()
    const net = use(await openNodes(4, NO_STAND_INS, repair.hooks))
    const client = inProcessClient(net.at(0), [SECRET])
    const files = filesOf('counted', 6)
    const first = await update(client, 'docs', files)
    assert.ok(first.complete)
    const leaf = await client.content.locate('docs/0/file')
    const holders = []
    for (const node of net.nodes) if ((await node.sizes([leaf]))[0] !== undefined) holders.push(node)
    assert.is(holders.length, 3)
    const resumeRepair = repair.pause(net.at(0).id)
    for (const node of holders.filter((one) => one !== net.at(0)).slice(0, 2)) await lose(node, [leaf])

    const same = await update(client, 'docs', files)
    assert.equal([same.replicas, same.wanted, same.complete, same.blocks], [1, 3, false, 0])
    assert.match(same.short[0]?.reason ?? '', 'unchanged data')
    const more = [...files, { path: 'new', content: 'a file that is new' }]
    assert.is(await codeOf(update(client, 'docs', more, { ack: 'strict' })), 'TOO_FEW_REPLICAS')
    assert.equal((await client.refs.get('docs')).root, first.cid, 'a strict put changes nothing')
    assert.is((await update(client, 'docs', more)).replicas, 1)
    const kept = await client.kept('docs')
    const uncounted = { sequence: kept?.sequence ?? 0, has: (cid: CID) => kept?.has(cid) === true }
    const options = { ref: { name: 'docs' }, encrypt: false }
    assert.is((await client.putDir(more, { ...options, kept: uncounted })).replicas, 1)
    assert.ok(
      (await update(client, 'docs', more.slice(1))).complete,
      'the file that lacks copies is left out'
    )

    resumeRepair()
    await eventually(async () => (await update(client, 'docs', more)).complete, 'all copies')
  })
)

test(
  'a check that another update overtakes claims none of the blocks that this releases',
  scoped(async (use) => {
    const node = use(await openNodes(1, NETWORKS.private)).at(0)
    const client = inProcessClient(node, [SECRET])
    const { cid: root } = await update(client, 'docs', filesOf('replaced'))
    const blocks = await treeOf(node, root)
    // The name then lacks its claims on the leaves, and the pin protects the tree during the check.
    await lose(node, blocks.filter(isLeaf))
    await client.putDir(filesOf('replaced'), { encrypt: false })
    const { claims, claimer } = shellOf(node)
    const { logRetained } = claims
    claims.logRetained = async (record) => {
      claims.logRetained = logRetained
      await logRetained(record)
      await update(client, 'docs', filesOf('newer'))
      await node.gc({ now: true })
    }
    await node.refs.checkCopies({ owner: claimer.id, name: 'docs' }, { roots: [root], replicas: 1 })
    assert.is(claims.logRetained, logRetained, 'the update has overtaken the check')

    await client.pins.rm(root)
    await node.gc({ now: true })
    assert.equal(
      await node.sizes(blocks),
      blocks.map(() => undefined)
    )
  })
)

test.run()
