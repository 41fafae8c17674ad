import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { blockBuffers, freeNow, isPaged, isShared } from '../../src/hashing/buffers.ts'

const MIB = 1024 * 1024
const buffers = suite('blockBuffers')

buffers('block buffers are page-aligned shared memory', () => {
  for (const length of [MIB / 4, MIB, 2 * MIB]) assert.ok(isPaged(blockBuffers.take(length)))
  const torn = blockBuffers.take(MIB - 5)
  assert.ok(isShared(torn.buffer))
  assert.not.ok(isPaged(torn), 'its last page is not whole')
  assert.not.ok(isPaged(blockBuffers.take(MIB).subarray(1, 4_097)))
})

buffers('small buffers use ordinary memory', () => {
  const small = blockBuffers.take(4_096)
  assert.not.ok(isShared(small.buffer))
  assert.is(small.buffer.byteLength, 4_096, 'and keep no neighbours')
})

buffers('unshared memory is freed at once', () => {
  const full = Buffer.allocUnsafeSlow(65_536)
  freeNow(full)
  assert.is(full.buffer.byteLength, 0)
  const part = Buffer.alloc(65_536, 1).subarray(1)
  const threads = blockBuffers.take(MIB).fill(1)
  for (const bytes of [part, threads]) {
    freeNow(bytes)
    assert.is(bytes.at(-1), 1)
  }
})

buffers('memory that cannot be detached is left to the garbage collector', () => {
  const bytes = new Uint8Array(new WebAssembly.Memory({ initial: 1 }).buffer).fill(1)
  freeNow(bytes)
  assert.is(bytes.at(-1), 1)
})

buffers.run()
