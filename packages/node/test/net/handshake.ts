import { type CairnError, oneOf, optional, type PeerId, struct, union } from '@cairn/core'
import { streamPair } from '@libp2p/utils'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { defineHandshake, networkCodec, ROLES, refusalCodec } from '../../src/net/handshake.ts'
import { codeOf } from '../support/peers.ts'

const BYTES_MAX = 1_000
const network = newNetwork({ open: true })
const peer = 'peer' as PeerId
const context = {
  self: peer,
  peer,
  credentials: network,
  addresses: [],
  signal: new AbortController().signal
}

/** A handshake in which each side sends an opening. */
const handshakeOf = (version: number) =>
  defineHandshake({
    protocol: '/test',
    version,
    bytesMax: BYTES_MAX,
    messages: union(
      {
        opening: struct({ role: oneOf(ROLES), network: optional(networkCodec) }),
        welcome: struct({}),
        refusal: refusalCodec(['version'])
      },
      { opening: 1, welcome: 2, refusal: 3 }
    ),
    async dial({ send, receive }, role) {
      await send({ type: 'opening', role, network: network.id })
      await receive('welcome')
      return { network, addresses: [] }
    },
    listen: ({ send }) => send({ type: 'welcome' })
  })

/** The dialler gets a valid welcome and unsolicited bytes before its first read. */
async function receiveWith(extraBytes: number): Promise<string> {
  const [here, there] = await streamPair()
  const arrived = Promise.withResolvers<void>()
  const late = defineHandshake({
    protocol: '/test',
    version: 1,
    bytesMax: BYTES_MAX,
    messages: union({ welcome: struct({}) }, { welcome: 2 }),
    dial: ({ receive }) =>
      arrived.promise.then(() => receive('welcome')).then(() => ({ network, addresses: [] })),
    listen: async () => {}
  })
  const result = codeOf(late.initiate(there, context, 'control'))
  let bytes = 0
  there.addEventListener('message', ({ data }) => {
    bytes += data.byteLength
    if (bytes > extraBytes) arrived.resolve()
  })
  here.send(Uint8Array.of(3, 0, 1, 2))
  here.send(new Uint8Array(extraBytes))
  try {
    return await result
  } finally {
    for (const stream of [here, there]) stream.abort(new Error('over'))
  }
}

const handshake = suite('handshake skeleton')

handshake('no more than twice the message limit is buffered', async () => {
  assert.is(await receiveWith(BYTES_MAX), 'resolved')
  assert.is(await receiveWith(2 * BYTES_MAX), 'UNREACHABLE')
})

handshake('another protocol version is refused with both versions named', async () => {
  const [here, there] = await streamPair()
  const errorOf = (work: Promise<unknown>) =>
    work.then(
      () => assert.unreachable(),
      (error) => error
    ) as Promise<CairnError>
  const [newer, older] = await Promise.all([
    errorOf(handshakeOf(4).initiate(here, context, 'control')),
    errorOf(handshakeOf(3).accept(there, context, () => {}))
  ])
  for (const stream of [here, there]) stream.abort(new Error('over'))
  assert.equal([newer.code, older.code], ['WRONG_VERSION', 'WRONG_VERSION'])
  assert.match(older.message, /version 4.*version 3/)
  assert.match(newer.message, /version 3.*version 4/)
  assert.match(older.hint ?? '', 'this machine')
  assert.match(newer.hint ?? '', 'other machine')
})

handshake.run()
