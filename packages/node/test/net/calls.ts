import { randomBytes } from 'node:crypto'
import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCalls } from '../../src/net/calls.ts'
import type { ScheduledChannel } from '../../src/net/scheduled-channel.ts'
import { eventually } from '../support/nodes.ts'
import { codeOf, openPair, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const calls = suite('calls on a lane')

const ONE = Uint8Array.of(1)

calls(
  'a lane answers out of order, and reports unknown subjects, failed handlers and a peer that stops',
  scoped(async (use) => {
    const responders: Record<string, (from: PeerId, content: Uint8Array) => Promise<Uint8Array>> = {
      echo: async (_, content) => content,
      fail: () => Promise.reject(new Error('no')),
      never: () => new Promise(() => {})
    }
    const { server, client } = use(
      await openPair({ server: { responderOf: (subject) => responders[subject] } })
    )
    const call = (subject: string, content: Uint8Array = ONE) =>
      client.transport.call(server.id, subject, content)
    assert.equal(Buffer.from((await call('echo')) ?? []), Buffer.from(ONE), 'before the lane is open')
    await until(() => client.transport.tlsChannels().dialled === 1, 'the lane is open')
    const waiting = codeOf(call('never'))
    const large = randomBytes(1024 * 1024)
    assert.ok(large.equals((await call('echo', large)) ?? ONE))
    assert.is(await call('other'), undefined)
    assert.is(await codeOf(call('fail')), 'UNREACHABLE')
    await server.transport.close()
    assert.is(await waiting, 'UNREACHABLE')
  })
)

calls('a lane that takes requests and answers none is bypassed, and then closed', async () => {
  const gone = new AbortController()
  const channel = {
    sentBytes: 0,
    receivedBytes: 0,
    gone: gone.signal,
    send: async () => void channel.sentBytes++,
    fill: () => new Promise(() => {}),
    abort: (reason: Error) => gone.abort(reason)
  }
  const { call, close } = createCalls({
    open: async () => channel as unknown as ScheduledChannel,
    pathGeneration: () => 0,
    isReporting: () => false,
    isDistant: () => false,
    onFetchProgress() {},
    rejected() {},
    stallMs: 200,
    fallback: async () => ONE
  })
  const outcomes: Promise<string>[] = []
  await eventually(async () => {
    outcomes.push(codeOf(call('peer' as PeerId, 'echo', ONE)))
    return gone.signal.aborted
  }, 'the lane is closed although requests continue')
  close()
  const codes = await Promise.all(outcomes.slice(0, -1))
  assert.equal([codes[0], codes[1]], ['resolved', 'UNREACHABLE'])
})

calls('a peer that turns out to be near gets a lane outside the control connection', async () => {
  const opened: (boolean | undefined)[] = []
  const distances = [true, true, false, false]
  const { call, close } = createCalls({
    open: (_, { isSmall }) => new Promise(() => opened.push(isSmall)),
    pathGeneration: () => 0,
    isReporting: () => false,
    isDistant: () => distances.shift() === true,
    onFetchProgress() {},
    rejected() {},
    stallMs: 200,
    fallback: async () => ONE
  })
  for (const _ of [...distances]) await call('peer' as PeerId, 'echo', ONE)
  close()
  assert.equal(opened, [true, false])
})

calls.run()
