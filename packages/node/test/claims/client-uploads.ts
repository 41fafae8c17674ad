// limit: 300 s
/** Uploads of clients that claim directly for a name, and for the states of its backup. */
import { randomBytes } from 'node:crypto'
import { type Block, CHUNK_BYTES, keyOf } from '@cairn/blocks'
import { type BlockKey, type PeerId, replicasOf } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { blocksOf } from '../../src/buckets/bucket-refs.ts'
import { inProcessClient } from '../../src/in-process/client.ts'
import { recordClaims } from '../support/claims.ts'
import { fileOf } from '../support/file.ts'
import { assertConsistent } from '../support/fsck.ts'
import {
  eventually,
  openNodes,
  blocksOf as randomBlocks,
  shellOf,
  uploadJournalsOf
} from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const test = suite('direct uploads of clients')
const ALONE = { create: { open: false, replicas: 1 } }
const SECRET = new Uint8Array(32).fill(1)
const FOLDERS = 100

/** One file occurs in every folder. */
function filesOf(seed: string, changed = '') {
  return Array.from({ length: FOLDERS }, (_, i) => [
    { path: `${i}/own`, content: `${seed} ${i} ${i === 7 ? changed : ''}`.padEnd(1_000) },
    { path: `${i}/same`, content: seed }
  ]).flat()
}

async function keysOf(node: CairnNode, ...roots: (CID | undefined)[]): Promise<BlockKey[]> {
  const files = roots.flatMap((cid) => (cid === undefined ? [] : { cid }))
  return (await blocksOf(shellOf(node), files)).map(({ cid }) => keyOf(cid))
}

const newUpload = (node: CairnNode) => node.upload(randomBytes(16).toString('hex'))
const setName = (node: CairnNode, name: string, root: CID | undefined, request = {}) =>
  node.refs.set(name, { root, keep: 0, ...request }, node.network.owner as PeerId)

async function interrupted(node: CairnNode, name: string, blocks: readonly Block[], options = {}) {
  const upload = newUpload(node)
  assert.ok(await upload.claimFor(name, options))
  await upload.put(blocks, options)
  return upload
}

async function storedAmong(node: CairnNode, blocks: readonly Block[]): Promise<number> {
  return (await shellOf(node).store.heads(blocks.map(({ cid }) => keyOf(cid)))).filter(Boolean).length
}

test(
  'a put under a name, a backup and an encrypted value claim each block once for each retainer',
  scoped(async (use) => {
    const net = use(await openNodes(1, ALONE))
    const node = net.at(0)
    const costOf = recordClaims(net)
    const client = inProcessClient(node, [SECRET])
    const kinds = [false, true].flatMap((encrypt) => [false, true].map((backup) => ({ encrypt, backup })))
    const earlier = new Set<BlockKey>()
    const values = client.bucket('values')
    await values.create({ encrypt: true })
    for (const day of [1, 2]) {
      const value = await values.put(`${day}`, randomBytes(2 * CHUNK_BYTES))
      const expected = [{ title: 'value', keys: await keysOf(node, value.cid), claims: 1 }]
      for (const { encrypt, backup } of kinds) {
        const name = `${encrypt ? 'encrypted' : 'plain'}-${backup ? 'backup' : 'put'}`
        const kept = await client.kept(name)
        const { blocksRead } = node.counters()
        const options = { ref: { name, keep: 0, backup }, encrypt, ...(kept && { kept }) }
        const { cid, digests } = await client.putDir(filesOf(name, `${day}`), options)
        if (day === 1) assert.ok(node.counters().blocksRead - blocksRead < FOLDERS / 2, `${name} was walked`)
        if (backup) await client.pins.add(cid, { name: `${name}@2026-01-0${day}T120000`, hide: encrypt })
        const added = (await keysOf(node, cid)).filter((key) => !earlier.has(key))
        for (const key of added) earlier.add(key)
        // The name and the states of a backup each have a claim, and both are written with the block.
        expected.push({ title: name, keys: added, claims: backup ? 2 : 1 })
        if (digests) expected.push({ title: `digests of ${name}`, keys: [keyOf(digests)], claims: 1 })
      }
      await shellOf(node).drained()
      assert.equal(await uploadJournalsOf(net.at(0)), [])
      for (const { title, keys, claims } of expected)
        assert.equal(costOf(keys), { claims, tombstones: 0 }, `${title} on day ${day}`)
    }
    await assertConsistent(node)
  })
)

