import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { CairnError, KEYS_BUCKET } from '@cairn/core'
import type { Buckets, Files } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createKeyRing, type KeyRequest, type KeyRing } from '../../src/s3/access-keys.ts'
import { createMemoryBuckets, createMemoryFiles } from '../support/memory.ts'

function createNetwork() {
  const secret = randomBytes(32)
  const files = createMemoryFiles()
  const buckets = createMemoryBuckets()
  const clock = { ms: 1_000_000 }
  const seal = (bytes: Uint8Array): Uint8Array => {
    const nonce = randomBytes(12)
    const cipher = createCipheriv('aes-256-gcm', secret, nonce)
    return Buffer.concat([nonce, cipher.update(bytes), cipher.final(), cipher.getAuthTag()])
  }
  const open = (bytes: Uint8Array): Uint8Array => {
    const decipher = createDecipheriv('aes-256-gcm', secret, bytes.subarray(0, 12))
    decipher.setAuthTag(bytes.subarray(-16))
    return Buffer.concat([decipher.update(bytes.subarray(12, -16)), decipher.final()])
  }
  const node = (own = buckets, isInMajority = () => false): KeyRing =>
    createKeyRing({
      files,
      buckets: own,
      seal,
      open,
      isInMajority,
      now: () => 1e9 - clock.ms,
      monotonicMs: () => clock.ms
    })
  return { files, buckets, clock, node }
}

async function readAll(files: Files, cid: Parameters<Files['get']>[0]): Promise<string> {
  const parts: Uint8Array[] = []
  for await (const part of files.get(cid)) parts.push(part)
  return Buffer.concat(parts).toString('latin1')
}

const keys = suite('createKeyRing')

keys('a bucket whose root is lost does not prevent a new key', async () => {
  const { files, buckets } = createNetwork()
  await buckets.create('lost')
  const encrypted = () => Promise.reject(new CairnError('NO_PROVIDER', 'no node has the root'))
  const same = (bytes: Uint8Array) => bytes
  const options = { files, seal: same, open: same, hasOtherReaders: () => true }
  const ring = createKeyRing({ ...options, buckets: { ...buckets, encrypted } })
  const { id, secret } = await ring.add()
  assert.is((await ring.find(id))?.secret, secret)
})

keys('a key that has not changed is not fetched again after a pause', async () => {
  const { clock, node, files } = createNetwork()
  const ring = node()
  const { id, secret } = await ring.add()
  await ring.find(id)
  clock.ms += 60_000
  files.get = () => {
    throw new Error('the key was fetched again')
  }
  assert.is((await ring.find(id))?.secret, secret)
})

keys('a key works on every node at once, and stops working soon after removal', async () => {
  const { clock, node, buckets } = createNetwork()
  const [one, other] = [node(), node()]
  assert.equal(await one.list(), [])
  assert.is(await one.find('CK000000000000000000'), undefined)
  await buckets.create('photos')
  const key = await one.add({ buckets: ['photos'], readOnly: true })
  assert.equal(await other.find(key.id), key)
  assert.equal([key.buckets, key.readOnly], [['photos'], true])
  assert.equal(await other.list(), [key])
  assert.is(await one.remove(key.id), true)
  assert.is(await one.remove(key.id), false)
  assert.is(await one.find(key.id), undefined)
  clock.ms += 10_001
  assert.is(await other.find(key.id), undefined)
})

keys('without a quorum, a node accepts known keys for at most an hour', async () => {
  const { clock, node, buckets } = createNetwork()
  const key = await node().add()
  let requested = 0
  const apart: Buckets = {
    ...buckets,
    get: async (name, id, options) => {
      if (options?.known === true) return await buckets.get(name, id)
      if (requested++ === 0) return undefined
      throw new CairnError('TOO_FEW_REPLICAS', 'nobody answers')
    }
  }
  const alone = node(apart)
  for (let seconds = 0; seconds < 3_600; seconds += 2) {
    assert.equal(await alone.find(key.id), key)
    clock.ms += 2_000
  }
  assert.ok(requested > 0 && requested <= 3_600 / 5, `${requested} times`)
  clock.ms += 5_000
  assert.is(await alone.find(key.id).catch((error: CairnError) => error.code), 'TOO_FEW_REPLICAS')
  assert.is(
    await node(apart)
      .find(key.id)
      .catch((error: CairnError) => error.code),
    'TOO_FEW_REPLICAS',
    'a restart grants no new hour'
  )
  assert.equal(await node(apart, () => true).find(key.id), key, 'a node in the majority is not cut off')
})

keys('nodes that start together create one first key, which is never re-created', async () => {
  const { node } = createNetwork()
  const nodes = [node(), node(), node()]
  await Promise.all(nodes.map((each) => each.begin()))
  const [first, ...others] = await node().list()
  assert.ok(first)
  assert.equal(others, [])
  await node().remove(first.id)
  await node().begin()
  assert.equal(await node().list(), [])
})

