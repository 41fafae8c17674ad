// limit: 120 s
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAdmission, IDLE_MS, trackTransfer } from '../../src/http/admission.ts'
import { manualClock } from '../support/manual-clock.ts'

const admission = suite('admission')

function script(capacity: number) {
  const clock = manualClock()
  const { acquire } = createAdmission(capacity, { clock, waitingMax: 2 })
  const evicted: string[] = []
  const start = async (id: string, signal = new AbortController().signal) => {
    const transfer = trackTransfer(() => {
      evicted.push(id)
      release()
    }, clock)
    const release = await acquire(transfer, signal)
    return transfer
  }
  return { clock, evicted, start }
}

admission('each waiting request evicts one transfer, the longest idle first', async () => {
  const { clock, evicted, start } = script(3)
  const [working, idle, idlest] = [await start('working'), await start('idle'), await start('idlest')]
  idlest.awaitClient()
  clock.advance(1_000)
  idle.awaitClient()
  working.awaitClient()
  working.resume()
  clock.advance(2 * IDLE_MS)
  assert.equal(evicted, [], 'nobody waits')
  const next = start('next')
  clock.advance(1_000)
  await next
  assert.equal(evicted, ['idlest'])
  void start('second')
  void start('third')
  clock.advance(2 * IDLE_MS)
  assert.equal(evicted, ['idlest', 'idle'], 'the others do not wait for their clients')
})

admission('a slow client that makes progress is not evicted', async () => {
  const { clock, evicted, start } = script(1)
  const slow = await start('slow')
  void start('next')
  for (let i = 0; i < 3; i++) {
    slow.awaitClient()
    clock.advance(IDLE_MS - 1)
  }
  assert.equal(evicted, [])
  clock.advance(1_000)
  assert.equal(evicted, ['slow'])
})

admission('a full queue refuses, and an aborted request leaves the queue', async () => {
  const { clock, start } = script(1)
  const running = await start('running')
  const abort = new AbortController()
  const aborted = start('aborted', abort.signal).catch((reason: unknown) => reason)
  const waiting = start('waiting')
  assert.ok(CairnError.is(await start('refused').catch((error: unknown) => error), 'BUSY'))
  abort.abort('gone')
  assert.is(await aborted, 'gone')
  running.awaitClient()
  clock.advance(2 * IDLE_MS)
  await waiting
})

admission('a client that has paused before may be idle for longer', async () => {
  const { clock, evicted, start } = script(1)
  const slow = await start('slow')
  slow.awaitClient()
  clock.advance(3_000)
  slow.resume()
  slow.awaitClient()
  const waiting = start('next')
  clock.advance(11_000)
  assert.equal(evicted, [])
  clock.advance(2_000)
  assert.equal(evicted, ['slow'])
  await waiting
})

admission.run()
