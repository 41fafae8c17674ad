import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { COMING_BYTES, createUploadMemory } from '../../src/http/upload-memory.ts'

const MIB = 1024 * 1024
const SLOW_MS = 10_000
const rooms = suite('upload memory')

function script(total: number) {
  const at = { ms: 0 }
  const never = new AbortController().signal
  let onLook = (): void => {}
  const { take, used } = createUploadMemory(
    total,
    () => at.ms,
    () => onLook()
  )
  /** Resolves after the next attempt to reclaim memory. */
  const looked = () =>
    new Promise<void>((resolve) => {
      onLook = resolve
    })
  return { at, used, looked, take: (announced: number) => take(announced, never) }
}

rooms('a fast upload keeps its whole reservation and stores large groups', async () => {
  const { take, used } = script(32 * MIB)
  const room = await take(8 * MIB)
  for (let i = 0; i < 7; i++) assert.ok(room.hold(MIB))
  assert.is(used(), 8 * MIB)
  room.leave()
  room.leave()
  assert.is(used(), 0)
})

rooms('stalled uploads with large reservations block nobody', async () => {
  const { at, take, used } = script(32 * MIB)
  const hung = [await take(18 * MIB), await take(14 * MIB)]
  hung[0]?.hold(3 * MIB)
  const waiting = take(1_000)
  at.ms = SLOW_MS
  const small = await waiting
  assert.is(used(), 3 * MIB + 2 * COMING_BYTES + 1_000)
  small.leave()
  assert.not.ok(hung[0]?.hold(MIB), 'what comes late is handed on at once')
  hung[0]?.handOn()
  hung[0]?.resume()
  assert.is(used(), 2 * COMING_BYTES)
  for (const room of hung) room.leave()
  assert.is(used(), 0)
})

rooms('time spent storing does not make a client slow', async () => {
  const { at, take, used, looked } = script(8 * MIB)
  const room = await take(8 * MIB)
  room.hold(MIB)
  room.handOn()
  const waiting = take(1_000)
  at.ms = SLOW_MS
  await looked()
  assert.is(used(), 8 * MIB)
  room.leave()
  ;(await waiting).leave()
})

rooms.run()
