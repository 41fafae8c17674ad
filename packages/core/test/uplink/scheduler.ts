import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createQueue, dequeue, enqueue, nextMs } from '../../src/base/timer-queue.ts'
import {
  closeSendFlow,
  onDeliveryReport,
  resumeSending,
  scheduleSend,
  UPLINK_TICK_MS,
  uplinkTick
} from '../../src/uplink/scheduler.ts'
import { createSendFlow, createUplink, type SendPriority } from '../../src/uplink/uplink.ts'
import { peer } from '../support/data.ts'

const ONE_WAY_MS = 50
/** Deliveries pause for the line's `jitterMs` once in this period, as on a crowded radio link. */
const JITTER_PERIOD_MS = 370

/** An uplink behind a router with an unlimited queue, and flows that always have more to send. */
function behindRouter(bytesPerMs: number) {
  const uplink = createUplink(() => false)
  const timers = createQueue<() => void>()
  const line = { bytesPerMs, nowMs: 0, idleAtMs: 0, jitterMs: 0, foreignQueueMs: () => 0 }
  uplink.resumeAfter = (ms) => enqueue(timers, line.nowMs + ms, () => resumeSending(uplink, line.nowMs))
  const tick = (): void => {
    uplinkTick(uplink, line.nowMs)
    enqueue(timers, line.nowMs + UPLINK_TICK_MS, tick)
  }
  tick()
  return {
    uplink,
    line,
    /** @param readsEveryMs the receiver is busy, and reads its socket only this often */
    open(priority: SendPriority, readsEveryMs = 1) {
      const flow = createSendFlow(uplink, peer(uplink.active.size), true)
      const sender = { flow, isCut: false, progressMs: 0 }
      const write = (bytes: number): void => {
        line.idleAtMs = Math.max(line.idleAtMs, line.nowMs) + bytes / line.bytesPerMs
        const dueMs = line.idleAtMs + line.foreignQueueMs() + ONE_WAY_MS
        const pausedMs = Math.max(0, line.jitterMs - (dueMs % JITTER_PERIOD_MS))
        const arrivedMs = Math.ceil((dueMs + pausedMs) / readsEveryMs) * readsEveryMs
        latest.set(arrivedMs, flow.writtenBytes)
        enqueue(timers, arrivedMs + ONE_WAY_MS, () => {
          if (!sender.isCut)
            onDeliveryReport(uplink, flow, { bytes: latest.get(arrivedMs) ?? 0, arrivedMs }, line.nowMs)
        })
      }
      const latest = new Map<number, number>()
      const onProgress = (): void => {
        sender.progressMs = line.nowMs
      }
      scheduleSend(uplink, flow, { priority, begin: () => 1e12, write, onProgress }, line.nowMs)
      return sender
    },
    /** Returns the share of the line that was delivered meanwhile, and the router's longest queue. */
    run(ms: number) {
      const [endMs, before] = [line.nowMs + ms, uplink.bottleneck.deliveredBytes]
      let queueMs = 0
      while (nextMs(timers) <= endMs) {
        line.nowMs = nextMs(timers)
        dequeue(timers)?.()
        queueMs = Math.max(queueMs, line.idleAtMs - line.nowMs)
      }
      return { share: (uplink.bottleneck.deliveredBytes - before) / ms / line.bytesPerMs, queueMs }
    }
  }
}

const scheduler = suite('send scheduler')

scheduler('fills the line with a short queue, also after its rate has changed', () => {
  const { open, run, line } = behindRouter(2_500)
  for (let i = 0; i < 3; i++) open('large')
  for (const rate of [2_500, 100, 12_000, 600]) {
    line.bytesPerMs = rate
    run(10_000)
    const { share, queueMs } = run(5_000)
    assert.ok(share > 0.95 && queueMs < 200, `at ${rate} kB/s: ${share} of the line, ${queueMs} ms of queue`)
  }
})

scheduler("does not starve while another program's upload keeps the queue full", () => {
  const { open, run, line } = behindRouter(1_250)
  for (let i = 0; i < 2; i++) open('large')
  run(5_000)
  line.foreignQueueMs = () => 600 + Math.abs((line.nowMs % 8_000) - 4_000) / 10
  run(10_000)
  const { share } = run(60_000)
  assert.ok(share > 0.2, `${share}`)
  line.foreignQueueMs = () => 0
  run(35_000)
  assert.ok(run(2_000).queueMs < 200)
})

