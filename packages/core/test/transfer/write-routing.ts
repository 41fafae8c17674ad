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

routing.run()
