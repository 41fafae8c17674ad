/**
 * Calls every method of the client once, in any runtime. The library is passed in, so that the packed builds
 * can be tested. The tour fails if it misses a method. It stops the node at the end.
 */
import type * as Library from '@cairn/client'
import type { Bucket, Client } from '@cairn/client'

type Cairn = typeof Library

function same(actual: unknown, expected: unknown): void {
  const [a, b] = [actual, expected].map((value) => JSON.stringify(value))
  if (a !== b) throw new Error(`expected ${b}, got ${a}`)
}

const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'no error',
    (error: { code?: string }) => error.code ?? String(error)
  )

/** Wraps an API so that `uncalled` holds the paths of the methods that were not called yet. */
function recorded<T extends object>(api: T, path: string, uncalled: Set<string>): T {
  const entries = Object.entries(api).map(([name, member]) => {
    const id = `${path}.${name}`
    if (typeof member !== 'function') return [name, recorded(member, id, uncalled)]
    uncalled.add(id)
    const call = (...args: unknown[]): unknown => {
      uncalled.delete(id)
      return member(...args)
    }
    return [name, call]
  })
  return Object.fromEntries(entries)
}

export async function tour(cairn: Cairn, options: { url: string; token: string }): Promise<string> {
  const uncalled = new Set<string>()
  const secrets = [cairn.secretOf(cairn.phraseOf(cairn.newSeed()))]
  const client = recorded(cairn.createClient({ ...options, secrets }), 'client', uncalled)
  await files(client)
  await names(client)
  await keys(recorded(client.bucket('plain'), 'bucket', uncalled), false)
  await keys(client.bucket('encrypted'), true)
  await undo(client)
  await encryption(cairn, client, options)
  await access(client)
  await health(client)
  await client.admin.stop()
  same([...uncalled], [])
  return 'the tour is complete'
}

async function files(client: Client): Promise<void> {
  const large = Uint8Array.from({ length: 3_000_000 }, (_, i) => i % 251)
  const { cid } = await client.put(new Blob([large]), {
    digests: ['md5', 'sha1', 'sha256', 'sha512']
  })
  same(
    (await (await client.get(cid)).bytes()).every((byte, i) => byte === large[i]),
    true
  )
  same((await client.stat(cid)).size, large.length)
  const digest = `sha256:${(await client.content.digests(cid))[0]?.digests?.sha256}`
  same((await client.content.find(digest)).length, 1)
  same(await codeOf(client.put('x', { expect: digest })), 'DIGEST_MISMATCH')
  const other = await client.put('blake', { hash: 'blake3' })
  const block = await client.getBlock(other.cid)
  same(new TextDecoder().decode(block), 'blake')
  client.content.release(block)

  const tree = await client.putDir([{ path: 'a/b.txt', content: 'b' }])
  same(
    (await client.ls(tree.cid)).map(({ name }) => name),
    ['a']
  )
  same(
    (await client.walk(tree.cid)).map(({ path }) => path.join('/')),
    ['', 'a', 'a/b.txt']
  )
  same(`${(await client.putDir(client.content.getTree(tree.cid))).cid}`, `${tree.cid}`)
  same(`${(await client.car.import(await client.car.export(tree.cid))).cid}`, `${tree.cid}`)
  same(await (await client.get(await client.content.locate(`${tree.cid}/a/b.txt`))).text(), 'b')
  const { url, untilMs } = await client.link(other.cid, { lifetimeMs: 3_600_000 })
  same([await (await fetch(url)).text(), untilMs <= Date.now() + 3_600_000], ['blake', true])

  await client.pins.add(other.cid, { name: 'again' })
  same(await client.pins.addAll([{ root: other.cid, name: 'batch' }]), 1)
  same(await client.pins.rmAll(client.pins.list({ name: 'batch' })), 1)
  await client.pins.rm(other.cid, { all: true })
  same(
    (await client.pins.list()).some((pin) => pin.root.equals(other.cid)),
    false
  )
}

