// limit: 120 s
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { IDLE_MS, type TrackedTransfer, trackTransfer } from '../../src/http/admission.ts'
import { createRetryQueue, RESERVATIONS_MAX, retryAfterMs } from '../../src/http/retry-queue.ts'
import { manualClock } from '../support/manual-clock.ts'

const positions = suite('retry queue')

type Admitted = TrackedTransfer & { release(): void }

function script(total: number) {
  const clock = manualClock()
  const evicted: string[] = []
  const enter = createRetryQueue(total, clock)
  /** The transfer, or the retry time in ms. */
  const ask = (id: string): Admitted | number => {
    try {
      const transfer = trackTransfer(() => evicted.push(id))
      return { ...transfer, release: enter(id, transfer) }
    } catch (error) {
      assert.ok(CairnError.is(error, 'BUSY'), String(error))
      return retryAfterMs(error)
    }
  }
  const entered = (position: Admitted | number, what?: string): Admitted => {
    assert.type(position, 'object', what)
    return position as Admitted
  }
  const end = (position: Admitted | number): void => entered(position).release()
  return { clock, ask, end, entered, evicted }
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
  const { clock, ask, end, entered } = script(1)
  const running = ask('a')
  assert.type(ask('b'), 'number')
  assert.type(ask('c'), 'number')
  end(running)
  clock.advance(1_000)
  assert.type(ask('d'), 'number', 'one who comes now is behind')
  assert.type(ask('c'), 'number', 'so is the second')
  entered(ask('b'))
})

positions('a client that retries too late loses its position', () => {
  const { clock, ask, end, entered } = script(1)
  const running = ask('a')
  ask('b')
  end(running)
  clock.advance(4_001)
  entered(ask('c'))
})

positions('the retry time grows with the position, up to a limit', () => {
  const { clock, ask, end } = script(2)
  for (let i = 0; i < 40; i++) {
    const one = ask('a')
    clock.advance(2_000)
    end(one)
  }
  ask('a')
  ask('a')
  const reported = Array.from({ length: 20 }, (_, i) => ask(`${i}`) as number)
  assert.ok(reported.every((ms, i) => i === 0 || ms >= (reported[i - 1] as number)))
  assert.ok((reported[0] as number) < 2_000)
  assert.is(reported.at(-1), 10_000)
})

positions('a refused request evicts the longest-idle transfer', () => {
  const { clock, ask, end, entered, evicted } = script(3)
  const [busy, idle, idler] = [entered(ask('busy')), entered(ask('idle')), entered(ask('idler'))]
  idler.awaitClient()
  clock.advance(1_000)
  for (const position of [busy, idle]) position.awaitClient()
  clock.advance(IDLE_MS - 1_001)
  assert.type(ask('next'), 'number')
  assert.equal(evicted, [], 'not yet')
  clock.advance(2_000)
  busy.resume()
  assert.type(ask('next'), 'number', 'its permit is free once its transfer has ended')
  assert.equal(evicted, ['idler'])
  end(idler)
  entered(ask('next'))
  for (let i = 0; i < 3; i++) ask('last')
  assert.equal(evicted, ['idler', 'idle'], 'once each, and none that the node works for')
})

positions('the queue is bounded, and a client outside it gets only a free slot', () => {
  const { clock, ask, end, entered } = script(1)
  const running = ask('a')
  for (let i = 0; i < RESERVATIONS_MAX + 10; i++) assert.type(ask(`b${i}`), 'number')
  end(running)
  clock.advance(20_000) // all are late
  entered(ask('c'))
})

positions.run()
