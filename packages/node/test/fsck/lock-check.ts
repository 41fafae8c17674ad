/** The walk of removed, locked states. `test/simulation/locks.ts` has their report in `status`. */
import { randomBytes } from 'node:crypto'
import { cidOf, keyOf } from '@cairn/blocks'
import type { Retention } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { StateLock } from '../../src/api/locks.ts'
import type { CairnNode } from '../../src/api/node.ts'
import { createBlockScan } from '../../src/blocks/block-scan.ts'
import { checkLockedStates } from '../../src/fsck/lock-check.ts'
import type { WalkResult } from '../../src/health/walker.ts'
import { withScratchSet } from '../../src/home/scratch.ts'
import { openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

/** Returns the roots of the states that have lost blocks, and the folders that were read. */
function checkStates(node: CairnNode, roots: readonly CID[]) {
  const shell = shellOf(node)
  const group = {
    kind: 'claim-group',
    damage: 'none',
    record: { owner: node.id, name: 'group' }
  } as Retention
  const locks = {
    ...shell.locks,
    of: () => roots.map((root) => ({ root }) as StateLock),
    isLocked: () => true
  }
  const read: string[] = []
  const get: typeof shell.reads.get = (cid, ...rest) => {
    read.push(`${cid}`)
    return shell.reads.get(cid, ...rest)
  }
  return withScratchSet(shell.home.path, async (set) => {
    const scan = createBlockScan({ ...shell, reads: { ...shell.reads, get } }, set, {})
    const result: WalkResult = { lost: [], lostBlocks: 0, gap: undefined }
    await checkLockedStates({ shell, set, scan, uncachedScan: scan, result, generation: 0 }, locks, [group])
    return { lost: result.lost.map(({ root }) => root), read }
  })
}

test(
  'a folder that locked states share is read once, and its loss is reported for each of them',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { replicas: 1 } })).at(0)
    const shared = randomBytes(1_000)
    const putState = async () => {
      const files = [
        { path: 'changing', content: randomBytes(1_000) },
        { path: 'shared/file', content: shared }
      ]
      return (await node.client.putDir(files)).cid
    }
    const roots = [await putState(), await putState()]
    const intact = await checkStates(node, roots)
    assert.equal([intact.lost, intact.read.length], [[], roots.length + 1])

    await shellOf(node).store.delete([keyOf(cidOf(shared))])
    assert.equal((await checkStates(node, roots)).lost, roots.map(String))
  })
)

test.run()