async function names(client: Client): Promise<void> {
  const [first, second] = [await client.put('first'), await client.put('second')]
  await client.refs.set('story', first.cid)
  await client.refs.set('story', second.cid, { ifMatch: first.cid })
  same(await (await client.get('story')).text(), 'second')
  same((await client.refs.get('story', { latest: true })).sequence, 2)
  same((await client.refs.list({ name: 'story' })).length, 1)
  same(`${(await client.refs.resolve('story@1')).root}`, `${first.cid}`)
  same(`${await client.content.place('story')}`, `${second.cid}`)
  same((await client.content.resolve('story')).ref?.name, 'story')
  same((await client.content.nameState('story'))?.encrypted, false)
  same(await client.content.encrypts({ ref: 'story' }), false)
  same(await client.kept('never'), undefined)
  same((await client.refs.owners()).includes(await client.refs.owner()), true)
  for await (const { sequence } of client.refs.watch('story')) {
    same(sequence, 2)
    break
  }
  same((await client.refs.history('story')).length, 2)
  same(await client.refs.diff('story'), [{ path: '', what: 'changed' }])
  await client.refs.set('draft', first.cid)
  await client.refs.set('draft', second.cid)
  same((await client.refs.rollback('draft')).type, 'state')
  same(await client.has(first.cid), true)

  await client.mirrors.waitFor(await client.mirrors.add('story'))
  same((await client.mirrors.get('story')).name, 'story')
  same((await client.mirrors.list()).length, 1)
  await client.mirrors.promote('story', { name: 'sequel' })
  same(await (await client.get('sequel')).text(), 'second')
  await client.mirrors.add('sequel')
  await client.mirrors.rm('sequel')
  await client.refs.rm('story')
  same(await codeOf(client.get('story')), 'NOT_FOUND')
}

async function keys(bucket: Bucket, encrypt: boolean): Promise<void> {
  same(await bucket.create({ encrypt }), true)
  await bucket.put('a/1', 'one')
  same(await codeOf(bucket.put('a/1', 'two', { ifNoneMatch: '*' })), 'PRECONDITION_FAILED')
  same(await (await bucket.get('a/1'))?.text(), 'one')
  same(
    (await bucket.list({ prefix: 'a/' })).map(({ key }) => key),
    ['a/1']
  )
  same((await bucket.watch({ prefix: 'a/' }).next()).value?.key, 'a/1')
  // A quota needs a node that can read the bucket.
  if (encrypt) same(await codeOf(bucket.setQuota({ objects: 1 })), 'WRONG_SECRET')
  else {
    await bucket.setQuota({ objects: 1 })
    same(await codeOf(bucket.put('a/2', 'two')), 'QUOTA_EXCEEDED')
    same((await bucket.usage()).bytes, 3)
  }
  await bucket.rm('a/1')
  same(await bucket.info('a/1'), undefined)
}

async function undo(client: Client): Promise<void> {
  const bucket = client.bucket('plain')
  await bucket.setQuota({})
  await bucket.put('b/1', 'one')
  same((await client.trash.move('plain', [{ path: 'b/', to: 'c/' }])).objects, 1)
  const { entry } = await client.trash.delete('plain', ['c/'])
  same(await bucket.info('c/1'), undefined)
  same(entry && (await client.trash.restore(entry)).restored, 1)
  same(await (await bucket.get('c/1'))?.text(), 'one')
  const { etag: ifMatch } = await bucket.put('c/2', 'two', { asPath: true, ifNoneMatch: '*' })
  same(await codeOf(bucket.put('c', 'a file', { asPath: true, ifNoneMatch: '*' })), 'PRECONDITION_FAILED')
  same(await codeOf(client.bucket('absent').put('a', 'a file', { asPath: true })), 'NOT_FOUND')
  same(await codeOf(client.trash.delete('plain', [{ path: 'c/1', ifMatch }])), 'PRECONDITION_FAILED')
  const retained = await client.trash.retainFiles('plain', [{ path: 'c/2', ifMatch }])
  same([retained.entry?.label, (await bucket.info('c/2'))?.etag], ['c/2 (overwritten)', ifMatch])
  await client.put('unwanted', { ref: 'unwanted' })
  same((await client.trash.retainRoots({ names: [await client.refs.get('unwanted')], pins: [] })).objects, 1)
  const removed = await client.trash.remove({ names: [await client.refs.get('unwanted')], pins: [] })
  same((await client.trash.list())[0]?.id, removed.id)
  for (const { id } of await client.trash.list()) await client.trash.purge(id)
  same(await client.trash.list(), [])
  same(await client.admin.locks.list(), [])
  same(await codeOf(client.admin.locks.lift('nobody')), 'BAD_REQUEST')
  same((await client.admin.salvage(await client.refs.get('plain'))).objects, [])
}