keys('stored keys reveal no secret', async () => {
  const { node, files, buckets } = createNetwork()
  const { id, secret } = await node().add()
  const object = await buckets.get(KEYS_BUCKET, id)
  assert.ok(object)
  const text = await readAll(files, object.cid)
  assert.not.match(text, secret)
  assert.not.match(text, 'readOnly')
  assert.is(files.held(), 0)
})

keys('a key for a missing bucket is refused', async () => {
  const { node } = createNetwork()
  try {
    await node().add({ buckets: ['typo'] })
    assert.unreachable()
  } catch (error) {
    assert.is((error as { code?: string }).code, 'NOT_FOUND')
  }
})

keys('a key with a new kind of limit is invisible to nodes of 0.1.0', async () => {
  const { node, buckets } = createNetwork()
  const limited = [await node().add({ noDelete: true }), await node().add({ prefix: 'logs/' })]
  // Those nodes look a key up by its id, and list the entries without a prefix.
  const { entries } = await buckets.page(KEYS_BUCKET, { limit: 9 })
  assert.equal(
    entries.map((entry) => 'key' in entry && entry.key),
    ['begun']
  )
  assert.is((await node().list()).length, 2)
  for (const key of limited) {
    assert.equal(await node().find(key.id), key)
    assert.ok(await node().remove(key.id))
    assert.is(await node().find(key.id), undefined)
  }
})

keys('a key for objects or with a policy is invisible to nodes of 0.5.0', async () => {
  const { node, buckets } = createNetwork()
  const policy = JSON.stringify({ Statement: { Effect: 'Allow', Action: 's3:*', Resource: '*' } })
  for (const request of [
    { objectsOnly: true, lifetimeMs: 60_000 },
    { policy, id: 'app', secret: 'password' }
  ]) {
    const key = await node().add(request)
    assert.equal(await node().find(key.id), key)
    const { entries } = await buckets.page(KEYS_BUCKET, { prefix: '\0key', limit: 9 })
    assert.equal(
      entries.map((entry) => 'key' in entry && entry.key),
      [`\0key4\0${key.id}`]
    )
    assert.ok(await node().remove(key.id))
  }
  for (const [request, message] of [
    [{ policy, readOnly: true }, 'cannot have other limits'],
    [{ policy: policy.replace('s3:*', 's3:Typo') }, 'no action "s3:Typo"'],
    [{ policy: policy.replace('"Effect"', '"Principal":"*","Effect"') }, 'has "Principal"']
  ] as const)
    assert.match(await node().add(request).then(String, String), message)
  assert.equal(await node().list(), [])
})

keys('a key that expires is invisible to nodes of 0.2.0, and is refused once it has expired', async () => {
  const { node, buckets, clock } = createNetwork()
  const one = node()
  const imported = { id: 'app', secret: 'pass word', lifetimeMs: 1_000, label: 'photo app' }
  for (const key of [await one.add({ lifetimeMs: 1_000 }), await one.add(imported)]) {
    for (const entry of [key.id, `\0key2\0${key.id}`]) assert.not.ok(await buckets.get(KEYS_BUCKET, entry))
    assert.equal(await one.find(key.id), { ...key, expiresMs: key.createdMs + 1_000 })
  }
  clock.ms -= 1_000 // the wall clock of this network runs against the monotonic one
  for (const find of [one.find, one.findLastKnown])
    assert.match(String(await find?.('app').catch(({ message }: Error) => message)), /expired at 1970/)
  assert.equal(
    await one.add(imported),
    (await one.list()).find(({ label }) => label === 'photo app')
  )
  assert.ok(await one.remove('app'))
})

keys('a new label does not restore a key that was revoked meanwhile', async () => {
  const { node, buckets } = createNetwork()
  const { id } = await node().add()
  const change: Buckets['change'] = async (...request) => {
    await node().remove(id)
    return await buckets.change(...request)
  }
  const labelled = node({ ...buckets, change }).setLabel(id, 'app')
  assert.is(await labelled.catch((error: CairnError) => error.code), 'NOT_FOUND')
  assert.equal(await node().list(), [])
})

keys('an imported key keeps its id and secret, and never replaces another key', async () => {
  const { node } = createNetwork()
  const refusal = (request: KeyRequest) =>
    node()
      .add(request)
      .then(
        () => 'none',
        ({ message }: Error) => message
      )
  const own = await node().add()
  for (const id of ['minioadmin', 'begun', 'GK31c2f218a2e44f485b94239e']) {
    const key = await node().add({ id, secret: 'pass word/+é' })
    assert.equal(await node().add({ id, secret: 'pass word/+é' }), key)
    assert.is((await node().find(id))?.secret, 'pass word/+é')
    assert.match(await refusal({ id, secret: 'another secret' }), /exists/)
  }
  assert.match(await refusal({ id: own.id, secret: own.secret, noDelete: true }), /exists/)
  assert.match(await refusal({ id: 'private/a', secret: own.secret }), /not a valid access key id/)
  assert.match(await refusal({ id: 'app', secret: 'short' }), /secret is not valid/)
  assert.match(await refusal({ id: 'app' }), /both/)
  for (const prefix of ['', '/logs', 'logs/*']) assert.match(await refusal({ prefix }), /not a valid prefix/)
  assert.is((await node().list()).length, 4)
})

keys.run()
