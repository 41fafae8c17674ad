// limit: 240 s
import { randomBytes } from 'node:crypto'
import { type Block, CHUNK_BYTES, cidOf, encodeDirectory } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode, Mirror } from '../../src/api/node.ts'
import { type File, fileOf } from '../support/file.ts'
import { eventually, type Nodes, onDisk, openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const mirrors = suite('mirrors of nodes')

/** Longer than the gap between two reads on a slow machine. */
const LEASE_MS = 4_000
const READ_PAUSE_MS = 500

const SAME = Array.from({ length: 3 }, () => new Uint8Array(randomBytes(CHUNK_BYTES)))

/**
 * Only blocks from other nodes count as reads of a name. The reader holds about a third of these, and the
 * rest are enough for a mirror even if the folder is read only once per report.
 */
const HOT_FOLDER_FILES = 200

function hotFolder(): File {
  const files = Array.from({ length: HOT_FOLDER_FILES }, (_, i) => {
    const bytes = Buffer.from(`file ${i}`)
    return { cid: cidOf(bytes), bytes }
  })
  const bytes = encodeDirectory(
    files.map(({ cid }, i) => ({ name: `${1_000 + i}`, cid: cid.bytes, size: 0 }))
  )
  const root = cidOf(bytes, { codec: 'dag-pb' })
  return { root, blocks: [...files, { cid: root, bytes }] }
}

async function point(node: CairnNode, name: string, file: Awaited<ReturnType<typeof fileOf>>) {
  await node.upload('cd'.repeat(16)).put(file.blocks)
  return node.refs.set(name, { root: file.root })
}

async function mirrorOf(node: CairnNode): Promise<Mirror> {
  const [one] = await node.mirrors.list()
  assert.ok(one, 'it mirrors')
  return one
}

/** Compares roots, because the name may have been reconfigured while a voter was offline. */
const has =
  (node: CairnNode, { root }: Pick<File, 'root'>) =>
  async () => {
    const { whole, phase, lag } = await mirrorOf(node)
    return `${whole?.root}` === `${root}` && phase === 'following' && lag.updates === 0
  }

/** The number of these blocks on a stopped node's disk, under any claim. */
async function heldAt(net: Nodes, i: number, blocks: readonly Block[]): Promise<number> {
  return (await onDisk(net.home(i), blocks)).filter((stat) => stat !== undefined).length
}

mirrors(
  'a mirror holds an extra copy of a ref, follows updates, survives a restart and collects garbage',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 1 } }))
    const [one, , three] = net.nodes as [CairnNode, CairnNode, CairnNode]
    const ref = { owner: one.id, name: 'photos' }
    const first = await fileOf(SAME, 3)
    await point(one, 'photos', first)
    const counted = async () => (await one.status()).byCopies
    await eventually(async () => (await counted()).at(-1) === 7, 'all have their one copy')
    const added = await three.mirrors.add(ref, { lagMs: 1_000 })
    assert.equal([added.name, added.whole], ['photos', undefined])
    await eventually(has(three, first), 'the first root is whole')
    const { whole } = await mirrorOf(three)
    assert.is(`${whole?.root}`, `${first.root}`)
    assert.is(whole?.blocks, 7)
    assert.is(
      whole?.bytes,
      first.blocks.reduce((sum, { bytes }) => sum + bytes.length, 0)
    )
    // a hinted-handoff replica may remain until the next anti-entropy round
    await eventually(async () => `${await counted()}` === '0,7', 'no copy is counted for it')
    const second = await fileOf(SAME, 2)
    await point(one, 'photos', second)
    await eventually(has(three, second), 'it follows')
    await three.stop()
    for (const { blocks } of [first, second]) {
      assert.is(await heldAt(net, 2, blocks), blocks.length, 'the root before is kept by the name too')
    }
    const again = await net.restart(2, { join: one.invite() })
    await net.gathered()
    await eventually(has(again, second), 'after a restart it is still there')
    const third = await fileOf(SAME, 1)
    await point(one, 'photos', third)
    await eventually(has(again, third), 'and follows')
    await again.stop()
    const old = first.blocks.filter(({ cid }) => !second.blocks.some((block) => block.cid.equals(cid)))
    const kept = await onDisk(net.home(2), old)
    assert.ok(
      kept.every((stat) => stat === undefined || stat.claims.length > 0),
      'of the first root only what the member holds anyway'
    )
    const later = await net.restart(2, { join: one.invite() })
    await net.gathered()
    await eventually(has(later, third), 'it goes on')
    await later.mirrors.remove(ref)
    assert.equal(await later.mirrors.list(), [])
    assert.is(await codeOf(later.mirrors.remove(ref)), 'NOT_FOUND')
    await later.stop()
    const left = await onDisk(net.home(2), third.blocks)
    assert.ok(
      left.every((stat) => stat === undefined || stat.claims.length > 0),
      'what it held for the mirror alone is gone'
    )
    const back = await net.restart(2, { join: one.invite() })
    await net.gathered()
    assert.equal(await back.mirrors.list(), [], 'removed for good')
    await back.mirrors.add(ref)
    await eventually(has(back, third), 'and can be added again')
    await back.stop()
    assert.is(await heldAt(net, 2, third.blocks), third.blocks.length)
  })
)

