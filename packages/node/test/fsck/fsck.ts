// limit: 300 s
/** The consistency check on real nodes: without damage, with damage of each kind, and its repair. */
import { randomBytes } from 'node:crypto'
import { type Block, CHUNK_BYTES, type FsckReport, fileBlocks, keyOf } from '@cairn/blocks'
import { CairnError, claimSequence, type PeerId, refId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { assertConsistent, completeFsck } from '../support/fsck.ts'
import { blocksOf, eventually, type Nodes, openNodes, sameBytes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { codeOf } from '../support/peers.ts'
import { restAfter } from '../support/rounds.ts'
import { scoped } from '../support/scope.ts'

const fsck = suite('fsck')

const uploadId = (): string => randomBytes(16).toString('hex')
const problemsOf = ({ missing, unclaimed, leaked }: FsckReport) => ({ missing, unclaimed, leaked })
const ownerOf = (node: CairnNode) => node.network.owner as PeerId

/** Uploads a file of two leaves and a root, which is last. */
async function uploadFile(node: CairnNode) {
  const content = async function* () {
    yield randomBytes(CHUNK_BYTES + 32) // a shorter last leaf could equal that of another file
  }
  const blocks: Block[] = []
  for await (const block of fileBlocks(content())) blocks.push(block)
  const [leaf, , root] = blocks as [Block, Block, Block]
  const upload = node.upload(uploadId())
  await upload.put(blocks)
  return { leaf, root, blocks, upload }
}

async function putName(node: CairnNode, name: string) {
  const file = await uploadFile(node)
  await node.refs.set(name, { root: file.root.cid, keep: 0 }, ownerOf(node))
  await file.upload.end()
  return file
}

/** Writes a name's claims on blocks, or tombstones, as a faulty collector would. */
async function writeClaims(node: CairnNode, name: string, blocks: readonly Block[], live: boolean) {
  const { uploads, claimer, crypto } = shellOf(node)
  const ref = { owner: claimer.id, name }
  const view = await node.refs.get(ref, { latest: true })
  assert.ok(view)
  const sequence = claimSequence(view) - (view.root === undefined ? 1 : 0)
  const claim = { kind: 'ref', id: refId(ref, crypto.sha256), sequence, live, by: claimer } as const
  await uploads.put(uploadId(), live ? blocks : blocks.map(({ cid }) => ({ cid })), { claim })
}

/** Deletes the replicas again until anti-entropy has none left to restore. */
async function lose({ nodes }: Nodes, { cid }: Block): Promise<void> {
  await eventually(async () => {
    await Promise.all(nodes.map((node) => shellOf(node).store.delete([keyOf(cid)])))
    for (const node of nodes) shellOf(node).changed()
    return (await codeOf(nodes[0]?.get(cid) as Promise<unknown>)) === 'NO_PROVIDER'
  }, 'the block is lost')
}

async function countHeld(net: Nodes, blocks: readonly Block[]): Promise<number> {
  await Promise.all(net.nodes.map((node) => node.gc({ now: true })))
  return await countStored(net, blocks)
}

async function countStored({ nodes }: Nodes, blocks: readonly Block[]): Promise<number> {
  const sizes = await Promise.all(nodes.map((node) => node.sizes(blocks.map(({ cid }) => cid))))
  return sizes.flat().filter((size) => size !== undefined).length
}

fsck(
  'uploads, pending collection, trash, mirrors, encryption and concurrent writes are no problems',
  scoped(async (use) => {
    const net = use(await openNodes(4, { secrets: [randomBytes(32)] }))
    const [a, b, c] = net.nodes as [CairnNode, CairnNode, CairnNode]
    await putName(a, 'file')
    const replaced = await putName(b, 'file')
    await c.mirrors.add({ owner: ownerOf(a), name: 'file' })
    const releaseHold = c.files.hold?.(replaced.root.cid)
    await putName(c, 'file')
    const open = await uploadFile(b)
    await a.client.put(randomBytes(3 * CHUNK_BYTES))
    await a.client.put('secret', { encrypt: true })
    await a.buckets.create('encrypted', { encrypt: true })
    await a.client.bucket('encrypted').put('key', randomBytes(100_000))
    await a.buckets.create('bucket')
    await putObjects(a, 'bucket', { 'old/1': randomBytes(100_000), 'old/2': randomBytes(10) })
    await b.buckets.trash.edit('bucket', { id: '0000000a', edits: [{ path: 'old/' }] })

    let isWriting = true
    const write = async (node: CairnNode): Promise<void> => {
      while (isWriting) {
        const startMs = performance.now()
        await putObjects(node, 'bucket', { same: randomBytes(node === b ? 20_000 : 10) })
        const { cid } = await node.client.put(randomBytes(100))
        await node.unpin(cid)
        await restAfter(startMs)
      }
    }
    const writers = Promise.all([write(b), write(c)])
    try {
      for (const node of [a, c]) {
        const report = await completeFsck(node, { repair: true })
        assert.equal(problemsOf(report), { missing: 0, unclaimed: 0, leaked: 0 }, JSON.stringify(report))
        assert.ok(report.pending >= open.blocks.length)
      }
    } finally {
      isWriting = false
      await writers
      releaseHold?.()
    }
    await open.upload.finish(open.root.cid, { bytes: 1, blocks: 3 })
    await eventually(async () => (await assertConsistent(b)).pending === 0, 'nothing is pending')
  })
)

fsck(
  'garbage that waits for the next mark delays neither the check nor a departure',
  scoped(async (use) => {
    const net = use(await openNodes(4, { config: { collectGraceMs: 100, collectIntervalMs: 100 } }))
    const [a, b] = net.nodes as [CairnNode, CairnNode]
    const waiting = new Set<CairnNode>()
    const nextMark = Promise.withResolvers<[]>()
    for (const node of net.nodes) {
      shellOf(node).marks.confirmGarbage = () => {
        waiting.add(node)
        return nextMark.promise
      }
    }
    try {
      await putName(a, 'photos')
      await putName(a, 'removed')
      await a.refs.set('removed', { root: undefined }, ownerOf(a))
      await eventually(async () => waiting.size > 0, 'a collector waits for a mark')
      await writeClaims(b, 'photos', blocksOf(1), true)
      assert.equal(problemsOf(await completeFsck(a)), { missing: 0, unclaimed: 0, leaked: 1 })
      await [...waiting][0]?.leave()
    } finally {
      nextMark.resolve([])
    }
  })
)

fsck(
  'a repair that cannot claim a block for its name leaves the leaked claim that protects it',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [a, b] = net.nodes as [CairnNode, CairnNode]
    const { leaf } = await putName(a, 'photos')
    await putName(a, 'other')
    await assertConsistent(a)
    await writeClaims(b, 'other', [leaf], true)
    await writeClaims(b, 'photos', [leaf], false)
    const { uploads } = shellOf(a)
    const { put } = uploads
    uploads.put = () => Promise.reject(new CairnError('FULL', 'the test refuses this claim'))
    const failed = await completeFsck(a, { repair: true })
    uploads.put = put
    assert.equal([failed.verdict, failed.repaired], ['inconsistent', 0], JSON.stringify(failed))
    assert.equal(problemsOf(await completeFsck(a)), { missing: 0, unclaimed: 1, leaked: 1 })
    assert.is((await completeFsck(a, { repair: true })).repaired, 2)
  })
)

