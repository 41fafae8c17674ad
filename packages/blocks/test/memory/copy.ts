import { randomFillSync } from 'node:crypto'
import { runInNewContext } from 'node:vm'
import { pick, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paged } from '../../src/hashing/buffers.ts'
import { copyInto } from '../../src/memory/copy.ts'

const copy = suite('copying into and out of shared memory')

copy('it behaves like `set`, for any offsets and any realm', () => {
  const random = seeded(1)
  const own = Uint8Array.from({ length: 5_000 }, () => pick(random, 256))
  for (const all of [own, runInNewContext('Uint8Array.from(own)', { own }) as Uint8Array]) {
    const [shared, plain] = [paged(8_192), Buffer.alloc(8_192)]
    for (let i = 0; i < 500; i++) {
      const source = all.subarray(pick(random, 16), pick(random, all.length))
      const [from, at] = [pick(random, 16), pick(random, 3_000)]
      copyInto(shared.subarray(from), source, at)
      plain.subarray(from).set(source, at)
      assert.ok(shared.equals(plain), `${source.length} bytes at ${from} + ${at}`)
    }
  }
})

copy('copies out of shared memory match `set`', () => {
  const shared = randomFillSync(paged(8_192))
  for (let from = 0; from < 8; from++) {
    const plain = Buffer.alloc(8_192)
    copyInto(plain, shared.subarray(from, 5_000), 3)
    assert.ok(plain.equals(Buffer.concat([Buffer.alloc(3), shared.subarray(from, 5_000)], 8_192)))
  }
})

copy('nothing is written past the end of a view', () => {
  assert.throws(() => copyInto(paged(8_192).subarray(0, 2_048), new Uint8Array(2_048), 1), /out of bounds/)
})

copy.run()