test(
  'an interrupted upload is resumed after a restart, and is freed once it is idle',
  scoped(async (use) => {
    const net = use(await openNodes(1, ALONE))
    const [old, resumed] = [await fileOf([], 3), await fileOf([], 3)]
    const unneeded = randomBlocks(3) as [Block, Block, Block]
    await interrupted(net.at(0), 'existing', old.blocks)
    await setName(net.at(0), 'existing', old.root)
    await interrupted(net.at(0), 'existing', [...old.blocks, unneeded[0]])
    await interrupted(net.at(0), 'never', [unneeded[1]], { backup: true })
    await interrupted(net.at(0), 'resumed', [...resumed.blocks, unneeded[2]])
    await net.at(0).stop()
    await net.restart(0)
    await net.at(0).gc({ now: true })
    assert.is(await storedAmong(net.at(0), unneeded), unneeded.length)
    const again = newUpload(net.at(0))
    assert.ok(await again.claimFor('resumed'))
    assert.equal((await again.keep(resumed.blocks.map(({ cid }) => cid))).absent, [])
    await setName(net.at(0), 'resumed', resumed.root)
    await again.end()

    await net.at(0).stop()
    await net.restart(0, { config: { uploadIdleMs: 200 } })
    await eventually(
      async () => (await uploadJournalsOf(net.at(0))).length === 0,
      'the journals are released'
    )
    const isFreed = async () =>
      (await net.at(0).gc({ now: true })) && !(await storedAmong(net.at(0), unneeded))
    await eventually(isFreed, 'the unneeded blocks are freed')
    const names = (await net.at(0).refs.list()).map(({ name, root }) => `${name} ${root}`)
    assert.equal(names.sort(), [`existing ${old.root}`, `resumed ${resumed.root}`])
    await assertConsistent(net.at(0))
  })
)

test(
  'a commit claims what its upload has left out, or what another commit has released meanwhile',
  scoped(async (use) => {
    const net = use(await openNodes(1, ALONE))
    const node = net.at(0)
    const { root, blocks } = await fileOf([], 3)
    const [first, ...rest] = blocks as [Block, ...Block[]]
    const partial = await interrupted(node, 'a', rest)
    assert.is(await codeOf(setName(node, 'a', root)), 'NO_PROVIDER')
    const other = newUpload(node)
    await other.put([first])
    await setName(node, 'a', root)
    await Promise.all([partial.end(), other.end()])
    await assertConsistent(node)

    const overtaken = await interrupted(node, 'a', blocks)
    await setName(node, 'a', undefined)
    await node.gc({ now: true })
    await setName(node, 'a', root)
    await overtaken.end()
    await node.gc({ now: true })
    assert.is(await storedAmong(node, blocks), blocks.length)
    await assertConsistent(node)
  })
)

test(
  'the replicas of an interrupted upload are not imposed on the put that replaces it',
  scoped(async (use) => {
    const net = use(await openNodes(1, ALONE))
    const node = net.at(0)
    for (const [before, replicas] of [[1, 2] as const, [3, 2] as const]) {
      const { root, blocks } = await fileOf([], 2)
      await interrupted(node, `${before}`, blocks, { replicas: before })
      const again = newUpload(node)
      await again.claimFor(`${before}`, { replicas })
      await again.put(blocks, { replicas })
      await setName(node, `${before}`, root, { replicas })
      await again.end()
      await shellOf(node).uploads.releaseFinished()
      const [head] = await shellOf(node).store.heads([keyOf(root)])
      assert.is(replicasOf(head?.claims ?? []), replicas)
    }
  })
)

test.run()