fsck(
  'unclaimed blocks and leaked claims are found and repaired, but not while that is unsafe',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [a, b] = net.nodes as [CairnNode, CairnNode]
    const named = await putName(a, 'photos')
    await putName(a, 'removed')
    await a.refs.set('removed', { root: undefined }, ownerOf(a))
    const pinned = await uploadFile(a)
    await pinned.upload.finish(pinned.root.cid, { name: 'pinned', bytes: 1, blocks: 3 })
    await assertConsistent(a)

    const leaks = blocksOf(4) as [Block, Block, Block, Block]
    await writeClaims(b, 'photos', [named.leaf], false)
    await writeClaims(b, 'photos', [leaks[0]], true)
    await writeClaims(b, 'removed', [leaks[1]], true)
    const forgotten = b.upload(uploadId())
    await forgotten.put([leaks[2]])
    await shellOf(b).uploads.adopt(forgotten.id) // as if the node had crashed before the pin
    const { uploads, claimer } = shellOf(b)
    const pin = await a.refs.get({ owner: claimer.id, name: `${pinned.root.cid}` })
    const claim = { kind: 'upload', id: `${pin?.metadata.uploads}`, sequence: 2, live: false } as const
    await uploads.claim(uploadId(), [keyOf(pinned.leaf.cid)], { claim: { ...claim, by: claimer } })

    const found = await completeFsck(a)
    assert.equal(problemsOf(found), { missing: 0, unclaimed: 2, leaked: 3 })
    assert.equal([found.verdict, found.repaired], ['inconsistent', 0])
    const rows = found.problems.map(({ name, unclaimed, leaked }) => `${name} ${unclaimed} ${leaked}`)
    assert.equal(rows.sort(), ['photos 1 1', 'pinned 1 0', 'removed 0 1', 'undefined 0 1'])
    const repaired = await completeFsck(b, { repair: true })
    assert.equal([repaired.verdict, repaired.repaired], ['consistent', 5], JSON.stringify(repaired))
    assert.equal(problemsOf(await assertConsistent(a)), { missing: 0, unclaimed: 0, leaked: 0 })
    await eventually(async () => (await countHeld(net, leaks)) === 0, 'the leaked blocks are collected')
    for (const { cid, bytes } of [named.leaf, pinned.leaf]) assert.ok(sameBytes(await a.get(cid), bytes))
    await a.unpin(pinned.root.cid)
    await eventually(async () => (await countHeld(net, pinned.blocks)) === 0, 'a repaired pin can be freed')

    const isProtected = async ({ cid }: Block) =>
      (await shellOf(a).store.heads([keyOf(cid)]))[0]?.claims.some(({ live }) => live)
    const leak = leaks[3]
    await writeClaims(b, 'photos', [leak], true)
    let update: Promise<unknown> | undefined
    const { refs } = shellOf(a)
    const { recordPage } = refs
    const changing = await a.fsck({
      repair: true,
      onProgress({ phase }) {
        if (phase !== 'scan') return
        update ??= b.refs.set('photos', { root: 'same', metadata: { a: 'b' } }, ownerOf(b))
        refs.recordPage = (...args) => (update as Promise<unknown>).then(() => recordPage(...args))
      }
    })
    refs.recordPage = recordPage
    assert.equal([changing.changed, changing.leaked, await isProtected(leak)], [1, 0, true])

    await lose(net, named.leaf)
    const holed = await completeFsck(a)
    assert.equal(problemsOf(holed), { missing: 1, unclaimed: 0, leaked: 1 })
    assert.ok(holed.problems[0]?.examples.some(({ cid }) => cid.equals(named.leaf.cid)))

    await net.at(2).stop()
    const offline = await a.fsck({ repair: true })
    assert.equal([offline.verdict, offline.unverified, await isProtected(leak)], ['incomplete', 2, true])
    assert.match(offline.obstacles.join(), net.at(2).name)
    await net.restart(2)
    await net.gathered()

    await lose(net, named.root)
    const unreadable = await completeFsck(a, { repair: true })
    assert.equal(problemsOf(unreadable), { missing: 1, unclaimed: 0, leaked: 0 })
    assert.match(unreadable.obstacles.join(), 'could not read the whole tree of photos')
    assert.ok((await isProtected(leak)) && (await isProtected(named.blocks[1] as Block)))
  })
)

