import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { COMING_BYTES, createUploadMemory } from '../../src/http/upload-memory.ts'

const MIB = 1024 * 1024
const SLOW_MS = 10_000
const groups = suite('upload memory')

function script(total: number) {
  const at = { ms: 0 }
  const never = new AbortController().signal
  let onPoll = (): void => {}
  const { take, used } = createUploadMemory(
    total,
    () => at.ms,
    () => onPoll()
  )
  /** Resolves after the next attempt to reclaim memory. */
  const checked = () =>
    new Promise<void>((resolve) => {
      onPoll = resolve
    })
  return { at, used, polled: checked, take: (announced: number) => take(announced, never) }
}

groups('a fast upload keeps its whole reservation and stores large groups', async () => {
  const { take, used } = script(32 * MIB)
  const capacity = await take(8 * MIB)
  for (let i = 0; i < 7; i++) assert.ok(capacity.hold(MIB))
  assert.is(used(), 8 * MIB)
  capacity.leave()
  capacity.leave()
  assert.is(used(), 0)
})

groups('stalled uploads with large reservations block nobody', async () => {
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
  for (const capacity of hung) capacity.leave()
  assert.is(used(), 0)
})

groups('time spent storing does not make a client slow', async () => {
  const { at, take, used, polled } = script(8 * MIB)
  const capacity = await take(8 * MIB)
  capacity.hold(MIB)
  capacity.handOn()
  const waiting = take(1_000)
  at.ms = SLOW_MS
  await polled()
  assert.is(used(), 8 * MIB)
  capacity.leave()
  ;(await waiting).leave()
})

groups.run()