mirrors(
  'a mirror with a lease fetches a ref that is read often, and releases it when the lease ends',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 1 } }))
    const [one, two, three] = net.nodes as [CairnNode, CairnNode, CairnNode]
    const ref = { owner: one.id, name: 'photos' }
    const { blocks, root } = hotFolder()
    await one.upload('cd'.repeat(16)).put(blocks)
    await one.refs.set('photos', { root })
    assert.is(await codeOf(three.mirrors.add(ref, { leaseMs: 1 })), 'BAD_REQUEST')
    await three.mirrors.add(ref, { lagMs: 1_000, leaseMs: LEASE_MS })
    const phase = async () => (await mirrorOf(three)).phase
    await eventually(async () => (await phase()) === 'waiting', 'nobody reads it')
    await two.refs.get(ref)
    let reading = true
    const reader = (async () => {
      for (; reading; await new Promise((resolve) => setTimeout(resolve, READ_PAUSE_MS))) {
        await Promise.all(blocks.map(({ cid }) => two.get(cid, { ref })))
      }
    })()
    reader.catch(() => {}) // awaited below, unless something else fails first
    await eventually(has(three, { root }), 'it is read much')
    const leased = async () => ((await mirrorOf(three)).lease?.leftMs ?? 0) > 0
    await eventually(leased, 'as long as it is read it has a lease')
    reading = false
    await reader
    await eventually(async () => (await phase()) === 'waiting', 'it is read no more')
    assert.is((await mirrorOf(three)).whole, undefined)
    await three.stop()
    const left = await onDisk(net.home(2), blocks)
    assert.ok(left.every((stat) => stat === undefined || stat.claims.length > 0))
    const again = await net.restart(2, { join: one.invite() })
    assert.equal((await mirrorOf(again)).lease, { ms: LEASE_MS, leftMs: 0 }, 'it is willing after a restart')
  })
)

mirrors(
  'a mirror keeps its last complete root after the ref is removed',
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { open: false, replicas: 1 } }))
    const [one, two] = net.nodes as [CairnNode, CairnNode]
    const file = await fileOf(SAME, 2)
    await point(one, 'photos', file)
    await two.mirrors.add({ owner: one.id, name: 'photos' }, { lagMs: 1_000 })
    await eventually(has(two, file), 'it is whole')
    await one.refs.set('photos', { root: undefined })
    await eventually(
      async () => (await mirrorOf(two)).primary?.root === undefined,
      'it is seen to be removed'
    )
    assert.is((await mirrorOf(two)).whole?.sequence, 1, 'and what was whole stays')
  })
)

mirrors.run()
