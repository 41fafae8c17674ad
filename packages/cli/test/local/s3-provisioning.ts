/** An application's S3 key and buckets from the environment, and the readiness that depends on them. */
// limit: 180 s
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyRingOf } from '@cairn/gateway'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../src/local/processes.ts'
import { runS3 } from '../../src/local/run-s3.ts'
import { createProvisioning } from '../../src/local/s3-provisioning.ts'
import { readS3Variables } from '../../src/session/s3-variables.ts'
import { cairn, inTempFolder } from '../support/run.ts'
import { inProcess } from '../support/scope.ts'

const KEY = { id: 'my-app', secret: 'hidden secret' }
const WANTED = { key: KEY, buckets: ['uploads', 'avatars'] }
const ENV = {
  CAIRN_S3_ACCESS_KEY: KEY.id,
  CAIRN_S3_SECRET_KEY: KEY.secret,
  CAIRN_S3_BUCKETS: 'uploads, avatars,uploads,'
}

const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'ok',
    (error: Error) => error.message
  )

test('values come from variables or files, and a bad one is refused by name without the secret', () =>
  inTempFolder(async (folder) => {
    const file = join(folder, 'secret')
    await writeFile(file, `\ufeff ${KEY.secret} \t\r\n\r\n`)
    assert.is(await readS3Variables({ CAIRN_S3_BUCKETS: '' }), undefined)
    assert.equal(
      await readS3Variables({ ...ENV, CAIRN_S3_SECRET_KEY: '', CAIRN_S3_SECRET_KEY_FILE: file }),
      WANTED
    )
    for (const [change, expected] of [
      [{ CAIRN_S3_ACCESS_KEY: '' }, 'CAIRN_S3_ACCESS_KEY is not set'],
      [{ CAIRN_S3_SECRET_KEY: '' }, 'CAIRN_S3_SECRET_KEY is not set'],
      [{ CAIRN_S3_ACCESS_KEY: KEY.secret }, 'CAIRN_S3_ACCESS_KEY does not'],
      [{ CAIRN_S3_SECRET_KEY: 'hidden' }, 'CAIRN_S3_SECRET_KEY does not'],
      [{ CAIRN_S3_SECRET_KEY_FILE: file }, 'both CAIRN_S3_SECRET_KEY and'],
      [
        { CAIRN_S3_SECRET_KEY: '', CAIRN_S3_SECRET_KEY_FILE: KEY.secret },
        'CAIRN_S3_SECRET_KEY_FILE (ENOENT)'
      ],
      [{ CAIRN_S3_DEFAULTS: 'mino' }, 'CAIRN_S3_DEFAULTS has the unknown value'],
      [{ CAIRN_S3_BUCKETS: 'good,Not_good' }, 'CAIRN_S3_BUCKETS: "Not_good"']
    ] as const) {
      const message = await outcomeOf(readS3Variables({ ...ENV, ...change }))
      assert.match(message, expected)
      assert.not.match(message, 'hidden')
    }
  }))

test('concurrent and repeated starts agree, and readiness follows the key', async () => {
  const first = await createNode({ home: ':memory:', create: { replicas: 3 } })
  const nodes = [first]
  const warnings: string[] = []
  const options = { encrypt: false, warn: (text: string) => void warnings.push(text) }
  const provision = async (node = first, wanted = WANTED): Promise<void> => {
    const s3 = await runS3(node, { port: 0 }, createProvisioning(node, wanted, options))
    await s3.key.finally(s3.close)
  }
  const becomes = async (expected: RegExp, node = first): Promise<void> => {
    let last = ''
    const holds = async () => {
      last = await outcomeOf(createProvisioning(node, WANTED, options).ready())
      return expected.test(last) || undefined
    }
    await until(holds, { limitMs: 30_000 })
    assert.match(last, expected)
  }
  try {
    while (nodes.length < 3) nodes.push(await createNode({ home: ':memory:', join: first.invite() }))
    await becomes(/CAIRN_S3_BUCKETS is missing/)
    await Promise.all(nodes.map((node) => provision(node)))
    for (const node of nodes) await becomes(/^ok$/, node)

    const [ring, uploads] = [keyRingOf(first), first.client.bucket('uploads')]
    const labelled = await ring.setLabel(KEY.id, 'mine')
    await uploads.put('a', 'text')
    await provision(first, { key: KEY, buckets: ['uploads'] })
    const conflict = provision(first, { key: { ...KEY, secret: 'another secret' }, buckets: ['third'] })
    assert.match(await outcomeOf(conflict), 'another secret than CAIRN_S3_SECRET_KEY')
    assert.equal(await ring.list(), [labelled])
    assert.is(await (await uploads.get('a'))?.text(), 'text')
    const names = (await first.buckets.list({ latest: true })).map(({ name }) => name)
    assert.equal(names.filter((name) => !name.startsWith('.')).sort(), ['avatars', 'uploads'])

    await becomes(/full/, { ...first, peers: () => first.peers().map((peer) => ({ ...peer, full: true })) })
    await ring.remove(KEY.id)
    await becomes(/CAIRN_S3_ACCESS_KEY cannot write/)

    assert.equal(warnings, [])
    for (const node of nodes) await provision(node)
    assert.equal(await ring.list(), [], 'a start does not undo a revocation')
    assert.match(warnings.splice(0).join(), 'CAIRN_S3_ACCESS_KEY was revoked')
    await ring.add(KEY)
    await provision()
    await becomes(/^ok$/)

    assert.equal(warnings, [])
    await ring.add({ id: 'spaced', secret: `${KEY.secret} ` })
    await provision(first, { key: { ...KEY, id: 'spaced' }, buckets: [] })
    assert.match(warnings.join(), 'stored with spaces around its secret')
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
  }
})

test('the variables turn S3 on, and status --ready fails once a bucket is gone', () =>
  inTempFolder(async (home) => {
    const run = (...args: string[]) => inProcess(['--home', home, ...args])
    const exitsWith = (exit: number) =>
      until(async () => (await run('status', '--ready')).exit === exit || undefined, { limitMs: 30_000 })
    const flags = ['--home', home, '--replicas', '1', '--port', '0', '--s3-port', '0']
    try {
      const { stdout, stderr } = await cairn(['start', '-d', ...flags], { env: ENV })
      assert.match(stderr, 'S3 endpoint')
      assert.ok(await exitsWith(0))
      assert.is((await run('rm', 'avatars')).exit, 0)
      assert.ok(await exitsWith(6))
      assert.not.match(stdout + stderr + (await readFile(join(home, 'node.log'), 'utf8')), KEY.secret)
    } finally {
      await run('stop')
    }
  }))

test.run()
