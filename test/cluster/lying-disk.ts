/** One of five nodes has a disk that ignores fsync and then loses power. The others repair the loss. */
// limit: 180 s
// beside others
import { symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectCopies, heldIn, keysToHold, makeTree, putTree, readAll, treeOf } from '../support/data.ts'
import { canMount, type Disk, onDisk, ownMounts, run } from '../support/disk.ts'
import { eventually } from '../support/eventually.ts'
import { clientOf, hasBlocks, healed, kill, met, stop, type World, withNodes } from '../support/nodes.ts'

/** Deadline for re-replicating the lost blocks. A few seconds on an idle machine. */
const REPAIR_MS = 120_000
/** The capacity is below the disk's size. */
const FLAGS = ['--repair-delay', '1s', '--capacity', '100MB']
/** Every sync reports success and does nothing. With -D the node, not strace, is the child process. */
const LIE = [
  ...['strace', '-f', '--seccomp-bpf', '-qq', '-D', '-o', '/dev/null'],
  ...['-e', 'trace=fdatasync,fsync', '-e', 'inject=fdatasync,fsync:retval=0']
]

const lying = suite('a lying disk')

async function lieAndRepair(world: World, disk: Disk): Promise<void> {
  const nodes = await world.network(4, { flags: FLAGS })
  const invite = await clientOf(nodes).invite()
  await symlink(disk.path, join(world.folder, 'n5'))
  // Start with working syncs. Losing the identity too would be the empty disk case, tested elsewhere.
  const honest = await world.start('n5', { flags: FLAGS, join: invite })
  await met([...nodes, honest])
  await stop([honest])
  run('sync')
  const liar = await world.restart(honest, { flags: FLAGS, before: LIE })
  await met([...nodes, liar])
  const tree = await treeOf(await makeTree(`${world.folder}/tree`, { mebibytes: 6, small: 60 }))
  const put = await putTree(clientOf(nodes), tree.path)
  assert.is(put.replicas, 3)
  const share = keysToHold(await clientOf(nodes).peers(), liar.id, { keys: tree.keys, n: 3 })
  disk.cut()
  await kill([liar])
  await remounted(disk)
  const left = await heldIn(honest.home, share)
  console.log(`${share.length - left.size} of ${share.length} acknowledged blocks were lost`)
  assert.ok(left.size < share.length, 'the lie cost something')
  assert.is(await readAll(clientOf(nodes), tree.root), put.size, 'the others serve all')

  const again = await world.restart(honest, { flags: FLAGS })
  const all = [...nodes, again]
  await met(all)
  await healed(all, REPAIR_MS)
  await hasBlocks(again, share.length, REPAIR_MS) // its stand-ins still have copies
  assert.is(await readAll(clientOf([again]), tree.root), put.size)
  await stop(all)
  assert.is((await heldIn(again.home, share)).size, share.length, 'it has its share again')
  await expectCopies(
    all.map(({ home }) => home),
    tree.keys,
    3
  )
}

/** Waits for strace to exit. It outlives the node briefly and keeps the disk busy until then. */
async function remounted(disk: Disk): Promise<void> {
  await eventually('the disk is released', 60_000, (report) => {
    try {
      disk.unmount()
      return true
    } catch (cause) {
      report(String(cause))
      return undefined
    }
  })
  disk.mount()
}

ownMounts(import.meta.url)
if (canMount()) {
  lying('acknowledged blocks that it lost are served by the others and restored', () =>
    onDisk((disk) => withNodes((world) => lieAndRepair(world, disk))())
  )
} else {
  console.log('SKIPPED: power cuts need root, loop devices, mkfs.ext4, perl and strace')
}

lying.run()
