// limit: 120 s
/** The CLI and the library on buckets with versioning, object lock and a quota, plain and encrypted. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTick } from 'node:timers/promises'
import { createClient, type RefState } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { secretsOf } from '../src/session/secret.ts'
import { jsonLines } from './support/run.ts'
import { FILES, inScope } from './support/scope.ts'
import { titleAt } from './support/titles.ts'

const versions = suite('versioned buckets')

/** `NAME@TIME` for the present second, once that second is over. */
async function stateNow(name: string): Promise<string> {
  const now = new Date()
  while (Math.floor(Date.now() / 1_000) === Math.floor(now.getTime() / 1_000)) await nextTick()
  return titleAt(name, now.getTime())
}

versions('a locked bucket refuses every command that would drop it, and is restored as it was', () =>
  inScope(async ({ cairn, node, url, folder, put }) => {
    await cairn('key', 'phrase')
    const secrets = await secretsOf(join(folder, 'home'))()
    const client = createClient({ urls: [{ url, token: node.token }], secrets })
    const other = await put(join(folder, 'tree', 'a.txt'), '--no-encrypt')
    const big = 'x'.repeat(1_200_000)
    for (const encrypt of [false, true]) {
      const name = `vault-${encrypt}`
      const bucket = client.bucket(name)
      await bucket.create({ encrypt })
      await bucket.put('docs/old', 'from before versioning')
      const objectLock = { defaultRetention: { mode: 'compliance', days: 1 } } as const
      await node.buckets.updateSettings(name, () => ({ versioning: 'enabled', objectLock }))
      await bucket.put('docs/big', big)
      await bucket.put('note', 'first')
      const state = await stateNow(name)
      await bucket.put('note', 'second')
      await bucket.put('later', '')
      const removed = await cairn('rm', `${name}/docs`)
      assert.is(removed.exit, 0)
      assert.match(removed.stderr, /To undo: cairn .*trash restore/)

      for (const args of [
        ['rm', name],
        ['ref', 'rm', name],
        ['ref', 'set', name, other],
        ['put', join(folder, 'tree', 'a.txt'), '--name', name, '--no-encrypt']
      ]) {
        const { exit, stderr } = await cairn(...args)
        assert.equal([exit, stderr.includes('a bucket with object lock')], [8, true], `${args}: ${stderr}`)
      }
      await cairn('gc')
      const target = join(folder, name)
      assert.is((await cairn('get', state, '-o', target)).exit, 0)
      const files = ['docs/big', 'docs/old', 'note']
      assert.equal((await readdir(target, { recursive: true })).sort(), ['docs', ...files])
      const texts = await Promise.all(files.map((path) => readFile(join(target, path), 'utf8')))
      assert.equal(texts, [big, 'from before versioning', 'first'])
      const listed = async (what: string) =>
        jsonLines((await cairn('ls', what, '--json')).stdout).map((one) => one.name)
      assert.equal(
        [await listed(state), await listed(`${state}/docs`)],
        [
          ['docs', 'note'],
          ['big', 'old']
        ]
      )
      assert.equal(await listed(name), ['later', 'note'])
      assert.is((await cairn('cat', `${state}/note`)).stdout, 'first')
      assert.match((await cairn('cat', `${state}/later`)).stderr, `${state} does not contain later`)
      const iso = state.slice(name.length + 1).replace(/(\d\d)(\d\d)(\d\d)$/, '$1:$2:$3')
      const east = new Date(Date.parse(`${iso}Z`) + 7_200_000).toISOString().slice(0, 19)
      for (const time of [iso, `${iso}Z`, `${iso}.999000+00:00`, `${east}+02:00`])
        assert.is((await cairn('cat', `${name}@${time}/note`)).stdout, 'first', time)
    }
  })
)

