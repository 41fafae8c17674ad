/**
 * Disk faults in a cluster: bit rot, a replaced disk, and a cloned data directory started as a second node.
 */
// limit: 360 s
// beside others
import { cp, open, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  expectCopies,
  heldIn,
  keysToHold,
  makeTree,
  putTree,
  readAll,
  type Tree,
  treeOf
} from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  hasBlocks,
  healed,
  kill,
  lastJson,
  met,
  type Node,
  signal,
  stop,
  type World,
  withNodes
} from '../support/nodes.ts'

/** Deadline for refetching one node's blocks. A few seconds on an idle machine. */
const REPAIR_MS = 120_000
/** Smaller files do not contain blocks. */
const DATA_FILE_BYTES_MIN = 256 * 1024
const FLIPS = 12
/** Deadline for two nodes with one identity to detect each other. A few seconds on an idle machine. */
const FENCE_MS = 120_000

const disks = suite('disks')

const homesOf = (nodes: readonly Node[]): string[] => nodes.map(({ home }) => home)

interface Stored {
  nodes: Node[]
  tree: Tree
  bytes: number
}

/** Starts four nodes and stores a directory on them. */
async function stored(world: World): Promise<Stored> {
  const path = await makeTree(`${world.folder}/tree`, { mebibytes: 8, small: 100 })
  const tree = await treeOf(path)
  const nodes = await world.network(4, { flags: ['--repair-delay', '1s'] })
  const put = await putTree(clientOf(nodes), path)
  assert.is(put.replicas, 3)
  return { nodes, tree, bytes: put.size }
}

/** Flips bits throughout the large files below a directory. Returns how many. */
async function flipBits(directory: string): Promise<number> {
  const random = seeded(7)
  let flipped = 0
  for (const name of await readdir(directory, { recursive: true })) {
    const path = join(directory, name)
    const { size, ...is } = await stat(path).then((stats) => ({ size: stats.size, file: stats.isFile() }))
    if (!is.file || size < DATA_FILE_BYTES_MIN) continue
    const file = await open(path, 'r+')
    try {
      for (let i = 0; i < FLIPS; i++, flipped++) {
        const at = Math.floor(random() * size)
        const { buffer } = await file.read(Buffer.alloc(1), 0, 1, at)
        await file.write(Uint8Array.of((buffer[0] as number) ^ 0x10), 0, 1, at)
      }
    } finally {
      await file.close()
    }
  }
  return flipped
}

/** The blocks that placement assigns to the node when all are online, computed independently. */
async function ownShare(nodes: readonly Node[], id: string, tree: Tree): Promise<BlockKey[]> {
  const share = keysToHold(await clientOf(nodes).peers(), id, { keys: tree.keys, n: 3 })
  assert.ok(share.length > 0, 'it has a share')
  return share
}

async function expectShare({ home }: Node, share: readonly BlockKey[]): Promise<void> {
  const held = await heldIn(home, share)
  const lacking = share.filter((key) => !held.has(key))
  assert.equal(
    lacking,
    [],
    `${lacking.length} of ${share.length} blocks that it must hold are not on its disk`
  )
}

/** Data corrupted at rest is never served, and is detected and refetched. Leaves the last node stopped. */
async function corrupt(world: World, { nodes, tree, bytes }: Stored, share: BlockKey[]): Promise<void> {
  const victim = nodes[3] as Node
  await stop([victim])
  assert.ok(await flipBits(join(victim.home, 'store')), 'something large lies there')
  const again = await world.restart(victim)
  const all = [...nodes.slice(0, 3), again]
  await met(all)
  assert.is(await readAll(clientOf([again]), tree.root), bytes, 'every byte, through the damaged node alone')
  const lost = await eventually('the damage is reported', REPAIR_MS, () => {
    const reported = again.events.filter(({ event }) => event === 'block-lost').length
    return reported > 0 ? reported : undefined
  })
  await hasBlocks(again, share.length, REPAIR_MS)
  await healed(all, REPAIR_MS)
  console.log(`${lost} damaged blocks were found and replaced`)
  await stop([again])
  await expectShare(again, share)
}

disks(
  'a node refetches corrupted blocks, and all its blocks onto a replaced disk, under the same identity',
  withNodes(async (world) => {
    const { nodes, tree, bytes } = await stored(world)
    const victim = nodes[3] as Node
    const share = await ownShare(nodes, victim.id, tree)
    await corrupt(world, { nodes, tree, bytes }, share)
    await rm(join(victim.home, 'store'), { recursive: true })
    const again = await world.restart(victim)
    assert.is(again.id, victim.id)
    const all = [...nodes.slice(0, 3), again]
    await met(all)
    const startedMs = performance.now()
    await hasBlocks(again, share.length, REPAIR_MS)
    const tookS = (performance.now() - startedMs) / 1_000
    console.log(`${share.length} blocks are back on an empty disk after ${tookS.toFixed(1)} s`)
    await healed(all, REPAIR_MS)
    assert.is(await readAll(clientOf([again]), tree.root), bytes)
    await stop(all)
    await expectShare(again, share)
    await expectCopies(homesOf(all), tree.keys, 3)
  })
)

disks(
  'a second process cannot use the same data directory, and gets a specific error',
  withNodes(async (world) => {
    const node = await world.start('n1')
    const second = await cairn(['start', '--home', node.home, '--port', '0', '--json'])
    assert.is(second.exit, 1)
    const { error } = lastJson(second.stdout) as { error: { code: string; message: string; hint: string } }
    assert.is(error.code, 'LOCKED')
    assert.match(error.message, String(node.pid))
    assert.match(error.hint, '--home')
    assert.ok(node.alive())
  })
)

/** Whether a node reported that another process uses its identity. */
const reportedOfTwin = ({ events }: Node): boolean =>
  events.some((one) =>
    /copy of this (home|data directory)|uses this node's identity/.test(JSON.stringify(one))
  )

disks(
  'when a cloned data directory is started, one twin is fenced with a reason, and nothing is lost',
  withNodes(async (world) => {
    const { nodes, tree, bytes } = await stored(world)
    const original = nodes[3] as Node
    const home = join(world.folder, 'copy')
    signal([original], 'SIGSTOP') // otherwise files are renamed during the copy
    await cp(original.home, home, { recursive: true })
    signal([original], 'SIGCONT')
    for (const name of await readdir(home)) {
      if (/^lock|^running/.test(name)) await rm(join(home, name)) // as on another machine
    }
    const copy = await world.start('copy', { flags: ['--listen', '127.0.0.1:0'] })
    assert.is(copy.id, original.id)
    const twins = [original, copy]
    const outside = await eventually('one of the two reports it', FENCE_MS, () => twins.find(reportedOfTwin))
    const inside = twins.find((node) => node !== outside) as Node
    await eventually('it has ended, or is let in by nobody', FENCE_MS, async (report) => {
      const seen = await clientOf([outside])
        .status()
        .then(({ alive }) => `${alive} alive`, String)
      report(seen)
      return !outside.alive() || seen === '1 alive' || undefined
    })
    const all = [...nodes.slice(0, 3), inside]
    await met(all)
    assert.is(await readAll(clientOf(all), tree.root), bytes)
    await healed(all, REPAIR_MS)
    await kill([outside])
    await met(all)
    await stop(all)
    await expectCopies(homesOf(all), tree.keys, 3)
  })
)

disks.run()