scheduler('jitter is not taken for a full line', () => {
  const { open, run, line, uplink } = behindRouter(2_500)
  line.jitterMs = 200
  for (let i = 0; i < 3; i++) open('large')
  run(5_000)
  const { share } = run(5_000)
  assert.ok(share > 0.8, `${share}`)
  const { bytesPerMs } = uplink.bottleneck
  assert.ok(bytesPerMs < 1.5 * line.bytesPerMs, `the rate is overestimated: ${bytesPerMs} kB/s`)
})

scheduler('small requests come before large ones and those before repair, but no class starves', () => {
  const { open, run } = behindRouter(2_500)
  const senders = (['small', 'large', 'repair'] as const).map((priority) => open(priority))
  run(10_000)
  const [small = 0, large = 0, repair = 0] = senders.map(({ flow }) => flow.reportedBytes)
  assert.ok(small > 8 * large && large > 2 * repair && repair > small / 100, `${[small, large, repair]}`)
})

scheduler('on a fast link, repair sends one message per tick while a large request is under way', () => {
  const uplink = createUplink()
  const [reader, repairer] = [createSendFlow(uplink, peer(1), true), createSendFlow(uplink, peer(2), true)]
  const message = { begin: () => 1e6, write() {} }
  scheduleSend(uplink, reader, { ...message, priority: 'large' }, 0)
  for (let i = 0; i < 9; i++) scheduleSend(uplink, repairer, { ...message, priority: 'repair' }, 0)
  uplinkTick(uplink, UPLINK_TICK_MS)
  assert.is(repairer.writtenBytes, 2e6)
  onDeliveryReport(uplink, reader, { bytes: 1e6, arrivedMs: 1 }, UPLINK_TICK_MS)
  uplinkTick(uplink, 2 * UPLINK_TICK_MS)
  assert.is(repairer.writtenBytes, 9e6)
})

scheduler('a stalled flow reports no progress, and does not slow the others', () => {
  const { open, run, line, uplink } = behindRouter(2_500)
  const stalled = open('large')
  run(3_000)
  stalled.isCut = true
  const other = open('large')
  run(3_000)
  assert.ok(run(3_000).share > 0.95)
  assert.ok(stalled.progressMs < 4_000 && other.progressMs === line.nowMs)
  for (const { flow } of [stalled, other]) closeSendFlow(uplink, flow, line.nowMs)
  assert.equal([uplink.active.size, uplink.bottleneck.inFlightBytes], [0, 0])
})

scheduler('a receiver that reads in bursts is not taken for a slow line', () => {
  const { open, run } = behindRouter(2_500)
  open('large', 500)
  run(15_000)
  const { share } = run(5_000)
  assert.ok(share > 0.5, `${share}`)
})

scheduler("the owner's limit applies to all flows together, at once, until it is lifted", () => {
  const { open, run, uplink } = behindRouter(2_500)
  for (let i = 0; i < 3; i++) open('large')
  run(3_000)
  uplink.limitBytesPerSecond = 250_000
  run(500)
  const { share } = run(10_000)
  assert.ok(share > 0.095 && share < 0.103, `${share}`)
  uplink.limitBytesPerSecond = Number.POSITIVE_INFINITY
  assert.ok(run(10_000).share > 0.9)
})

scheduler("the owner's limit spares the LAN, whose bytes do not use it up", () => {
  const { open, run, uplink } = behindRouter(12_500)
  uplink.limitBytesPerSecond = 250_000
  const outside = open('large').flow
  run(3_000)
  uplink.isInLan = (id) => id !== outside.peer
  const inside = open('large').flow
  run(5_000)
  const before = [outside.writtenBytes, inside.writtenBytes] as const
  run(10_000)
  const [outsideBytes, insideBytes] = [outside.writtenBytes - before[0], inside.writtenBytes - before[1]]
  assert.ok(outsideBytes > 2.3e6 && outsideBytes < 2.6e6, `${outsideBytes}`)
  assert.ok(insideBytes > 100e6, `${insideBytes}`)
})

scheduler.run()
