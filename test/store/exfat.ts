/**
 * A data directory on a USB stick. exFAT has no hard links or file modes, and renumbers inodes on each mount.
 * After a remount the node keeps its identity and data, and it warns that the files are readable by others.
 */
// beside others
// limit: 180 s
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { type CairnNode, createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { run } from '../support/disk.ts'

const STICK_BYTES = 200 * 1024 * 1024
const CAPACITY_BYTES = 64 * 1024 * 1024
const UPLOAD = '01'.repeat(16)

const exfat = suite('exfat')

exfat('a node on exFAT keeps its identity and data across a remount', async () => {
  if (!canMount()) return console.log('SKIPPED: exFAT needs exfatprogs, exfat-fuse, and root')
  const directory = await mkdtemp(join(tmpdir(), 'cairn-exfat-'))
  const [image, stick] = [join(directory, 'image'), join(directory, 'stick')]
  const home = join(stick, 'home')
  const start = async (): Promise<CairnNode> => {
    node = await createNode({ home, create: { open: false, replicas: 1 }, capacity: CAPACITY_BYTES })
    return node
  }
  const bytes = new TextEncoder().encode('on a stick')
  const cid = cidOf(bytes)
  let loop = ''
  let node: CairnNode | undefined
  const mount = (): void => run('mount.exfat-fuse', loop, stick)
  try {
    await mkdir(stick)
    run('truncate', '-s', String(STICK_BYTES), image)
    run('mkfs.exfat', image)
    loop = execFileSync('losetup', ['--find', '--show', image], { encoding: 'utf8' }).trim()
    mount()
    const first = await start()
    const { id } = first
    assert.match(first.notes.join('\n'), /other users of this machine can read/)
    await first.upload(UPLOAD).put([{ cid, bytes }])
    await first.upload(UPLOAD).finish(cid, { bytes: 10, blocks: 1 })
    await first.stop()
    run('umount', stick)
    mount()
    const second = await start()
    assert.is(second.id, id)
    assert.not.match(second.notes.join('\n'), /copied/)
    assert.equal(await second.get(cid), bytes)
  } finally {
    await node?.stop()
    run('umount', stick)
    run('losetup', '--detach', loop)
    await rm(directory, { recursive: true })
  }
})

function canMount(): boolean {
  try {
    run(
      'sh',
      '-c',
      'command -v mkfs.exfat && command -v mount.exfat-fuse && test "$(id -u)" = 0 -a -e /dev/fuse'
    )
    return true
  } catch {
    return false
  }
}

exfat.run()
