import type { PeerId } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import { streamPair } from '@libp2p/utils'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRpc } from '../../src/net/rpc.ts'
import { codeOf, openPair, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const rpc = suite('RPC')

const bytesOf = (text: string) => new TextEncoder().encode(text)
const textOf = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes)

rpc(
  'requests are dispatched by subject, and an unknown subject gives undefined',
  scoped(async (use) => {
    const responderOf = (subject: string) =>
      subject === 'echo'
        ? async (from: string, content: Uint8Array) => bytesOf(`${from} ${textOf(content)}`)
        : undefined
    const { server, client } = use(await openPair({ server: { responderOf } }))
    const answers = ['one', 'two'].map((text) => client.transport.ask(server.id, 'echo', bytesOf(text)))
    assert.equal((await Promise.all(answers)).map(textOf), [`${client.id} one`, `${client.id} two`])
    assert.is(await client.transport.ask(server.id, 'other', bytesOf('one')), undefined)
    const long = new Uint8Array(1024 * 1024)
    const answer = await client.transport.ask(server.id, 'echo', long.subarray(100))
    assert.ok((answer?.length ?? 0) > long.length - 100)
  })
)

rpc(
  'a request fails when the peer stops or its handler throws',
  scoped(async (use) => {
    let requested = 0
    const responderOf = (subject: string) => () => {
      requested++
      return subject === 'fail' ? Promise.reject(new Error('no')) : new Promise<never>(() => {})
    }
    const { server, client } = use(await openPair({ server: { responderOf } }))
    assert.is(await codeOf(client.transport.ask(server.id, 'fail', bytesOf('x'))), 'UNREACHABLE')
    const waiting = codeOf(client.transport.ask(server.id, 'never', bytesOf('x')))
    await until(() => requested === 2, 'it was asked')
    await server.transport.close()
    assert.is(await waiting, 'UNREACHABLE')
  })
)

rpc('consecutive requests share a stream', async () => {
  const echo = async (_: PeerId, content: Uint8Array) => content
  const server = createRpc({
    connection: () => Promise.reject(new Error('it asks nobody')),
    responderOf: () => echo
  })
  let opened = 0
  const newStream = async () => {
    opened++
    const [here, there] = await streamPair()
    void server.answer('client' as PeerId, there)
    return here
  }
  const connection = { newStream } as unknown as Connection
  const { ask } = createRpc({ connection: async () => connection, responderOf: () => undefined })
  const requested = (text: string) => ask('server' as PeerId, 'echo', bytesOf(text))
  assert.equal((await Promise.all(['one', 'two'].map(requested))).map(textOf), ['one', 'two'])
  assert.is(textOf(await requested('three')), 'three')
  assert.is(textOf(await requested('four')), 'four')
  assert.is(opened, 2)
})

rpc.run()
