import { spawnSync } from 'node:child_process'
import { appendFile, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type CairnNode, createNode } from '../../src/index.ts'
import { temporary } from '../support/home.ts'

const MiB = 1024 * 1024

const capacity = suite('a disk filled by other programs')

/** Fills the disk completely. The node writes meanwhile, so the free space is not known in advance. */
async function fill(path: string): Promise<void> {
  try {
    for (;;) await appendFile(join(path, 'of-others'), Buffer.alloc(MiB, 1))
  } catch (error) {
    assert.is((error as NodeJS.ErrnoException).code, 'ENOSPC')
  }
}

const bytesOf = (seed: number): Uint8Array => Buffer.alloc(MiB, `${seed} `)

async function atStart(disk: string): Promise<CairnNode> {
  return createNode({ home: join(disk, 'home'), create: { open: false, replicas: 1 }, capacity: 64 * MiB })
}

async function onDisk(work: (disk: string) => Promise<void>): Promise<void> {
  const home = await temporary()
  const disk = join(home.path, 'disk')
  try {
    await mkdir(disk)
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=48m', 'tmpfs', disk]).status !== 0) {
      console.log('SKIPPED: a small disk needs the right to mount one')
      return
    }
    try {
      await work(disk)
    } finally {
      assert.is(spawnSync('umount', [disk]).status, 0, 'nothing holds the disk any more')
    }
  } finally {
    await rm(home.path, { recursive: true, force: true })
  }
}

capacity('refuses puts with a clear error, but allows stop, start, read and remove', () =>
  onDisk(async (disk) => {
    let node = await atStart(disk)
    try {
      const one = await node.client.put(bytesOf(1), { name: 'one' })
      const two = await node.client.put(bytesOf(2))
      await fill(disk)
      const refused = await node.client.put(bytesOf(3)).catch((error: unknown) => error)
      assert.ok(CairnError.is(refused, 'FULL'), String(refused))
      await node.stop()

      node = await atStart(disk)
      const read = await (await node.client.get(two.cid)).bytes()
      assert.ok(Buffer.from(bytesOf(2)).equals(read))
      await node.client.pins.rm(one.cid)
      assert.equal(
        (await node.pins()).map(({ root }) => `${root}`),
        [`${two.cid}`]
      )
      await node.stop()
      const left = await readdir(join(disk, 'home', 'refs'))
      assert.not.ok(
        left.some((name) => name.endsWith('.journal')),
        'the removal has reached the archive'
      )
    } finally {
      await node.stop()
    }
  })
)

capacity.run()
