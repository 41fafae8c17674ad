/** Background start (`-d`) and `cairn config`. */
// limit: 120 s
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseSettings } from '../../src/session/settings.ts'
import { sampleSettings } from '../../src/session/settings-table.ts'
import { cairn, inTempFolder, jsonLines } from '../support/run.ts'

const online = suite('background node')

online('the sample lists every setting, and each example parses', () => {
  assert.equal(parseSettings(sampleSettings(), 'sample'), {})
  const set = sampleSettings().replace(/^# ([a-z0-9-]+ = )/gm, '$1')
  assert.is(Object.keys(parseSettings(set, 'sample')).length, (set.match(/^[a-z]/gm) ?? []).length)
})

online('start -d shows the notes of the node, and returns only once its first S3 key exists', async () => {
  await inTempFolder(async (folder) => {
    const env = { CAIRN_HOME: join(folder, 'home') }
    await mkdir(join(folder, 'disk'))
    const flags = ['--port', '0', '--disk', `${folder}/disk:4000TB`, '--s3', '--s3-port', '0']
    const started = await cairn(['start', '-d', ...flags], { env })
    const keys = await cairn(['s3', 'keys'], { env })
    await cairn(['stop'], { env })
    assert.match(await readFile(join(folder, 'home', 'node.log'), 'utf8'), /Stop: cairn stop$/m)
    assert.match(started.stderr, /Note: the disk .* free, less than its size/)
    assert.match(keys.stdout, /\bCK\w+/)
  })
})

online('start -d returns once the node is up; config shows the source of each value', async () => {
  await inTempFolder(async (folder) => {
    const home = join(folder, 'home')
    const env = { CAIRN_HOME: home, CAIRN_ZONE: 'cellar' }
    assert.is((await cairn(['config', 'init'], { env })).exit, 0)
    assert.match((await cairn(['config', 'init'], { env })).stderr, 'already exists')
    await writeFile(join(home, 'cairn.toml'), 'port = 0\ncapacity = "100MB"\nname = "old pc"\n')
    const flags = ['--replicas', '2', '--repair-delay', '1h30m', '--repair-rate', '20MB/s']
    const started = await cairn(['--json', 'start', '-d', ...flags], { env })
    try {
      assert.is(started.exit, 0, started.stdout + started.stderr)
      assert.is((await cairn(['status'], { env })).exit, 0)
      const again = await cairn(['start', '-d'], { env })
      assert.match(again.stderr, /a node is already running in /)
      const shown = jsonLines((await cairn(['--json', 'config', 'show'], { env })).stdout)
      const from = (key: string) => {
        const { value, from } = shown.find((one) => one.key === key) ?? {}
        return [value, from]
      }
      assert.equal(from('zone'), ['cellar', 'environment'])
      assert.equal(from('name'), ['old pc', 'cairn.toml'])
      assert.equal(from('replicas'), [2, 'an earlier start'])
      assert.equal(from('repair-delay'), ['90min', 'the running node'])
      assert.equal(from('repair-rate'), ['20.0 MB/s', 'the running node'])
      assert.is(from('mdns')[1], 'default')

      const requested = await cairn(['network', 'set', 'replicas', '1'], { env })
      assert.is(requested.exit, 2)
      assert.match(requested.stderr, 'this must be confirmed: 1 copy of every block instead of 2.')
      const changed = await cairn(['network', 'set', 'replicas', '1', '--yes'], { env })
      assert.is(changed.exit, 0, changed.stderr)
    } finally {
      assert.is((await cairn(['stop'], { env })).exit, 0)
    }

    const taken = createServer().listen(0, '127.0.0.1')
    await once(taken, 'listening')
    try {
      const { port } = taken.address() as AddressInfo
      const failed = await cairn(['start', '-d', '--port', String(port)], { env })
      assert.is(failed.exit, 1)
      assert.match(failed.stderr, /^error: the node did not start: (?!.*error:).*PORT_IN_USE\n {2}try: .*\n$/)
      assert.not.match(failed.stderr, '"event"', 'only the lines of this start are shown')
      const log = await readFile(join(home, 'node.log'), 'utf8')
      assert.match(log, /"event":"ready".*"time":"\d{4}-.*^\d{4}-\S+Z error: [^\n]*PORT_IN_USE/ms)
    } finally {
      taken.close()
    }
  })
})

online('start -d shows the warning that the certificate was replaced', async () => {
  await inTempFolder(async (folder) => {
    const env = { CAIRN_HOME: join(folder, 'home') }
    const start = async (name: string) => {
      const { stderr } = await cairn(['start', '-d', '--port', '0', '--tls', '--hostname', name], { env })
      assert.is((await cairn(['stop'], { env })).exit, 0, stderr)
      return stderr
    }
    assert.not.match(await start('a.test'), 'warning')
    assert.match(await start('b.test'), /^warning: the self-signed certificate .* was replaced/m)
  })
})

online.run()
