// limit: 180 s
/** `cairn import` from a second node's S3 server: its output, its exit codes, and a kill halfway. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { keyRingOf, serveS3 } from '@cairn/gateway'
import { createNode, type Files } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { COMMAND, cleanEnv, jsonLines } from './support/run.ts'
import { inScope } from './support/scope.ts'

test('a killed import resumes into an encrypted bucket, and each outcome has its exit code', async () => {
  const source = await createNode({ home: ':memory:' })
  const stall = { isOn: true, ...Promise.withResolvers<void>() }
  const large = randomBytes(3_000_000)
  const files: Files = {
    ...source.files,
    async *get(cid, options) {
      let bytes = 0
      for await (const piece of source.files.get(cid, options)) {
        yield piece
        bytes += piece.length
        if (!stall.isOn || bytes < large.length / 2) continue
        stall.resolve()
        if (options?.signal?.aborted === false) await once(options.signal, 'abort')
      }
    }
  }
  const server = await serveS3({ files, buckets: source.buckets, keys: keyRingOf(source), port: 0 })
  try {
    const { id, secret } = await keyRingOf(source).add({ readOnly: true })
    const photos = source.client.bucket('photos')
    await photos.create()
    await source.buckets.updateSettings('photos', () => ({ versioning: 'enabled' }))
    for (const value of ['first', large, 'third']) await photos.put('a', value)
    await inScope(async ({ node, url, folder, cairn }) => {
      const none = join(folder, 'none')
      Object.assign(process.env, {
        AWS_CONFIG_FILE: none,
        AWS_SHARED_CREDENTIALS_FILE: none,
        AWS_PROFILE: ''
      })
      Object.assign(process.env, { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret })
      const args = ['import', 's3://photos', 'copy', '--endpoint', server.url]
      const planned = await cairn(...args, '--dry-run', '--delete')
      assert.match(planned.stdout, 'copy: 3 to copy, 0 already here, 0 to delete')
      assert.is((await cairn('ls', 'copy')).exit, 4)
      const env = cleanEnv({ CAIRN_HOME: join(folder, 'home'), CAIRN_NODE: url, CAIRN_TOKEN: node.token })
      const killed = spawn(process.execPath, [COMMAND, ...args, '--encrypt'], {
        env,
        detached: true,
        stdio: 'ignore'
      })
      const exited = once(killed, 'exit')
      await Promise.race([
        stall.promise,
        exited.then(([code]) => assert.unreachable(`it exited with ${code}`))
      ])
      process.kill(-(killed.pid as number), 'SIGKILL')
      await exited
      stall.isOn = false

      const resumed = await cairn(...args, '--verify')
      assert.is(resumed.exit, 0, resumed.stderr)
      assert.match(
        resumed.stdout,
        /^copy: 3 objects and versions \(3.0 MB\), 2 copied, 1 unchanged\n.*verified/
      )
      assert.ok(await node.buckets.encrypted('copy'))
      assert.is((await cairn('cat', 'copy/a')).stdout, 'third')

      await photos.put('b', 'theirs')
      await node.buckets.change('copy', [{ key: 'b' }])
      const conflict = await cairn(...args, '--json')
      assert.is(conflict.exit, 10)
      assert.equal(
        jsonLines(conflict.stdout).map(({ key, complete }) => key ?? complete),
        ['b', false]
      )
      assert.is((await cairn('import', 's3://missing', '--endpoint', server.url)).exit, 4)
      assert.is((await cairn('import', 's3://photos/2024', '--endpoint', server.url)).exit, 2)
      process.env.AWS_SECRET_ACCESS_KEY = 'wrong'
      const refused = await cairn(...args)
      assert.is(refused.exit, 8)
      assert.match(refused.stderr + refused.stdout, "check the source's access key and secret")
      assert.equal(
        (await node.buckets.list()).flatMap(({ name }) => (name.startsWith('.') ? [] : name)),
        ['copy']
      )
    })
  } finally {
    await server.close()
    await source.stop()
  }
})

test.run()
