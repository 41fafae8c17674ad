// own process
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Buffers, createBuffers } from '../../src/memory/buffer-pool.ts'

const MIB = 1024 * 1024
const make = (length: number) => new Uint8Array(length)
const newPool = (): Buffers => {
  return createBuffers({ sizes: [MIB, 2 * MIB], bytesMin: 65_536, keptBytesMax: 32 * MIB, make })
}
const buffers = suite('buffers')

buffers('a returned buffer is reused, and never lent twice', () => {
  const pool = newPool()
  const first = pool.take(MIB)
  assert.is(first.length, MIB)
  pool.give(first)
  pool.give(first)
  const second = pool.take(MIB - 5)
  assert.is(second.buffer, first.buffer)
  assert.is(second.length, MIB - 5)
  assert.is.not(pool.take(MIB).buffer, first.buffer, 'given back twice, lent once')
})

buffers('small and foreign buffers are not pooled', () => {
  const pool = newPool()
  const small = pool.take(1_000)
  const foreign = new Uint8Array(MIB)
  pool.give(small)
  pool.give(foreign)
  assert.is(small.buffer.byteLength, 1_000)
  assert.is.not(pool.take(MIB).buffer, foreign.buffer)
})

buffers('a shared buffer is reused after its last reference is released', () => {
  const pool = newPool()
  const shared = pool.take(MIB)
  pool.share(shared)
  pool.give(shared)
  assert.is.not(pool.take(MIB).buffer, shared.buffer)
  pool.give(shared)
  assert.is(pool.take(MIB).buffer, shared.buffer)
  pool.share(new Uint8Array(MIB)) // not from here
})

buffers('idle pooled memory is bounded, and the excess is reused until it is collected', async () => {
  let made = 0
  const counted = (length: number) => {
    made++
    return make(length)
  }
  const pool = createBuffers({ sizes: [MIB], bytesMin: 1, keptBytesMax: 32 * MIB, make: counted })
  const burst = (): number => {
    for (const one of Array.from({ length: 40 }, () => pool.take(MIB))) pool.give(one)
    return made
  }
  assert.equal([burst(), burst()], [40, 40])
  await setImmediate() // a weak reference holds its target until the current job ends
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  assert.is(burst(), 48)
})

buffers.run()
