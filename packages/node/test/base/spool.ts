import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { type BlockKey, slotOf } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openSpool } from '../../src/base/spool.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const spool = suite('spool')

async function all(parts: AsyncIterable<BlockKey[]>): Promise<BlockKey[][]> {
  const read: BlockKey[][] = []
  for await (const part of parts) read.push(part)
  return read
}

spool(
  'returns all keys, reversed or in sorted batches, and leaves no file',
  scoped(async (use) => {
    const { path } = use(await temporary())
    for (const count of [0, 3, 5_000]) {
      const cids = Array.from({ length: count }, (_, i) => cidOf(new Uint8Array([i, i >> 8])))
      const keys = cids.map(keyOf)
      const list = openSpool(join(path, 'list'))
      for (const cid of cids) await list.add(cid)
      assert.equal((await all(list.backwards())).flat(), keys.toReversed(), `${count} blocks`)
      const parts = await all(list.sorted(100))
      assert.equal(parts.flat().toSorted(), keys.toSorted())
      assert.equal(parts.flat().map(slotOf), keys.toSorted().map(slotOf))
      assert.ok(parts.every(({ length }) => length > 0 && length <= 100))
      await list.close()
      assert.equal(await readdir(path), [])
    }
  })
)

spool.run()