async function encryption(
  cairn: Cairn,
  client: Client,
  options: { url: string; token: string }
): Promise<void> {
  const { cid } = await client.put('private', { encrypt: true })
  same(await client.content.isEncrypted(cid), true)
  same(await (await client.get(cid)).text(), 'private')
  const link = await client.share(cid)
  const guest = cairn.createClient({ ...options, secrets: [link.secret] })
  same(await (await guest.get(link.cid)).text(), 'private')
  same(await codeOf(client.link(cid, { server: 'files' })), 'BAD_REQUEST')
  const parts = cairn.parseLink((await client.link(cid, { server: 'https://files.example/' })).url)
  const recipient = cairn.createClient({ ...options, secrets: parts ? [parts.secret] : [] })
  same(
    [parts?.server, await (await recipient.get(`${parts?.cid}`)).text()],
    ['https://files.example', 'private']
  )

  const owner = cairn.createClient({ ...options, key: await cairn.refKey(cairn.newSeed()) })
  await owner.put('signed', { ref: { name: 'mine' } })
  same(await (await owner.get('mine')).text(), 'signed')
}

async function access(client: Client): Promise<void> {
  await client.admin.tokens.rm((await client.admin.tokens.add({ may: ['put'] })).id)
  same(await client.admin.tokens.list(), [])
  const s3Key = await client.admin.s3Keys.add()
  await client.admin.s3Keys.setLabel(s3Key.id, 'app')
  same((await client.admin.s3Keys.list())[0]?.label, 'app')
  await client.admin.s3Keys.rm(s3Key.id)
  same(await client.admin.s3Keys.list(), [])
  await client.admin.origins.rm(await client.admin.origins.add('https://example.org'))
  same((await client.admin.origins.list()).includes('https://example.org'), false)
  const { cid } = await client.put('unwanted')
  await client.admin.refused.add([cid])
  same((await client.admin.refused.list()).length, 1)
  await client.admin.refused.rm([cid])
  same((await client.admin.page()).startsWith('http'), true)
  same((await client.invite()).length > 40, true)
}

async function health(client: Client): Promise<void> {
  const { id, name } = await client.node()
  const { cid } = await client.put('watched')
  same((await client.waitFor(cid, { replicas: 1 })).verdict, 'healthy')
  same((await client.status(cid)).verdict, 'healthy')
  same(
    (await client.peers()).map((peer) => peer.id),
    [id]
  )
  same(
    (await client.admin.whatIf([`node:${name}`])).network.verdict,
    (await client.admin.safetyWithout([`node:${id}`])).verdict
  )
  same((await client.admin.scrub()).damaged, 0)
  same((await client.admin.fsck()).problems, [])
  const reports = [
    client.admin.scrubNetwork(),
    client.admin.prove(cid),
    client.admin.usage(),
    client.admin.gc(),
    client.admin.lending()
  ]
  same(
    (await Promise.all([...reports, client.admin.outlook()])).every(
      (report) => Object.keys(report).length > 0
    ),
    true
  )
  const [disk] = await client.admin.disks.list()
  same((await client.admin.disks.add(String(disk?.path))).state, 'ok')
  same(await client.admin.disks.drain(String(disk?.path)).catch(({ code }) => code), 'BAD_CONFIG')
  const signal = AbortSignal.abort()
  same(
    await client
      .events({ signal })
      .next()
      .then(
        ({ done }) => done,
        ({ name }) => name === 'AbortError'
      ),
    true
  )
  same(await codeOf(client.admin.forget(id)), 'BAD_REQUEST')
  const source = {
    bucket: 'no bucket',
    endpoint: 'http://127.0.0.1:1',
    accessKeyId: 'a',
    secretAccessKey: 'b'
  }
  same(await codeOf(client.admin.importBucket('copy', { source })), 'BAD_REQUEST')
  same(await codeOf(client.admin.renewLeases()), 'BAD_REQUEST')
  same(await codeOf(client.admin.expel(id)), 'BAD_REQUEST')
  same((await client.invite({ lifetimeMs: 1_000 })) === (await client.invite()), false)
  same(
    (await client.admin.revokeInvites()).nodes.some((node) => node.id === id && node.confirmed),
    true
  )
  await client.admin.setCompression(true)
  await client.admin.setUploadRate(0)
  same((await client.node()).network.compression, true)
  await client.admin.setMinCopies('majority')
  same(await client.admin.clockProblem(), undefined)
  same(typeof (await client.admin.confirmedTime()), 'number')
  same((await client.node()).network.minCopies, 'majority')
  same(await codeOf(client.admin.leave()), 'LAST_COPY')
}
