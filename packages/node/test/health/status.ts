// limit: 300 s
/** What is said of how safe the data is while a living member says nothing: never more than is known. */
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, keyOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode, NodeEvent } from '../../src/api/node.ts'
import { discards, mute } from '../support/liars.ts'
import { blocksOf, eventsOf, eventually, openNodes, shellOf, uploadOn } from '../support/nodes.ts'
import { until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const BLOCKS = 60

const safety = suite('safety')

safety(
  'status is not healthy while an online node is silent, and names it',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const deeds = { lies: 0 }
    let left = 0
    const silent = await net.addLiar(mute(deeds, () => left-- > 0))
    await net.gathered()
    const blocks = blocksOf(BLOCKS)
    await uploadOn(net.at(0)).put(blocks)
    const isComplete = async () => {
      const { verdict, byCopies } = await net.at(0).status()
      return verdict === 'healthy' && byCopies[3] === BLOCKS
    }
    await eventually(isComplete, 'all have three')
    left = 1
    assert.ok(await isComplete(), 'who was silent once is asked again')
    assert.is(deeds.lies, 1)
    left = Number.POSITIVE_INFINITY
    const now = await net.at(0).status()
    assert.is(now.verdict, 'under-replicated', now.reason)
    assert.match(now.reason, `no answer from ${silent.name}`)
    const without = [`node:${net.at(1).id}`]
    const supposed = await net.at(0).status({ without })
    assert.is.not(supposed.verdict, 'healthy')
    assert.match(supposed.reason, `no answer from ${silent.name}`)
    const { reason } = await net.at(0).statusOf(blocks[0]?.cid as Block['cid'], { without })
    assert.match(reason, `no answer from ${silent.name}`)
  })
)

safety(
  'a write with all receipts is never reported as under-replicated',
  scoped(async (use) => {
    const config = { settleMs: 2_000, compareIntervalMs: 250, compareChangedMs: 1_000 } // as people have it
    const net = use(await openNodes(4, { config }))
    const output: string[] = []
    for (let put = 1; put <= 3; put++) {
      await uploadOn(net.at(0)).put(blocksOf(BLOCKS))
      const isReported = async (node: CairnNode) => {
        const { verdict, reason, blocks } = await node.status()
        if (verdict !== 'healthy') output.push(reason)
        return blocks === put * BLOCKS
      }
      for (const node of net.nodes) await eventually(() => isReported(node), 'all that was put is counted')
    }
    assert.equal(output, [])
  })
)

safety(
  'under continuous writes and deletes, status is healthy until a node stops storing',
  scoped(async (use) => {
    const config = { collectGraceMs: 500, suspicionMinMs: 30_000 }
    const net = use(await openNodes(2, { config }))
    let isStoring = true
    await net.addLiar(
      discards(() => !isStoring),
      { config }
    )
    await net.gathered()
    await net.at(0).buckets.create('b')
    let isWriting = true
    let writes = 0
    const write = async (node: CairnNode): Promise<void> => {
      while (isWriting) {
        const [{ cid, bytes }] = blocksOf(1, 3_000) as [Block]
        const object = { cid, size: bytes.length, etag: '0'.repeat(32), modifiedMs: 1 }
        if (isStoring) await node.buckets.change('b', [{ key: `${writes % 10}`, object, bytes }])
        await uploadOn(node).put(blocksOf(1, writes++ % 20 === 0 ? 700_000 : 100))
      }
    }
    const writing = Promise.all([write(net.at(0)), write(net.at(1))])
    const verdicts = async () => {
      const all = await Promise.all(net.nodes.map((node) => node.status()))
      return all.map(({ verdict, reason }) => (verdict === 'healthy' ? verdict : `${verdict}: ${reason}`))
    }
    try {
      for (let i = 0; i < 4; i++) {
        const before = writes
        await until(() => writes > before + 5, 'the writes go on')
        assert.equal(await verdicts(), ['healthy', 'healthy', 'healthy'])
      }
      isStoring = false
      await eventually(async () => !(await verdicts()).includes('healthy'), 'the missing copies are reported')
      for (const one of await verdicts()) assert.match(one, /^under-replicated: .* fewer than 3 copies/, one)
    } finally {
      isWriting = false
      await writing
    }
  })
)

safety(
  'blocks written with one copy are reported, but are not at risk',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await uploadOn(net.at(0)).put(blocksOf(2))
    await net.at(1).upload('01'.repeat(16)).put(blocksOf(5).slice(2), { replicas: 1 })
    const reported = async (node: CairnNode) => {
      const { verdict, reason, byCopies } = await node.status()
      return [verdict, reason, ...byCopies].join()
    }
    const all = 'healthy,every block has 3 copies, except 3 that were stored with fewer,0,0,0,5'
    for (const node of net.nodes) await eventually(async () => (await reported(node)) === all, 'as it is')
    assert.is((await net.at(0).status()).singleCopyBlocks, 3)
    const without = net.nodes.map(({ id }) => `node:${id}`).slice(0, 2)
    assert.match((await net.at(2).status({ without })).reason, /fewer than 3|no copy left/)
  })
)

