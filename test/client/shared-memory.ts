/**
 * Downloads into memory shared with hashing threads return the same bytes and still reject corrupt blocks.
 */
// beside others
// own process
// limit: 180 s
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { clientOf, randomBytes, withWorld } from './support/world.ts'

const sharing = suite('shared memory')
const MIB = 1024 * 1024

sharing(
  'a get returns the same bytes, and uses shared memory only on request',
  withWorld(async (world) => {
    const [one, two] = [await world.node(), await world.node()]
    const bytes = randomBytes(6 * MIB + 5)
    const { cid } = await clientOf([[one.url, one.node]]).put(bytes)
    await clientOf([[two.url, two.node]]).put(bytes)
    // Flip a bit in the middle of the first response.
    const bad = await world.proxy(one.url, { type: 'flip', at: 2 * MIB, towards: 'client' }, /^\/v1\/blocks/)
    for (const sharedMemory of [true, false]) {
      const client = createClient({ urls: [bad.url, two.url], direct: false, sharedMemory })
      const got = await client.get(cid)
      const pieces: Buffer[] = []
      let inShared = 0
      for await (const piece of got) {
        if (piece.buffer instanceof SharedArrayBuffer) inShared++
        pieces.push(Buffer.from(piece))
      }
      assert.ok(Buffer.concat(pieces).equals(bytes))
      assert.is(inShared > 0, sharedMemory)
    }
    assert.ok(bad.done > 0, 'nothing was spoilt')
  })
)

sharing.run()
