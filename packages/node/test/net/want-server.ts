import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createSemaphore } from '../../src/base/semaphore.ts'
import { type Session, serverBudgets } from '../../src/net/bulk-session.ts'
import { startWant } from '../../src/net/want-server.ts'
import { many, until } from '../support/peers.ts'

const MIB = 1024 * 1024

test('a requester that goes away during a transfer leaves none of the memory taken', async () => {
  const block = new Uint8Array(MIB)
  const gone = new AbortController()
  const memory = createSemaphore(4 * MIB)
  const session = {
    from: 'laptop',
    wants: new Map(),
    budgets: { ...serverBudgets(), pulling: memory },
    server: {
      sizes: async (_: unknown, keys: readonly unknown[]) => keys.map(() => MIB),
      read: async () => ({ bytes: block, proofs: [] })
    },
    channel: {
      gone: gone.signal,
      async send() {
        gone.abort()
        throw new Error('the connection is closed')
      }
    }
  } as unknown as Session
  startWant(session, { type: 'pull', id: 1, keys: many(3, 8).map(({ key }) => key) })
  await until(() => session.wants.size === 0, 'the request has ended')
  let isFree = false
  void memory.take(4 * MIB).then(() => {
    isFree = true
  })
  await new Promise(setImmediate)
  assert.ok(isFree)
})

test.run()
