import { createCore, type PeerId, seeded } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GOSSIP_PER_PEER_MAX, startLoop, type Timing } from '../../src/shell/loop.ts'

const runtime = suite('startLoop')

function loneCore() {
  const attributes = {
    addresses: [],
    capacity: 1,
    zone: undefined,
    name: undefined,
    full: false,
    http: undefined
  }
  const crypto = { sha256: (bytes: Uint8Array) => bytes, sign: () => new Uint8Array(64), verify: () => true }
  const options = {
    facts: { ...attributes, version: '0' },
    incarnation: 1,
    life: '00'.repeat(8),
    config: {},
    random: seeded(1),
    crypto
  }
  return createCore({ id: 'node-0' as PeerId, ...options }, 0)
}

/** A manual clock. Each reading may advance it. */
function testTiming(costMs = 0) {
  const soon: (() => void)[] = []
  const timers = new Set<{ atMs: number; run: () => void }>()
  const clock = { nowMs: 0 }
  const timing: Timing = {
    nowMs() {
      clock.nowMs += costMs
      return clock.nowMs
    },
    after(ms, run) {
      const timer = { atMs: clock.nowMs + ms, run }
      timers.add(timer)
      return () => void timers.delete(timer)
    },
    soon: (run) => void soon.push(run)
  }
  return { timing, clock, soon, timers }
}

const fails = (error: unknown): never => {
  throw error
}

/** A hundred events, 99 of them dispatched by the first, and the numbers of those processed. */
function crowded(timing: Timing) {
  const done: number[] = []
  const loop = startLoop(loneCore(), {
    timing,
    failed: fails,
    perform(action) {
      if (action.type !== 'surveyed') return
      done.push(action.request)
      if (action.request > 1) return
      for (let request = 2; request <= 100; request++) loop.dispatch({ type: 'survey', request })
    }
  })
  loop.dispatch({ type: 'survey', request: 1 })
  return { loop, done }
}

runtime('a long queue is processed in order, in time slices that yield to I/O', () => {
  const { timing, soon } = testTiming(1)
  const { loop, done } = crowded(timing)
  assert.ok(done.length < 10, `${done.length} at one go`)
  loop.dispatch({ type: 'survey', request: 101 })
  let slices = 0
  for (let run = soon.shift(); run !== undefined; run = soon.shift()) {
    run()
    slices++
  }
  assert.equal(
    done,
    Array.from({ length: 101 }, (_, i) => i + 1)
  )
  assert.ok(slices > 10, `${slices} slices`)
  assert.is(loop.waiting(), 0)
  loop.stop()
})

runtime('a probe does not wait behind data events', () => {
  const done: string[] = []
  const { timing, soon } = testTiming(1)
  const loop = startLoop(loneCore(), {
    timing,
    failed: fails,
    perform(action) {
      if (action.type === 'send' && action.message.type === 'ack') done.push('ack')
      if (action.type !== 'surveyed') return
      done.push('data')
      if (done.length > 1) return
      for (let request = 2; request <= 100; request++) loop.dispatch({ type: 'survey', request })
      const message = { type: 'ping' as const, seq: 1, digest: { a: 0, b: 0 }, rumours: [] }
      loop.dispatch({ type: 'message', from: 'node-1' as PeerId, message })
    }
  })
  loop.dispatch({ type: 'survey', request: 1 })
  const first = done.length
  soon.shift()?.()
  assert.is(done.indexOf('ack'), first, 'it is the first in the next slice')
  assert.is(done.at(-1), 'data', 'and the data have their part of it')
  loop.stop()
})

runtime('a flood of slow gossip is bounded per peer, and starves neither other peers nor data events', () => {
  const done: string[] = []
  const { timing, clock, soon } = testTiming(1)
  const message = { type: 'ping' as const, seq: 1, digest: { a: 0, b: 0 }, rumours: [] }
  const ping = (from: string): void => loop.dispatch({ type: 'message', from: from as PeerId, message })
  const loop = startLoop(loneCore(), {
    timing,
    failed: fails,
    perform(action) {
      if (action.type === 'surveyed') done.push('data')
      if (action.type !== 'send' || action.message.type !== 'ack') return
      clock.nowMs += 100 // longer than any slice
      if (done.push(action.to) > 1) return
      for (let i = 0; i < 3 * GOSSIP_PER_PEER_MAX; i++) ping('flooder')
      ping('honest')
      loop.dispatch({ type: 'survey', request: 1 })
    }
  })
  ping('first')
  for (let run = soon.shift(); run !== undefined; run = soon.shift()) run()
  assert.is(done.filter((who) => who === 'flooder').length, GOSSIP_PER_PEER_MAX)
  assert.ok(done.includes('honest'))
  assert.is(done.indexOf('data'), 1)
  loop.stop()
})

runtime('a slice grows with the preceding pause', () => {
  const { timing, clock, soon } = testTiming(1)
  const { loop, done } = crowded(timing)
  const slice = (afterMs: number): number => {
    const before = done.length
    clock.nowMs += afterMs
    soon.shift()?.()
    return done.length - before
  }
  const usual = slice(0)
  assert.ok(slice(60) > 2 * usual)
  assert.ok(slice(60_000) < 70, 'but not without end')
  loop.stop()
})

runtime('dispatched events can be awaited, even behind a long queue', async () => {
  const { loop, done } = crowded({ ...testTiming(1).timing, soon: (run) => void setImmediate(run) })
  assert.ok(done.length < 100)
  await loop.taken()
  assert.is(done.length, 100)
  loop.stop()
  await loop.taken()
})

runtime('events that `perform` dispatches are queued', () => {
  const order: string[] = []
  const { timing } = testTiming()
  const loop = startLoop(loneCore(), {
    timing,
    failed: fails,
    perform(action) {
      if (action.type !== 'surveyed') return
      order.push(`begin ${action.request}`)
      if (action.request === 1) {
        loop.dispatch({ type: 'survey', request: 2 })
        loop.dispatch({ type: 'survey', request: 3 })
      }
      order.push(`end ${action.request}`)
    }
  })
  loop.dispatch({ type: 'survey', request: 1 })
  assert.equal(order, ['begin 1', 'end 1', 'begin 2', 'end 2', 'begin 3', 'end 3'])
  loop.stop()
})

runtime('an exception stops the loop and is reported once', () => {
  const { timing, timers } = testTiming()
  const errors: unknown[] = []
  let performed = 0
  const loop = startLoop(loneCore(), {
    timing,
    perform() {
      performed++
      throw new Error('a bug')
    },
    failed: (error) => errors.push(error)
  })
  loop.dispatch({ type: 'survey', request: 1 })
  loop.dispatch({ type: 'survey', request: 2 })
  assert.equal(errors.map(String), ['Error: a bug'])
  assert.is(performed, 1)
  assert.is(timers.size, 0)
})

runtime('there is one timer, for the next deadline, and none after a stop', () => {
  const { timing, timers, clock } = testTiming()
  const loop = startLoop(loneCore(), { perform: () => undefined, failed: fails, timing })
  for (let i = 0; i < 50; i++) {
    assert.is(timers.size, 1)
    const [timer] = timers as unknown as [{ atMs: number; run: () => void }]
    timers.clear()
    assert.ok(timer.atMs > clock.nowMs)
    clock.nowMs = timer.atMs
    timer.run()
  }
  loop.stop()
  assert.is(timers.size, 0)
  loop.dispatch({ type: 'tick' })
  assert.is(timers.size, 0)
})

runtime.run()
