/** A temporary S3 server prints its endpoint and credentials, and leaves no files behind. */
// limit: 180 s
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { COMMAND, cleanEnv, jsonLines, LAUNCHER } from './support/run.ts'
import { inScope } from './support/scope.ts'

const s3 = suite('s3')

s3('cairn s3 --temporary prints what clients need, answers S3, and cleans up after itself', async () => {
  const before = await readdir(tmpdir())
  const child = spawn(process.execPath, [COMMAND, 's3', '--temporary', '--json'], { env: cleanEnv() })
  const finished = once(child, 'exit')
  try {
    const [line] = (await once(createInterface(child.stdout), 'line')) as [string]
    const { url, region, id, secret } = JSON.parse(line) as Record<string, string>
    assert.match(id as string, /^CK[0-9A-F]+$/)
    assert.ok((secret as string).length >= 32)
    assert.is(region, 'cairn')
    const answer = await fetch(`${url}/photos/a.jpg`)
    assert.is(answer.status, 403)
    assert.match(await answer.text(), /<Code>AccessDenied<\/Code>/)
  } finally {
    child.kill('SIGTERM') // forwarded by the CLI; a terminal sends SIGINT to both processes
  }
  await finished
  assert.equal(await readdir(tmpdir()), before, 'nothing is left')
})

s3('the server ends with its parent process, even if the parent is killed', async () => {
  const before = await readdir(tmpdir())
  const start = `child_process.spawn(process.execPath, process.argv.slice(1), { stdio: 'inherit' })`
  const parent = spawn(process.execPath, ['-e', start, LAUNCHER, 's3', '--temporary'], { env: cleanEnv() })
  const finished = once(parent, 'close') // fires once no process holds its stdout
  await once(createInterface(parent.stdout), 'line')
  parent.kill('SIGKILL')
  await finished
  assert.equal(await readdir(tmpdir()), before, 'nothing is left')
})

s3('cairn s3 keys without a subcommand lists the keys', async () => {
  await inScope(async ({ cairn }) => {
    const flags = ['--read-only', '--label', 'photo app', '--expires', '1h', '--json']
    const [key] = jsonLines((await cairn('s3', 'keys', 'add', ...flags)).stdout)
    assert.equal([key?.label, key?.expiresMs], ['photo app', Number(key?.createdMs) + 3_600_000])
    assert.match(key?.id as string, /^CK/)
    for (const args of [
      ['s3', 'keys'],
      ['s3', 'keys', 'ls']
    ]) {
      const { exit, stdout } = await cairn(...args, '--json')
      assert.is(exit, 0)
      assert.equal(jsonLines(stdout), [key])
    }
    assert.is((await cairn('s3', 'keys', 'label', `${key?.id}`, 'backups')).exit, 0)
    assert.match((await cairn('s3', 'keys')).stdout, /UTC +- +backups$/m)
  })
})

s3.run()
