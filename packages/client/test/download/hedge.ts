import { createHedge, recordFirstReply, recordPrimary } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hedgeWhenSlow } from '../../src/download/hedge.ts'

const second = suite('hedge')

/** A hedge that has seen this latency, with this many blocks requested. */
function hedgeAt(tookMs: number, requested: number) {
  const hedge = createHedge()
  recordFirstReply(hedge, tookMs)
  recordPrimary(hedge, requested)
  return hedge
}

second('late blocks are hedged once, within a budget of one in twenty', async () => {
  const hedge = hedgeAt(4, 60)
  const requested: number[][] = []
  await new Promise<void>((resolve) => {
    hedgeWhenSlow(hedge, {
      undelivered: () => [1, 2, 3, 4, 5, 6],
      idleMs: () => 1_000,
      sendHedge(some) {
        requested.push([...some])
        resolve()
        return some.length
      }
    })
  })
  assert.equal(requested, [[1, 2, 3, 4]], 'for 60 blocks three, and the one that is always allowed')
  assert.ok(hedge.allowance < 20, 'which is used up')
})

second('timely and abandoned blocks are not hedged', async () => {
  const hedge = hedgeAt(4, 60)
  const sendHedge = () => assert.unreachable('it was asked twice') as never
  let attempts = 0
  const over = hedgeWhenSlow(hedge, {
    undelivered: () => [1],
    idleMs: () => Number(attempts++ < 0),
    sendHedge
  })
  while (attempts < 3) await new Promise((resolve) => setTimeout(resolve, 1))
  over()
  let done = false
  const undelivered = (): number[] => {
    done = true
    return []
  }
  hedgeWhenSlow(hedge, { undelivered, idleMs: () => 1_000, sendHedge })
  while (!done) await new Promise((resolve) => setTimeout(resolve, 1))
})

second.run()
