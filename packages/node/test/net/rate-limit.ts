import { multiaddr } from '@multiformats/multiaddr'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { throttleLog } from '../../src/base/log-throttle.ts'
import { createHostLimit } from '../../src/channels/host-limit.ts'
import { createRateLimit, FRAME_BYTES_PER_SECOND, FRAMES_PER_SECOND } from '../../src/net/rate-limit.ts'

const limiter = suite('per-peer limits')

limiter('a burst of one second of frames and bytes is allowed, and then the reader waits', async () => {
  for (const [bytes, count] of [
    [1, FRAMES_PER_SECOND],
    [FRAME_BYTES_PER_SECOND / 64, 64]
  ] as const) {
    let nowMs = 0
    const peer = createRateLimit(() => nowMs)
    for (let i = 0; i < count; i++) assert.is(peer.consume(bytes), undefined, `frame ${i}`)
    const waiting = peer.consume(bytes)
    assert.instance(waiting, Promise)
    await waiting
    nowMs = 2_000
    assert.is(peer.consume(bytes), undefined)
  }
})

limiter('a host has a limited number of permits, and a repeated release returns only one', () => {
  const positions = createHostLimit(2)
  const at = (port: number, host = '127.0.0.1') => positions.acquire(multiaddr(`/ip4/${host}/tcp/${port}`))
  const leave = at(1)
  assert.ok(leave && at(2))
  assert.is(at(3), undefined)
  assert.ok(at(3, '127.0.0.2'))
  leave?.()
  leave?.()
  assert.ok(at(3))
  assert.is(at(4), undefined)
})

limiter('the log allows twenty lines a minute, and then reports how many were suppressed', () => {
  const lines: string[] = []
  let nowMs = 0
  const report = throttleLog(
    (text) => lines.push(text),
    () => nowMs
  )
  for (let i = 0; i < 1_000; i++) report(`line ${i}`)
  assert.is(lines.length, 20)
  nowMs = 60_000
  report('later')
  assert.equal(lines.slice(20), ['980 similar log lines were suppressed', 'later'])
})

limiter.run()
