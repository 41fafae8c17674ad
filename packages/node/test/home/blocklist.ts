import { cidOf } from '@cairn/blocks'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createBlocklist } from '../../src/home/blocklist.ts'

test('concurrent changes of the blocklist all take effect', async () => {
  const cid = (byte: number) => cidOf(Uint8Array.of(byte))
  let saved: readonly string[] = []
  const blocklist = createBlocklist([`${cid(1)}`], async (cids) => {
    saved = cids
  })
  await Promise.all([blocklist.add([cid(2)]), blocklist.remove([cid(1)]), blocklist.add([cid(3)])])
  assert.equal(saved, [`${cid(2)}`, `${cid(3)}`])
  assert.equal(blocklist.list().map(String), saved)
})

test.run()
