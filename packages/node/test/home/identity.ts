import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { cryptoOf, identityFromSeed, isPeerId, openIdentity } from '../../src/home/identity.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const identity = suite('identity')

identity(
  'only the signatures that a node made verify as its own',
  scoped(async (use) => {
    const tmp = use(await temporary())
    const one = await openIdentity(join(tmp.path, 'one'))
    const two = await openIdentity(join(tmp.path, 'two'))
    const bytes = randomBytes(100)
    const signature = cryptoOf(one).sign(bytes)
    const { verify } = cryptoOf(two)
    assert.is(signature.length, 64)
    assert.ok(verify(one.id, bytes, signature))
    assert.ok(verify(one.id, bytes, signature), 'as remembered')
    assert.ok(await one.privateKey.publicKey.verify(bytes, signature), 'libp2p agrees')
    assert.not.ok(verify(two.id, bytes, signature))
    assert.not.ok(verify(one.id, randomBytes(100), signature))
    assert.not.ok(verify(one.id, Buffer.concat([signature.subarray(63), bytes]), signature.subarray(0, 63)))
    assert.not.ok(verify(one.id, bytes, randomBytes(64)))
    assert.not.ok(verify(one.id, bytes, new Uint8Array()))
    assert.not.ok(verify('nobody' as PeerId, bytes, signature))
  })
)

identity('only Ed25519 peer ids are accepted', () => {
  assert.ok(isPeerId('12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ'))
  for (const text of ['', '12D3KooW', 'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N'])
    assert.not.ok(isPeerId(text), text)
})

identity('a seed gives the key from RFC 8032', () => {
  const seed = Buffer.from('9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60', 'hex')
  const { privateKey } = identityFromSeed(seed)
  const key = 'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a'
  assert.is(Buffer.from(privateKey.publicKey.raw).toString('hex'), key)
  assert.is(Buffer.from(privateKey.raw).toString('hex'), seed.toString('hex') + key)
})

identity.run()
