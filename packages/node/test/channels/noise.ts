import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { MessageStream, SecuredConnection } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lowCopyNoise, patchConnection, withCachedSignature } from '../../src/channels/noise.ts'

type Components = Parameters<ReturnType<typeof lowCopyNoise>>[0]

async function encrypter(make = lowCopyNoise()) {
  const privateKey = await generateKeyPair('Ed25519')
  const silent = Object.assign(() => {}, { enabled: false, error() {}, trace() {}, newScope: () => silent })
  const components = {
    privateKey,
    peerId: peerIdFromPrivateKey(privateKey),
    logger: { forComponent: () => silent },
    upgrader: { getStreamMuxers: () => new Map() }
  }
  return make(components as unknown as Components)
}

async function pair(make = lowCopyNoise()): Promise<SecuredConnection[]> {
  const [here, there] = multiaddrConnectionPair()
  const [one, other] = await Promise.all([encrypter(), encrypter(make)])
  return await Promise.all([one.secureOutbound(here), other.secureInbound(there)])
}

function errorOf(connection: MessageStream): unknown {
  const { decoder } = connection as unknown as { decoder: { lengthDecoder(bytes: Uint8Array): number } }
  try {
    return decoder.lengthDecoder(new Uint8Array(1))
  } catch (error) {
    return error
  }
}

const frugal = suite('noise')

frugal('messages of all lengths arrive intact, without creating an error for each', async () => {
  const [from, to] = (await pair()) as [SecuredConnection, SecuredConnection]
  const lengths = [1, 2, 255, 256, 70_000, 3]
  const wanted = lengths.reduce((sum, length) => sum + length, 0)
  const came: number[] = []
  const all = new Promise<void>((resolve) => {
    to.connection.addEventListener('message', ({ data }) => {
      came.push(...data.subarray())
      if (came.length === wanted) resolve()
    })
  })
  for (const length of lengths) from.connection.send(new Uint8Array(length).fill(length % 251))
  await all
  assert.equal(
    came,
    lengths.flatMap((length) => Array(length).fill(length % 251))
  )
  const { encrypt } = from.connection as unknown as { encrypt(bytes: Uint8Array): Iterable<Uint8Array> }
  assert.is([...encrypt.call(from.connection, new Uint8Array(100))].length, 1, 'TCP sends a message at once')
  const error = errorOf(to.connection)
  assert.ok(error instanceof RangeError)
  assert.is(errorOf(to.connection), error)
  for (const { connection } of [from, to]) connection.abort(new Error('over'))
})

frugal('the unpatched library agrees on the same keys', async () => {
  const [from, to] = (await pair(noise())) as [SecuredConnection, SecuredConnection]
  const came = new Promise<Uint8Array>((resolve) => {
    to.connection.addEventListener('message', ({ data }) => resolve(data.subarray()))
  })
  from.connection.send(Uint8Array.of(1, 2, 3))
  assert.equal([...(await came)], [1, 2, 3])
  for (const { connection } of [from, to]) connection.abort(new Error('over'))
})

frugal('a cached signature is never returned for other bytes', async () => {
  const key = await generateKeyPair('Ed25519')
  const once = withCachedSignature(key)
  for (const text of ['one', 'one', 'other', 'one']) {
    const bytes = new TextEncoder().encode(text)
    assert.ok(await key.publicKey.verify(bytes, await once.sign(bytes)), text)
  }
})

frugal('a connection without the patched internals is used as it is', () => {
  for (const connection of [{}, { decoder: Object.freeze({}) }]) {
    const secured = { connection: Object.freeze(connection) } as SecuredConnection
    assert.is(patchConnection(secured).connection, connection)
  }
})

frugal.run()
