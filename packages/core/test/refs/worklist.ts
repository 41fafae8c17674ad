import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRefTable, dropRef, ensureRef } from '../../src/refs/table.ts'
import { createRefWorklist, refsToVisit } from '../../src/refs/worklist.ts'
import { peer } from '../support/data.ts'
import { cryptoOf, NETWORK } from '../support/refs.ts'
import { set, tick, world } from '../support/refs-world.ts'

test('a scan visits unfinished and changed refs, and all after a change of the view or the directory', () => {
  const self = peer(0)
  const table = createRefTable({
    self,
    network: NETWORK,
    crypto: cryptoOf(self),
    replicas: 3,
    directoryId: 'dir'
  })
  const list = createRefWorklist()
  const scan = (view: number): string[] => {
    const ids = [...refsToVisit(list, table, view)].map(({ entry }) => entry.id)
    for (const id of ids) if (id !== 'busy') list.ids.delete(id)
    return ids.sort()
  }
  for (const id of ['busy', 'idle']) ensureRef(table, id, true)
  assert.equal([scan(1), scan(1)], [['busy', 'idle'], ['busy']])
  ensureRef(table, 'new', true)
  dropRef(table, 'busy')
  assert.equal([scan(1), scan(1), scan(2)], [['new'], [], ['idle', 'new']])
  ensureRef(table, 'dir', true)
  assert.equal(scan(2), ['dir', 'idle', 'new'])
})

test('an idle name leaves the worklists of all scans', () => {
  const at = world(3)
  assert.is(set(at, 0, 1), 'acknowledged')
  tick(at, 10_000)
  for (const { table, gc, antiEntropy, toReconfigure } of at.refs)
    for (const { ids, version } of [gc.worklist, antiEntropy.misplaced, toReconfigure])
      assert.equal([ids.size, version], [0, table.version])
})

test.run()