versions('cairn s3 quota sets a limit and shows the usage, and cairn ls shows the size', () =>
  inScope(async ({ cairn, node, folder, put }) => {
    await put(join(folder, 'tree', 'sub'), '--name', 'files') // a directory has no counters yet
    const bucket = node.client.bucket('notes')
    await bucket.put('a', '12345')
    assert.match((await cairn('ls', 'notes@2026-01-10')).stderr, 'notes has no versioning')
    const quota = async (...args: string[]) =>
      jsonLines((await cairn('s3', 'quota', ...args, '--json')).stdout)[0]
    assert.is((await quota('files', '--objects', '3'))?.bytes, 2_500_001)
    await node.client.bucket('files').put('third', '')
    assert.is(
      await node.client
        .bucket('files')
        .put('fourth', '')
        .catch((error) => error.code),
      'QUOTA_EXCEEDED'
    )
    await Promise.all([quota('notes', '--size', '1kB'), quota('notes', '--objects', '5')])
    assert.equal((await bucket.usage()).quota, { bytes: 1_000, objects: 5 }, 'neither undoes the other')
    await bucket.setQuota({ bytes: 1 }, { only: 'objects' })
    assert.equal((await bucket.usage()).quota, { bytes: 1_000 })
    assert.equal((await quota('notes', '--objects', '7'))?.quota, { bytes: 1_000, objects: 7 })
    assert.match((await cairn('s3', 'quota', 'notes')).stdout, /current +1 +5 B\n[^$]*quota +7 +1(\.0+)? kB/)
    assert.match((await cairn('ls')).stdout, /\nnotes +5 B /)
    assert.is((await cairn('put', join(folder, 'tree'), '--name', 'notes')).exit, 8)
    assert.equal((await quota('notes', '--size', 'none', '--objects', 'none'))?.quota, {})
    await put(join(folder, 'tree'), '--name', 'notes')
  })
)

versions('cairn rm needs confirmation for a versioned bucket, and for no other', () =>
  inScope(async ({ cairn, node }) => {
    for (const name of ['plain', 'versioned']) await node.client.bucket(name).put('a', '1')
    await node.buckets.updateSettings('versioned', () => ({ versioning: 'enabled' }))
    const { exit, stderr } = await cairn('rm', 'versioned')
    assert.is(exit, 2)
    assert.match(stderr, /must be confirmed: versioned is a versioned bucket[^$]*--yes/)
    assert.is((await cairn('rm', 'versioned', '--yes')).exit, 0, 'it was still there')
    assert.is((await cairn('rm', 'plain')).exit, 0)
  })
)

versions(
  'a bucket is guarded again after ref set, a rollback, and a promotion to either kind of network',
  () =>
    inScope(async ({ cairn, node, url, folder }) => {
      await cairn('key', 'phrase')
      const secrets = await secretsOf(join(folder, 'home'))()
      const client = createClient({ urls: [{ url, token: node.token }], secrets })
      const must = async (...args: string[]) => {
        const finished = await cairn(...args)
        assert.is(finished.exit, 0, `${args}: ${finished.stderr}`)
        return finished.stdout
      }
      const refuses = async (reason: string, ...args: string[]) => {
        const { exit, stderr } = await cairn(...args)
        assert.equal([exit, stderr.includes(reason)], [8, true], `${args}: ${stderr}`)
      }
      const file = join(folder, 'tree', 'a.txt')
      for (const encrypt of [false, true]) {
        const [name, copy] = [`vault-${encrypt}`, `copy-${encrypt}`]
        await node.buckets.create(name, { encrypt })
        await node.buckets.updateSettings(name, () => ({ versioning: 'enabled' }))
        await client.bucket(name).put('a', 'locked')
        await must('rm', name, '--yes')
        await must('ref', 'rollback', name)
        await refuses('a bucket with versioning', 'put', file, '--name', name, '--no-encrypt')

        await node.buckets.updateSettings(name, (current) => ({ ...current, objectLock: {} }))
        await node.buckets.change(name, [{ key: 'a', amend: { legalHold: true } }])
        await refuses('cannot have a lifetime', 'ref', 'set', copy, name, '--lifetime', '1d')
        await must('ref', 'set', copy, name)
        await refuses('a bucket with object lock', 'rm', copy, '--yes')

        await must('mirror', 'add', name, '--wait')
        const apart = ['--network', 'new', '--to', join(folder, name), '--json']
        const [split] = jsonLines(await must('mirror', 'promote', name, ...apart))
        assert.is((split?.ref as RefState | undefined)?.metadata['bucket.rules'], 'lock')
        await must('mirror', 'promote', name, '--name', `promoted-${encrypt}`)
        await refuses('a bucket with object lock', 'rm', `promoted-${encrypt}`, '--yes')
      }
      // S3 cannot empty the bucket of a key, which is therefore removed whole once its locks have ended.
      await must('key', 'new', 'app')
      await must('mirror', 'add', 'copy-false', '--wait')
      await must('mirror', 'promote', 'copy-false', '--name', 'held', '--key', 'app')
      await refuses('under a legal hold', 'rm', 'held', '--yes', '--key', 'app')
      await node.buckets.change('copy-false', [{ key: 'a', amend: { legalHold: false } }])
      await must('mirror', 'add', 'copy-false', '--wait')
      await must('mirror', 'promote', 'copy-false', '--name', 'released', '--key', 'app')
      await must('rm', 'released', '--yes', '--key', 'app')
    })
)