fsck(
  'a repair ends no claim of a name that has a fork',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { replicas: 1 } })).at(0)
    await putName(node, 'photos')
    await assertConsistent(node)
    await writeClaims(node, 'photos', blocksOf(1), true)
    const { refs } = shellOf(node)
    const { finalEntry } = refs
    refs.finalEntry = async (id) => {
      const entry = await finalEntry(id)
      return entry?.best?.record.name === 'photos' ? { ...entry, forks: [entry.best] } : entry
    }
    const { leaked, repaired, pending } = await completeFsck(node, { repair: true })
    assert.equal({ leaked, repaired, pending }, { leaked: 0, repaired: 0, pending: 1 })
    refs.finalEntry = finalEntry
    assert.is((await completeFsck(node, { repair: true })).repaired, 1)
  })
)

fsck(
  'the claims of a name without a record end unless it is being uploaded, and it can be created afterwards',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [a, b, c] = net.nodes as [CairnNode, CairnNode, CairnNode]
    const { uploads, claims, claimer, crypto } = shellOf(b)
    const idOf = (name: string) => refId({ owner: claimer.id, name }, crypto.sha256)
    const [running, ...blocks] = blocksOf(4) as [Block, ...Block[]]
    const open = claims.uploads.open({ id: idOf('running'), name: 'running', sequence: 1, replicas: 3 })
    await open.put([running], {})
    // A first upload, a name whose records are all lost, and one that had been recovered before that.
    const lost = [1, 7, claimSequence({ epoch: 1, sequence: 9 })].map((sequence, i) => {
      return { name: `lost-${i}`, sequence, block: blocks[i] as Block }
    })
    for (const { name, sequence, block } of lost) {
      const claim = { kind: 'ref', id: idOf(name), sequence, live: true, by: claimer } as const
      await uploads.put(uploadId(), [block], { claim })
    }

    const { rpcHandlers } = shellOf(c)
    const answer = rpcHandlers.get('fsck-is-creating')
    assert.ok(answer)
    rpcHandlers.delete('fsck-is-creating')
    const refused = await completeFsck(a, { repair: true })
    assert.equal([refused.leaked, refused.repaired, refused.pending], [3, 0, 1], JSON.stringify(refused))
    assert.match(refused.obstacles.join(), `${c.name} must be online and upgraded`)
    rpcHandlers.set('fsck-is-creating', answer)
    const { leaked, repaired, pending } = await completeFsck(a, { repair: true })
    assert.equal({ leaked, repaired, pending }, { leaked: 3, repaired: 3, pending: 1 })

    for (const { name, block } of lost) {
      const upload = c.upload(uploadId())
      await upload.put([block])
      await c.refs.set(name, { root: block.cid, ifSequence: 0 }, ownerOf(c))
      await upload.end()
    }
    assert.is((await assertConsistent(a)).pending, 1)
    assert.is(await countHeld(net, [running, ...blocks]), 12)
    await open.end(true)
  })
)

