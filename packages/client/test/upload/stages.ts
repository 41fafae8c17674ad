import { setImmediate as settle } from 'node:timers/promises'
import { pipe } from 'it-pipe'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inBatches, sendWindowed } from '../../src/upload/stages.ts'
import { createUploadWindow } from '../../src/upload/window.ts'

const MIB = 1024 * 1024

test('the window follows the rate of confirmations, and ignores small uploads', () => {
  const window = createUploadWindow()
  assert.is(window.batchBytes(), MIB)
  window.record(MIB, 100)
  assert.is(window.bytes(), 80 * MIB)
  window.record(1_000, 100)
  assert.is(window.bytes(), 80 * MIB)
  window.record(18 * MIB, 72_000)
  assert.is(window.bytes(), 2 * MIB)
})

test('the source is read only as batches are confirmed, and a failure awaits those in flight', async () => {
  const sent: PromiseWithResolvers<void>[] = []
  let read = 0
  let failure: unknown
  const done = pipe(
    async function* () {
      for (;;) yield ++read
    },
    inBatches<number, { bytes: number }>({
      open: () => ({ bytes: 0 }),
      add: (batch) => void batch.bytes++,
      isFull: ({ bytes }) => bytes === 2
    }),
    sendWindowed({
      send() {
        const confirmation = Promise.withResolvers<void>()
        sent.push(confirmation)
        return confirmation.promise
      },
      hasMemory: () => true,
      window: { ...createUploadWindow(6), record() {} }
    })
  ).catch((error: unknown) => {
    failure = error
  })
  await settle()
  assert.is(read, 6)
  sent[0]?.resolve()
  await settle()
  assert.is(read, 8)
  const error = new Error('no disk')
  sent[1]?.reject(error)
  await settle()
  assert.is(failure, undefined)
  for (const { resolve } of sent) resolve()
  await done
  assert.is(failure, error)
  assert.is(read, 8)
})

test.run()