versions('a restricted token neither lowers the replicas of a locked bucket nor recovers it', () =>
  inScope(async ({ cairn, node, url }) => {
    await node.buckets.create('vault')
    await node.buckets.updateSettings('vault', () => ({ versioning: 'enabled', objectLock: {} }))
    const token = (await cairn('token', 'add', '--may', 'name:vault')).stdout.trim()
    const statusOf = async (bearer: string, update: object) => {
      const headers = { authorization: `Bearer ${bearer}`, 'content-type': 'application/json' }
      const body = JSON.stringify({ root: 'same', ...update })
      const response = await fetch(`${url}/v1/refs/${node.network.owner}/vault`, {
        method: 'POST',
        headers,
        body
      })
      await response.arrayBuffer()
      return response.status
    }
    assert.is(await statusOf(token, { replicas: 3 }), 200)
    for (const update of [{ replicas: 2 }, { recover: true }])
      assert.equal([await statusOf(token, update), await statusOf(node.token, update)], [403, 200])
  })
)

versions('no client but S3 bypasses default encryption, and no update of the name drops it or a Deny', () =>
  inScope(async ({ cairn, node, url, folder, put }) => {
    const { buckets, client } = node
    const file = join(folder, 'tree', 'a.txt')
    const other = await put(file)
    const Statement = [
      { Effect: 'Deny', Principal: '*', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::*' }
    ]
    const all = {
      denying: { policy: JSON.stringify({ Statement }) },
      sse: { defaultEncryption: 'AES256' }
    } as const
    for (const [name, settings] of Object.entries(all)) {
      await client.bucket(name).put('a', 'first')
      const { root: earlier } = await client.refs.get(name, { latest: true })
      await buckets.updateSettings(name, () => settings)
      for (const args of [
        ['put', file, '--name', name],
        ['ref', 'set', name, other],
        ['ref', 'set', name, `${earlier}`]
      ])
        assert.match((await cairn(...args)).stderr, "that would drop the bucket's", args.join(' '))
    }
    await client.bucket('denying').put('b', 'a Deny governs only S3')

    assert.match(await client.bucket('sse').put('b', 'plain text').then(String, String), 'only S3 applies')
    const response = await fetch(`${url}/v1/buckets/sse`, {
      method: 'POST',
      headers: { authorization: `Bearer ${node.token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ key: 'b', object: { cid: other, size: 1, etag: '0'.repeat(32) } })
    })
    assert.match(await response.text(), 'only S3 applies')
    await client.bucket('sse').rm('a')
    await buckets.updateSettings('sse', () => ({}))
    await put(file, '--name', 'sse')
  })
)

versions('a put that drops only a few objects of a bucket leaves a copy of them', () =>
  inScope(async ({ cairn, node, folder }) => {
    const bucket = node.client.bucket('b')
    await bucket.put('sub/big', FILES['sub/big'] as Buffer)
    await bucket.put('upload', 'only in the bucket')
    const { stderr } = await cairn('put', join(folder, 'tree'), '--name', 'b')
    const [, copy = ''] = /replaced the bucket b .* as (b@\d+)/.exec(stderr) ?? []
    await cairn('gc', '--now')
    assert.is((await cairn('cat', `${copy}/upload`)).stdout, 'only in the bucket', stderr)
  })
)

versions.run()
