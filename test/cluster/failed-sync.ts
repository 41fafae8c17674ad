/**
 * A failed fsync on one of five nodes. That node stops issuing receipts, reports the fault and still serves
 * reads. The others store all replicas.
 */
// limit: 180 s
// beside others
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keysToHold, makeTree, putTree, readAll, treeOf } from '../support/data.ts'
import { canMount } from '../support/disk.ts'
import { eventually } from '../support/eventually.ts'
import { clientOf, healed, met, stop, type World, withNodes } from '../support/nodes.ts'

const FLAGS = ['--repair-delay', '1s']
const REPAIR_MS = 120_000

const failing = suite('a failed sync')

/** With -D the node, not strace, is the child process. */
function refusing(home: string): string[] {
  const segments = [1, 2, 3].flatMap((n) => ['-P', join(home, 'store', `0000000${n}.car`)])
  const inject = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:error=EIO']
  return ['strace', '-f', '-qq', '-D', '-o', '/dev/null', ...segments, ...inject]
}

async function refuseAndGoOn(world: World): Promise<void> {
  const nodes = await world.network(5, { flags: FLAGS })
  const [full, more] = await Promise.all(
    [1, 2].map(async (seed) =>
      treeOf(await makeTree(`${world.folder}/tree-${seed}`, { mebibytes: 2, small: 40, seed }))
    )
  )
  if (full === undefined || more === undefined) throw new TypeError('two trees')
  const before = await putTree(clientOf(nodes), full.path)
  const last = nodes.at(-1) as (typeof nodes)[number]
  await stop([last])
  const failed = await world.restart(last, { flags: FLAGS, before: refusing(last.home) })
  const others = nodes.slice(0, -1)
  await met([...others, failed])

  const put = await putTree(clientOf(others), more.path)
  assert.is(put.replicas, 3, 'the next in the order stand in')
  assert.not.ok(
    put.holders.some(({ peer }) => peer === failed.id),
    'nothing is signed for after a sync that failed'
  )
  const own = clientOf([failed])
  await eventually('it says that it takes nothing more', REPAIR_MS, async () => {
    return (await own.status()).usage.readOnly || undefined
  })
  assert.ok((await keysToHold(await own.peers(), failed.id, { keys: full.keys, n: 3 })).length > 0)
  assert.is(await readAll(own, full.root), before.size, 'reads go on')
  await healed(others, REPAIR_MS)
  await stop([failed])
  assert.is(await readAll(clientOf(others), more.root), put.size)
}

if (canMount()) {
  failing(
    'does not affect other nodes, and no receipt is issued for data that may be lost',
    withNodes(refuseAndGoOn)
  )
} else {
  console.log('SKIPPED: a disk that refuses to sync needs strace, as root')
}

failing.run()