fsck(
  'an open network refuses the check',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: true, replicas: 1 } }))
    assert.is(await codeOf(net.at(0).fsck()), 'BAD_REQUEST')
  })
)

fsck(
  'what was deleted while a forgotten node was away is collected after its return, and its own writes stay',
  scoped(async (use) => {
    const config = { forgetMs: 2_000, keepEndedMs: 2_500, collectedTellMs: 300, collectGraceMs: 200 }
    const net = use(await openNodes(3, { config }))
    const [a, b, c] = net.nodes as [CairnNode, CairnNode, CairnNode]
    const [live, named, pinned] = [await putName(a, 'live'), await putName(a, 'removed'), await uploadFile(a)]
    await pinned.upload.finish(pinned.root.cid, { bytes: 1, blocks: 3 })
    const deleted = [...named.blocks, ...pinned.blocks]
    const nameless = await uploadFile(c)
    await shellOf(c).uploads.adopt(nameless.upload.id) // as if only a lost node knew its pin
    await eventually(async () => (await countStored(net, deleted)) === 3 * deleted.length, 'all have copies')
    await c.stop()
    await eventually(async () => a.peers().some(({ state }) => state === 'dead'), 'it is offline')
    await a.forget(c.id)
    await a.refs.set('removed', { root: undefined }, ownerOf(a))
    await a.unpin(pinned.root.cid)
    const keys = deleted.map(({ cid }) => keyOf(cid))
    await eventually(async () => {
      const known = await Promise.all([a, b].map((node) => shellOf(node).store.knownHeads(keys)))
      return known.flat().every((head) => head === undefined)
    }, 'the tombstones have expired')

    await net.restart(2, { config })
    await eventually(async () => (await countStored(net, deleted)) === 3 * deleted.length, 'they are back')
    // On one node, a week now takes seven seconds.
    await a.stop()
    await net.restart(0, { config: { ...config, checkClaimsMs: 7_000 } })
    await eventually(async () => (await countStored(net, deleted)) === 0, 'they are gone again', 180_000)
    assert.is(await countHeld(net, [...live.blocks, ...nameless.blocks]), 18)
    assert.is(
      (await net.at(2).refs.get({ owner: ownerOf(a), name: 'removed' }, { latest: true }))?.root,
      undefined
    )
    assert.equal(await net.at(2).pins(), [])
  })
)

fsck(
  'a block that several names share is counted once',
  scoped(async (use) => {
    const [node] = use(await openNodes(3)).nodes as [CairnNode]
    const { root, blocks } = await putName(node, 'first')
    for (const name of ['second', 'third', 'fourth'])
      await node.refs.set(name, { root: root.cid }, ownerOf(node))
    assert.is((await completeFsck(node)).blocks, blocks.length)
  })
)

fsck.run()
