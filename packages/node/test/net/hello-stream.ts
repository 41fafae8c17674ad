import { CairnError, type PeerId, struct, u8, u16, union } from '@cairn/core'
import { streamPair } from '@libp2p/utils'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { helloStreamOf } from '../../src/net/hello-stream.ts'
import { codeOf } from '../support/peers.ts'

const BYTES_MAX = 1_000
const codec = struct({ version: u16, hello: union({ opening: struct({ value: u8 }) }, { opening: 1 }) })

/** Sends a valid opening and unsolicited bytes before the first read. */
async function receiveWith(extraBytes: number): Promise<string> {
  const [here, there] = await streamPair()
  const peer = { peer: 'peer' as PeerId, signal: new AbortController().signal }
  const errorOf = () => new CairnError('FORBIDDEN', 'refused')
  const format = { codec, version: 1, bytesMax: BYTES_MAX, errorOf }
  const receiver = helloStreamOf(there, peer, format)
  const arrived = Promise.withResolvers<void>()
  let bytes = 0
  there.addEventListener('message', ({ data }) => {
    bytes += data.byteLength
    if (bytes > extraBytes) arrived.resolve()
  })
  await helloStreamOf(here, peer, format).send({ type: 'opening', value: 1 })
  here.send(new Uint8Array(extraBytes))
  await arrived.promise
  try {
    return await codeOf(receiver.receive('opening'))
  } finally {
    for (const stream of [here, there]) stream.abort(new Error('over'))
  }
}

const hello = suite('handshake framing')

hello('no more than twice the message limit is buffered', async () => {
  assert.is(await receiveWith(BYTES_MAX), 'resolved')
  assert.is(await receiveWith(2 * BYTES_MAX), 'UNREACHABLE')
})

hello.run()
