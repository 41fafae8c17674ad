import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createWrites, onAnswered, startPut, type WriteAction, writesTick } from '../../src/transfer/write.ts'
import { CONFIG, holdersOf, keyIn, peer } from '../support/data.ts'

const grace = suite('grace period of a put')

const isSettled = (actions: readonly WriteAction[]) => actions.some(({ type }) => type === 'put-settled')

grace('a silent third holder is awaited for one second, and not again until it has answered', () => {
  const holders = holdersOf(3)
  const writes = createWrites(peer(99), CONFIG)
  const key = keyIn(7)
  const start = (put: number, nowMs: number) => {
    const entries = [{ key, replicas: 3, bytes: true }]
    const sent = startPut(writes, holders, { put, ack: 'quorum', graceful: true, entries }, nowMs)
    return (n: number) => {
      const send = sent.find((action) => action.type === 'send-blocks' && action.to === peer(n))
      if (send?.type !== 'send-blocks') throw new Error(`nothing was sent to node ${n}`)
      const items = [{ key, outcome: 'held' as const }]
      return isSettled(onAnswered(writes, holders, { transfer: send.transfer, items }, nowMs))
    }
  }
  const first = start(1, 0)
  assert.equal([first(0), first(1)], [false, false])
  assert.not(isSettled(writesTick(writes, holders, 999)))
  assert.ok(isSettled(writesTick(writes, holders, 1_000)))
  const second = start(2, 1_001)
  assert.equal([second(0), second(1), second(2)], [false, true, false])
  const third = start(3, 1_002)
  assert.equal([third(0), third(1), third(2)], [false, false, true])
})

grace.run()
