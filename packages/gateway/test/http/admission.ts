import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createTransferAdmission,
  IDLE_MS,
  RESERVATIONS_MAX,
  retryAfterMs,
  type TransferSlot
} from '../../src/http/admission.ts'

const positions = suite('admission')

function script(total: number) {
  const at = { ms: 0 }
  const lost: string[] = []
  const { enter, dropIdle } = createTransferAdmission(total, () => at.ms)
  /** The slot, or the retry time in ms. */
  const ask = (who: string): TransferSlot | number => {
    try {
      return enter(who, (error) => lost.push(`${who} ${error.code}`))
    } catch (error) {
      assert.ok(CairnError.is(error, 'BUSY'), String(error))
      return retryAfterMs(error)
    }
  }
  const entered = (position: TransferSlot | number, what?: string): TransferSlot => {
    assert.type(position, 'object', what)
    return position as TransferSlot
  }
  const end = (position: TransferSlot | number): void => entered(position).leave()
  return { at, ask, end, entered, lost, dropIdle }
}

positions('admits up to the limit, and a double release frees one slot', () => {
  const { ask, end, entered } = script(2)
  const [a] = [ask('a'), ask('a')]
  assert.is(ask('b'), 1_000)
  end(a)
  end(a)
  entered(ask('b'))
  assert.type(ask('c'), 'number')
})

positions('queued clients are admitted in order, whoever retries first', () => {
  const { at, ask, end, entered } = script(1)
  const running = ask('a')
  assert.type(ask('b'), 'number')
  assert.type(ask('c'), 'number')
  end(running)
  at.ms = 1_000
  assert.type(ask('d'), 'number', 'one who comes now is behind')
  assert.type(ask('c'), 'number', 'so is the second')
  entered(ask('b'))
})

positions('a client that retries too late loses its position', () => {
  const { at, ask, end, entered } = script(1)
  const running = ask('a')
  ask('b')
  end(running)
  at.ms = 4_001
  entered(ask('c'))
})

positions('the retry time grows with the position, up to a limit', () => {
  const { at, ask, end } = script(2)
  for (let i = 0; i < 40; i++) {
    const one = ask('a')
    at.ms += 2_000
    end(one)
  }
  ask('a')
  ask('a')
  const reported = Array.from({ length: 20 }, (_, i) => ask(`${i}`) as number)
  assert.ok(reported.every((ms, i) => i === 0 || ms >= (reported[i - 1] as number)))
  assert.ok((reported[0] as number) < 2_000)
  assert.is(reported.at(-1), 10_000)
})

positions('while others wait, the longest-idle transfer is evicted', () => {
  const { at, ask, end, entered, lost, dropIdle } = script(3)
  const [busy, idle, idler] = ['busy', 'idle', 'idler'].map((who) => entered(ask(who))) as [
    TransferSlot,
    TransferSlot,
    TransferSlot
  ]
  idler.awaitClient()
  at.ms = 1_000
  for (const position of [busy, idle]) position.awaitClient()
  at.ms = IDLE_MS - 1
  busy.resume()
  assert.type(ask('next'), 'number')
  assert.equal(lost, [], 'not yet')
  at.ms = IDLE_MS + 1_000
  assert.type(ask('next'), 'number', 'its place is free once its transfer has ended')
  assert.equal(lost, ['idler TIMEOUT'])
  end(idler)
  entered(ask('next'))
  dropIdle()
  assert.equal(lost, ['idler TIMEOUT'], 'a reader has no room that an upload waits for')
  idle.holdsMemory()
  dropIdle()
  dropIdle()
  assert.equal(lost, ['idler TIMEOUT', 'idle TIMEOUT'], 'once each, and none that the node works for')
})

positions('the queue is bounded, and a client outside it gets only a free slot', () => {
  const { at, ask, end, entered } = script(1)
  const running = ask('a')
  for (let i = 0; i < RESERVATIONS_MAX + 10; i++) assert.type(ask(`b${i}`), 'number')
  end(running)
  at.ms = 20_000 // all are late
  entered(ask('c'))
})

positions.run()
