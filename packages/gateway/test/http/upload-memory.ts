import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { IDLE_MS, trackTransfer } from '../../src/http/admission.ts'
import { createUploadMemory, NEXT_BLOCK_BYTES } from '../../src/http/upload-memory.ts'
import { manualClock } from '../support/manual-clock.ts'

const MIB = 1024 * 1024
const SLOW_MS = 10_000
const groups = suite('upload memory')

function script(total: number) {
  const clock = manualClock()
  const never = new AbortController().signal
  const { reserve, used } = createUploadMemory(total, clock)
  const take = (announced: number, transfer = trackTransfer(() => assert.unreachable('evicted'))) =>
    reserve(transfer, never, announced)
  return { clock, used, take }
}

groups('a fast upload keeps its whole reservation and stores large groups', async () => {
  const { take, used } = script(32 * MIB)
  const capacity = await take(8 * MIB)
  for (let i = 0; i < 7; i++) assert.ok(capacity.add(MIB))
  assert.is(used(), 8 * MIB)
  capacity.release()
  capacity.release()
  assert.is(used(), 0)
})

groups('stalled uploads with large reservations block nobody', async () => {
  const { clock, take, used } = script(32 * MIB)
  const hung = [await take(18 * MIB), await take(14 * MIB)]
  hung[0]?.add(3 * MIB)
  const waiting = take(1_000)
  clock.advance(SLOW_MS)
  const small = await waiting
  assert.is(used(), 3 * MIB + 2 * NEXT_BLOCK_BYTES + 1_000)
  small.release()
  assert.not.ok(hung[0]?.add(MIB), 'what comes late is handed on at once')
  hung[0]?.pause()
  hung[0]?.resume()
  assert.is(used(), 2 * NEXT_BLOCK_BYTES)
  for (const capacity of hung) capacity.release()
  assert.is(used(), 0)
})

groups('time spent storing does not make a client slow', async () => {
  const { clock, take, used } = script(8 * MIB)
  const capacity = await take(8 * MIB)
  capacity.add(MIB)
  capacity.pause()
  const waiting = take(1_000)
  clock.advance(SLOW_MS)
  assert.is(used(), 8 * MIB)
  capacity.release()
  ;(await waiting).release()
})

groups('an idle upload is evicted once, and only while another waits for memory', async () => {
  const { clock, take } = script(NEXT_BLOCK_BYTES)
  let evictions = 0
  const idle = trackTransfer(() => evictions++)
  const lease = await take(NEXT_BLOCK_BYTES, idle)
  idle.awaitClient()
  clock.advance(2 * IDLE_MS)
  assert.is(evictions, 0)
  const waiting = take(1_000)
  clock.advance(2 * IDLE_MS)
  assert.is(evictions, 1)
  lease.release()
  ;(await waiting).release()
})

groups.run()
