import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createWrites,
  onAnswered,
  onSendEnd,
  type SendOutcome,
  startPut,
  type WriteAction,
  writesTick
} from '../../src/transfer/write.ts'
import { createBottleneck } from '../../src/uplink/congestion-window.ts'
import { createPathDelay } from '../../src/uplink/path-delay.ts'
import { CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

type Send = WriteAction & { type: 'send-blocks' }

const routing = suite('routing of copies')

routing('a forwarder is used again once its recipient turns out to be unreachable', () => {
  const holders = holdersOf(3)
  const writes = createWrites(peer(99), CONFIG)
  Object.assign(writes.lines.uplink, { isLocal: () => false })
  for (const n of [0, 1, 2]) writes.lines.uplink.reporting.add(peer(n))
  const key = keyIn(7)
  const next = (actions: readonly WriteAction[]): Send => {
    const sends = [...actions, ...writesTick(writes, holders, 0)].filter(({ type }) => type === 'send-blocks')
    assert.is(sends.length, 1)
    return sends[0] as Send
  }
  const answer = ({ transfer }: Send, outcome: SendOutcome) =>
    next(onAnswered(writes, holders, { transfer, items: [{ key, outcome }] }, 0))

  const entries = [{ key, replicas: 2, bytes: true, size: 2 ** 20 }]
  const first = next(startPut(writes, holders, { put: 1, ack: 'all', entries }, 0))
  const forwarded = answer(first, 'held')
  const direct = answer(forwarded, 'absent')
  assert.equal([forwarded.forwarder, direct.to, direct.forwarder], [first.to, forwarded.to, undefined])
  const replacement = next(onSendEnd(writes, holders, { transfer: direct.transfer, reason: 'closed' }, 0))
  assert.is(replacement.forwarder, first.to)
})

routing("a slow line's backlog at its forwarder does not drive the next blocks to that line", () => {
  const holders = holdersOf(2)
  const writes = createWrites(peer(99), CONFIG)
  const { uplink } = writes.lines
  Object.assign(uplink, { isLocal: () => false })
  Object.assign(uplink.bottleneck, { isMeasured: true, bytesPerMs: 300 })
  const [fast, slow] = [peer(0), peer(1)]
  for (const one of [fast, slow]) uplink.reporting.add(one)
  const bottleneck = { ...createBottleneck(), isMeasured: true, bytesPerMs: 110 }
  uplink.paths.set(slow, { bottleneck, delay: createPathDelay() })
  const sendsOf = (actions: readonly WriteAction[]) =>
    [...actions, ...writesTick(writes, holders, 0)].filter((action) => action.type === 'send-blocks')
  for (const [put, size] of [2 ** 20, 300_000].entries()) {
    const entries = [{ key: keyIn(put), replicas: 2, bytes: true, size }]
    const [first] = sendsOf(startPut(writes, holders, { put, ack: 'all', entries }, 0))
    assert.is(first?.to, fast)
    const items = [{ key: keyIn(put), outcome: 'held' as const }]
    const [second] = sendsOf(onAnswered(writes, holders, { transfer: first?.transfer as number, items }, 0))
    assert.equal([second?.to, second?.forwarder], [slow, fast])
  }
})

routing.run()
