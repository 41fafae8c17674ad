/** What the watchdog takes for a hung disk, and what it does not. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { HUNG_AFTER_S, Watchdog } from '../../src/segments/watchdog.ts'
import { failure } from '../conformance/samples.ts'

const hung = suite('watchdog')

function pass(watchdog: Watchdog, seconds: number): void {
  for (let i = 0; i < seconds; i++) watchdog.tick()
}

function begin(watchdog: Watchdog): () => Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  watchdog.watch(promise)
  return () => {
    resolve()
    return promise
  }
}

hung('a long queue on a slow disk is no hang, and neither is a long call without I/O', async () => {
  const watchdog = new Watchdog('/mnt/a')
  const long = Promise.withResolvers<string>()
  const call = watchdog.guard(() => long.promise)
  for (const end of [begin(watchdog), begin(watchdog), begin(watchdog)]) {
    pass(watchdog, HUNG_AFTER_S)
    await end()
  }
  pass(watchdog, 2 * HUNG_AFTER_S)
  long.resolve('done')
  assert.is(await call, 'done')
})

hung('one stuck operation is a hang although others end, and calls fail until it ends', async () => {
  const watchdog = new Watchdog('/mnt/a')
  const end = begin(watchdog)
  const waiting = watchdog.guard(() => new Promise(() => undefined))
  for (let i = 0; i <= HUNG_AFTER_S; i++) {
    await begin(watchdog)()
    watchdog.tick()
    assert.is(watchdog.isStalled, i > 0)
  }
  await failure(waiting, 'DISK_FAILED')
  await failure(
    watchdog.run(async () => assert.unreachable('it ran')),
    'DISK_FAILED'
  )
  await Promise.all([watchdog.answered(), end()])
  assert.is(await watchdog.run(async () => 1), 1)
})

hung.run()