safety(
  'a forecast is followed up only on the node that gave it out',
  scoped(async (use) => {
    const config = { repairDelayMs: 3_000 }
    const net = use(await openNodes(4, { config }))
    await uploadOn(net.at(0)).put(blocksOf(BLOCKS))
    const [monitored, requested, , gone] = net.nodes as [CairnNode, CairnNode, CairnNode, CairnNode]
    const reported = [monitored, requested].map(eventsOf)
    await gone.stop()
    const etaOf = async (node: CairnNode, foretell: boolean) =>
      (await node.status({ foretell })).etaSeconds ?? 0
    await eventually(async () => (await etaOf(monitored, false)) > 0, 'it is missed')
    assert.ok((await etaOf(requested, true)) > 0)
    const isSafe = (events: readonly NodeEvent[] = []) => events.some(({ type }) => type === 'safe')
    await until(() => isSafe(reported[1]), 'who was asked tells', 60_000)
    assert.not.ok(isSafe(reported[0]))
  })
)

safety(
  'content that was never stored or was removed is not reported as under repair',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [kept, never] = blocksOf(2) as [Block, Block]
    const unknown = await net.at(1).statusOf(never.cid)
    assert.equal([unknown.verdict, unknown.repairing.blocks], ['lost', 0])
    assert.match(unknown.reason, 'never stored here')

    await uploadOn(net.at(0)).put([kept])
    await uploadOn(net.at(0)).finish(kept.cid, { blocks: 1, bytes: 10_000 })
    assert.match((await net.at(1).statusOf(kept.cid)).reason, 'every block has 3 copies')
    await net.at(2).unpin(kept.cid)
    // A removal returns once a quorum has the tombstone, and status may ask the remaining holder.
    const isRemoved = async () =>
      (await net.at(1).statusOf(kept.cid)).reason.includes('it was removed, and will be garbage-collected')
    await eventually(isRemoved, 'status reports the removal')
    const { byCopies, repairing } = await net.at(1).statusOf(kept.cid, { replicas: 4 })
    assert.equal([byCopies[3], repairing.blocks], [1, 0])

    await net.at(2).stop()
    const mayHave = async () =>
      (await net.at(1).statusOf(never.cid)).reason.includes('offline, and may have it')
    await eventually(mayHave, 'a member that is away may have what the others have not')
  })
)

safety(
  'a name with one replica is healthy with one copy',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [one] = blocksOf(1) as [Block]
    await net.at(0).upload('02'.repeat(16)).put([one], { replicas: 1 })
    await net.at(0).refs.set('once', { root: one.cid, replicas: 1 })
    await net.at(0).upload('02'.repeat(16)).end()
    for (const node of net.nodes) {
      const { wanted, verdict } = await node.statusOf(one.cid)
      assert.equal([wanted, verdict], [1, 'healthy'])
    }
  })
)

safety(
  'only copies are reported while their disk or node is offline, and after it is given up',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: false, replicas: 1 } }))
    let seen = ''
    const verdictIs = (verdict: string, reason: RegExp) => {
      const matches = async () => {
        const status = await net.at(0).status()
        seen = `${status.verdict}: ${status.reason}`
        return status.verdict === verdict && reason.test(status.reason)
      }
      return eventually(matches, () => `${verdict}, but ${seen}`)
    }
    const path = join(net.home(0), '..', 'disk')
    await mkdir(path)
    await net.at(0).disks.add({ path, capacity: 512 * 1024 * 1024 })
    await until(
      () =>
        net
          .at(0)
          .disks.list()
          .every(({ moving }) => !moving),
      'the disk has its share'
    )
    const files = blocksOf(24, 100)
    await uploadOn(net.at(0)).put(files)
    for (const [i, { cid }] of files.entries()) await net.at(0).refs.set(`file-${i}`, { root: cid })
    await net.at(0).stop()
    await rm(path, { recursive: true })
    await (await net.restart(0)).disks.drain(path, { force: true })
    await net.at(0).stop()
    await net.restart(0)
    await verdictIs('lost', /no node has some blocks of file-/)
    await net.at(0).upload('03'.repeat(16)).put(files)
    await verdictIs('healthy', /every block has 1 copy/)
    for (const [i, { cid }] of files.entries()) await net.at(0).refs.set(`file-${i}`, { root: cid })
    for (const { cid } of files) {
      const claims = (await shellOf(net.at(0)).store.stat(keyOf(cid)))?.claims ?? []
      const kinds = new Set(claims.map(({ claimant }) => claimant.slice(0, 2)))
      assert.is(kinds.size, 2, 'its name claims it, and not only an upload')
    }

    const other = await net.add()
    await net.gathered()
    await other.stop()
    await verdictIs('at-risk', /The blocks stored there have no other copy/)
  })
)

safety(
  'blocks that ask for more copies than there are nodes show their true count, and no ETA',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    await uploadOn(net.at(0)).put(blocksOf(4), { replicas: 5 })
    await eventually(async () => (await net.at(0).status()).byCopies[3] === 4, 'all have three')
    const { verdict, reason, etaSeconds } = await net.at(0).status()
    assert.equal([verdict, etaSeconds], ['under-replicated', undefined])
    assert.match(reason, 'more copies than there are nodes (3)')
  })
)

safety.run()
