// limit: 300 s
/** The mark among friends, for an owner whose locked state cannot be walked. */
import { randomBytes } from 'node:crypto'
import { cidOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { StateLock } from '../../src/api/locks.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

test(
  "a holder deletes none of a person's garbage while a folder of their locked backup is unreadable",
  scoped(async (use) => {
    const net = use(await openNodes(3, { create: { personal: true }, secrets: [randomBytes(32)] }))
    const [owner, holder] = [net.at(0), net.at(1)]
    const { locks, marks, reads } = shellOf(holder)
    const root = cidOf(randomBytes(100), { codec: 'dag-pb' })
    const lock = { owner: owner.id, root, title: 'home', bytes: 1, replicas: 3 } as StateLock
    const { get } = reads.uncached
    reads.uncached.get = (cid, ...rest) =>
      cid.equals(root) ? Promise.reject(new CairnError('TIMEOUT', 'its holder is slow')) : get(cid, ...rest)
    let isLocked = true
    locks.of = (owners) => (isLocked && owners.includes(owner.id) ? [lock] : [])

    const { cid } = await owner.client.put(randomBytes(1_000))
    await owner.unpin(cid)
    const isHeld = async (): Promise<boolean> => {
      for (const node of [owner, holder]) await node.gc({ now: true })
      return (await holder.sizes([cid]))[0] !== undefined
    }
    await eventually(async () => {
      assert.ok(await isHeld())
      return marks.status().doubt !== undefined
    }, 'the mark withholds the block')
    assert.match(`${marks.status().doubt}`, /a locked backup of /)
    isLocked = false
    await eventually(async () => !(await isHeld()), 'the block is collected once the lock has ended')
  })
)

test.run()
