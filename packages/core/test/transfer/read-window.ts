import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  adaptWindow,
  blocksAllowed,
  createWindow,
  recordBlockSize,
  type Window
} from '../../src/transfer/read-window.ts'

const MOST = 64

const windows = suite('window')

/** Simulates a link that delivers a block every `blockMs`, with a full window in flight. */
function drive(window: Window, { blockMs, delayMs }: { blockMs: number; delayMs: number }, count: number) {
  for (let i = 0; i < count; i++) {
    const elapsedMs = delayMs + window.blocks * blockMs
    adaptWindow(window, { elapsedMs, inFlight: window.blocks }, MOST, 1 + i * blockMs)
  }
}

windows('shrinks on a slow link until queueing is low, and keeps the link busy', () => {
  const window = createWindow()
  adaptWindow(window, { elapsedMs: 55, inFlight: 1 }, MOST, 1)
  drive(window, { blockMs: 50, delayMs: 5 }, 100)
  assert.ok(window.blocks >= 4 && window.blocks <= 5, `${window.blocks} blocks`)
})

windows('grows on a high-latency link until the link is full', () => {
  const window = createWindow()
  adaptWindow(window, { elapsedMs: 110, inFlight: 1 }, MOST, 1)
  drive(window, { blockMs: 4, delayMs: 106 }, 200)
  assert.ok(window.blocks * 4 >= 110, `${window.blocks} blocks`)
})

windows('grows only when it is full, and never beyond the maximum', () => {
  const window = createWindow()
  const { blocks } = window
  for (let i = 1; i < 100; i++) adaptWindow(window, { elapsedMs: 1, inFlight: blocks - 1 }, MOST, i)
  assert.is(window.blocks, blocks)
  for (let i = 1; i < 100; i++) adaptWindow(window, { elapsedMs: 1, inFlight: MOST }, MOST, i)
  assert.is(window.blocks, MOST)
})

windows('resets its measurements after an idle period', () => {
  const window = createWindow()
  adaptWindow(window, { elapsedMs: 1, inFlight: 1 }, MOST, 1)
  for (let i = 0; i < 100; i++) adaptWindow(window, { elapsedMs: 400, inFlight: 4 }, MOST, 2 + i)
  assert.is(window.blocks, 4)
  adaptWindow(window, { elapsedMs: 400, inFlight: 1 }, MOST, 60_000)
  assert.is(window.minLatencyMs, 400)
  assert.ok(window.blocks > 4)
})

windows('a run of small blocks widens the window, and one large block ends that', () => {
  const own = createWindow()
  const arrivals = [
    [500, 1],
    [1_000, 16],
    [1_000, 64],
    [2 ** 20, 1]
  ] as const
  const allowed = arrivals.map(([bytes, count]) => {
    recordBlockSize(own, bytes, count)
    return blocksAllowed(own)
  })
  assert.equal(allowed, [16, 68, 256, 16])
})

windows.run()
