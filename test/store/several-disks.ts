/** A node on several real file systems, which are unmounted, filled, added and drained while it serves. */
// limit: 300 s
// beside others
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '@cairn/client'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { makeTree, putTree, readAll } from '../support/data.ts'
import { canMount, ownMounts, run } from '../support/disk.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, kill, lastJson, type World, withNodes } from '../support/nodes.ts'

ownMounts(import.meta.url)

const MIB = 1024 * 1024
/** Deadline for a repair or a move of a few MiB. A few seconds on an idle machine. */
const SETTLE_MS = 90_000
const NAMES = ['a', 'b', 'c']

const several = suite('several disks')

/** Waits until the disks are in these states, are at rest, and hold this many blocks. */
function settled(client: Client, states: string, blocks: number): Promise<true> {
  return eventually(`the disks are ${states}, with ${blocks} blocks`, SETTLE_MS, async (report) => {
    const disks = await client.admin.disks.list()
    report(JSON.stringify(disks))
    const held = disks.reduce((sum, disk) => sum + disk.blocks, 0)
    const isAtRest = disks.map(({ state, moving }) => (moving ? 'moving' : state)).join(' ') === states
    return isAtRest && held === blocks ? true : undefined
  })
}

async function play(world: World): Promise<void> {
  const [a = '', b = '', c = ''] = NAMES.map((name) => join(world.folder, name))
  const peer = await createNode({
    home: join(world.folder, 'peer'),
    create: { replicas: 2 },
    capacity: 256 * MIB
  })
  try {
    let node = await world.start('node', {
      join: peer.invite(),
      flags: ['--disk', `${a}:40MiB`, '--disk', b]
    })
    const client = clientOf([node])
    const stateAfter = async (...args: string[]) => {
      const { exit, stdout } = await cairn(['disk', ...args, '--home', node.home, '--json'])
      if (exit !== 0) assert.unreachable(stdout + (await cairn(['disk', 'ls', '--home', node.home])).stdout)
      return lastJson(stdout).state
    }
    const put = async (seed: number) => {
      const tree = await makeTree(join(world.folder, `tree${seed}`), { mebibytes: 2, small: 30, seed })
      const stored = await putTree(client, tree)
      assert.is(stored.replicas, 2)
      return stored
    }
    const first = await put(1)
    await settled(client, 'ok ok', peer.stored().blocks)
    assert.not.ok((await readdir(node.home)).includes('store'))

    run('umount', '--lazy', b)
    await settled(client, 'ok missing', peer.stored().blocks)
    const status = await cairn(['status', '--home', node.home])
    assert.match(status.stdout, `disks    1 ok, 1 missing\n  ! the disk ${b} is not mounted`)
    await eventually('the peer knows the smaller capacity', SETTLE_MS, () =>
      peer.peers().some(({ capacity }) => capacity === 40 * MIB) ? true : undefined
    )
    await put(2)
    assert.equal(await readdir(b), [])
    run('mount', '--bind', `${b}-device`, b)
    await settled(client, 'ok ok', peer.stored().blocks)

    const filled = await writeFile(join(a, 'other'), new Uint8Array(64 * MIB)).catch(({ code }) => code)
    assert.is(filled, 'ENOSPC')
    await put(3) // both nodes acknowledge, so the other disk took the blocks
    await settled(client, 'full ok', peer.stored().blocks)
    assert.is((await client.status()).usage.full, false)

    assert.is(await stateAfter('add', `${c}:40MiB`), 'ok')
    await client.admin.disks.drain(a)
    await kill([node])
    node = await world.restart(node, {})
    assert.is(await stateAfter('drain', a), 'drained')
    await settled(client, 'drained ok ok', peer.stored().blocks)
    await peer.stop()
    assert.is(await readAll(client, first.cid), first.size)
  } finally {
    await peer.stop()
  }
}

several(
  'a disk that is unmounted or full costs only its own blocks, and a drain survives a kill',
  withNodes(async (world) => {
    if (!canMount()) return console.log('SKIPPED: mounting file systems needs root')
    const mounted: string[] = []
    try {
      for (const path of NAMES.map((name) => join(world.folder, name))) {
        for (const folder of [path, `${path}-device`]) await mkdir(folder)
        run('mount', '-t', 'tmpfs', '-o', 'size=48m', 'tmpfs', `${path}-device`)
        mounted.push(`${path}-device`)
        run('mount', '--bind', `${path}-device`, path) // so that an unmount keeps the content
        mounted.push(path)
      }
      await play(world)
    } finally {
      await kill(world.nodes())
      // One of them is not mounted if the test failed halfway.
      run('sh', '-c', 'umount --lazy "$@" || true', 'sh', ...mounted)
    }
  })
)

several.run()
