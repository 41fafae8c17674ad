/** Service files for each platform, including the quoting of special characters. */
// limit: 120 s
// own process
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import type { AddressInfo } from 'node:net'
import os from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { autostartPlan } from '../../src/local/autostart.ts'
import { writeRunning } from '../../src/session/home.ts'
import { cairn, inTempFolder } from '../support/run.ts'
import { inProcess } from '../support/scope.ts'

const command = ['/opt/my apps/cairn', 'start', '--home', '/disks/50% "new" $HOME\\x & <co>']
const log = '/disks/<a>/node.log'
const ann = { name: 'ann', id: 1000, home: '/users/ann' }
const root = { name: 'root', id: 0, home: '/root' }
const requested = (platform: NodeJS.Platform, user = ann, runAs?: string) => {
  const found = autostartPlan({ platform, name: 'cairn', command, log, user, runAs })
  assert.ok(found)
  return found
}

/** A stand-in node for `cairn stop`: a process, and a server whose response ends it. */
async function standIn(home: string) {
  const child = spawn(process.execPath, ['-e', 'process.stdin.resume()', 'cairn'], { stdio: 'pipe' })
  const requested: (string | undefined)[] = []
  const server = createServer((req, res) => {
    requested.push(req.url)
    if (req.url === '/v1/stop') child.kill()
    res.setHeader('content-type', 'application/json').end('{"name":"nas"}')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await mkdir(home, { recursive: true })
  await writeRunning(home, { pid: child.pid as number, url, addresses: [] })
  const close = (): void => {
    child.kill()
    server.close()
    server.closeAllConnections()
  }
  return { url, requested, close }
}

const boot = suite('autostart')

boot('systemd: user and system units, with special characters escaped', async () => {
  const unit = requested('linux')
  assert.is(unit.path, '/users/ann/.config/systemd/user/cairn.service')
  assert.match(
    unit.text,
    'ExecStart="/opt/my apps/cairn" start --home "/disks/50%% \\"new\\" $$HOME\\\\x & <co>"\n'
  )
  assert.equal(unit.install.at(-1), ['systemctl', '--user', 'enable', '--now', 'cairn.service'])
  assert.match(unit.manualStep ?? '', 'loginctl enable-linger ann')
  const full = requested('linux', root, 'ann')
  assert.match(full.text, '[Service]\nUser=ann\nExecStart=')
  assert.not.match(requested('linux', root).text, 'User=')
  assert.is(full.path, '/etc/systemd/system/cairn.service')
  assert.match(full.text, 'WantedBy=multi-user.target')
  assert.is(full.manualStep, undefined)
  if (!existsSync('/usr/bin/systemd-analyze')) {
    console.log('SKIPPED: no systemd-analyze')
    return
  }
  await inTempFolder(async (folder) => {
    const path = join(folder, 'cairn.service')
    await writeFile(path, full.text.replace('/opt/my apps/cairn', process.execPath))
    const verify = ['verify', '--man=no', '--recursive-errors=no', path]
    const { stderr } = await promisify(execFile)('systemd-analyze', verify)
    assert.not.match(stderr, /cairn\.service/)
  })
})

boot('without systemd, install prints the command to run and writes nothing', async () => {
  if (process.platform !== 'linux' || existsSync('/run/systemd/system')) {
    console.log('SKIPPED: it would install a node here')
    return
  }
  await inTempFolder(async (folder) => {
    const { exit, stderr } = await cairn(['service', 'install', '--as', 'never'], {
      env: { CAIRN_HOME: folder }
    })
    assert.is(exit, 2)
    assert.match(stderr, `start --home ${folder}`)
    assert.not(existsSync('/etc/systemd/system/never.service'))
  })
})

boot('launchd and Windows: arguments are escaped for each format', () => {
  const plist = requested('darwin')
  assert.is(plist.path, '/users/ann/Library/LaunchAgents/store.cairn.cairn.plist')
  assert.match(plist.text, '<string>/disks/50% &quot;new&quot; $HOME\\x &amp; &lt;co&gt;</string>')
  assert.equal(plist.before, ['launchctl', 'bootout', 'gui/1000/store.cairn.cairn'])
  assert.equal(plist.install, [['launchctl', 'bootstrap', 'gui/1000', plist.path]])
  assert.equal(requested('darwin', root).install[0]?.[2], 'system')

  const task = requested('win32', { ...ann, home: 'C:\\Users\\ann' })
  assert.is(task.path, 'C:\\Users\\ann\\AppData\\Local\\cairn\\cairn.xml')
  assert.match(task.text, '<Command>/opt/my apps/cairn</Command>')
  assert.match(task.text, '&quot;/disks/50% \\&quot;new\\&quot; $HOME\\x &amp; &lt;co&gt;&quot;</Arguments>')
  assert.is(task.encoding, 'utf16le')
  assert.is(autostartPlan({ platform: 'freebsd', name: 'cairn', command, log, user: ann }), undefined)
})

boot('launchd and Windows keep no log, so the node writes one; launchd does not throttle it', () => {
  for (const platform of ['darwin', 'win32'] as const) {
    assert.equal(requested(platform).command.slice(1, 5), ['start', '--log-file', log, '--home'])
    assert.match(requested(platform).text, /--log-file.*\s.*&lt;a&gt;\/node\.log/)
  }
  const { text } = requested('darwin')
  assert.match(text, '<key>StandardErrorPath</key>\n  <string>/disks/&lt;a&gt;/node.log</string>')
  assert.match(text, '<key>ProcessType</key>\n  <string>Interactive</string>')
  assert.is(requested('linux').log, 'journalctl --user-unit cairn')
})

boot("launchd: root's daemon can run as a user, and an agent's user learns of its limits", () => {
  assert.match(requested('darwin', root, 'ann').text, '<key>UserName</key>\n  <string>ann</string>')
  assert.not.match(requested('darwin', root).text, 'UserName')
  assert.match(requested('darwin').manualStep ?? '', 'Local Network')
})

boot('a service file is recognised only for its own data directory', () => {
  const homes = ['/disks/a', '/disks/a b', '/disks/a/b', '/disks', '/a', '/<&>/disks/a', 'C:\\a "b"\\']
  for (const platform of ['linux', 'darwin', 'win32'] as const) {
    const of = (home: string) =>
      autostartPlan({ platform, name: 'cairn', command: ['cairn', '--home', home], log, user: ann })
    for (const one of homes)
      for (const other of homes)
        assert.is(of(one)?.isSameHome(of(other)?.text ?? ''), one === other, `${platform} ${one} ${other}`)
  }
})

boot('reinstalling restarts the service; a failed reinstall keeps the old one', async () => {
  if (process.platform === 'win32') return
  const { platform, env } = process
  const { PATH } = env
  const { userInfo } = os
  await inTempFolder(async (folder) => {
    const loaded = join(folder, 'loaded')
    // Like launchd, reject a job that is already loaded.
    const load = `test ! -e ${loaded} && cp "$3" ${loaded}`
    const launchctl = `#!/bin/sh\nif [ $1 = bootout ]; then rm ${loaded}; else ${load}; fi\n`
    await writeFile(join(folder, 'launchctl'), launchctl, { mode: 0o755 })
    const install = (home: string, ...as: string[]) =>
      inProcess(['service', 'install', '--home', join(folder, home), ...as])
    Object.defineProperty(process, 'platform', { value: 'darwin' })
    os.userInfo = (() => ({ username: 'ann', uid: 1000, homedir: folder })) as unknown as typeof userInfo
    syncBuiltinESMExports()
    env.PATH = `${folder}:${PATH}`
    try {
      const plist = join(folder, 'Library/LaunchAgents/store.cairn.cairn.plist')
      for (const _ of [1, 2]) {
        const { exit, stderr } = await install('one')
        assert.is(exit, 0, stderr)
        assert.is(await readFile(loaded, 'utf8'), await readFile(plist, 'utf8'))
        assert.match(stderr, `Log: ${join(folder, 'one', 'node.log')}`)
        assert.ok(existsSync(join(folder, 'one')), 'launchd can create the log')
      }
      const other = await install('two')
      assert.is(other.exit, 2)
      assert.match(other.stderr, 'cairn service install --as NAME')
      assert.match(await readFile(loaded, 'utf8'), join(folder, 'one'))

      const [node, elsewhere] = [await standIn(join(folder, 'one')), await standIn(join(folder, 'else'))]
      env.CAIRN_NODE = elsewhere.url
      try {
        const { exit, stderr } = await install('one')
        assert.is(exit, 0, stderr)
        assert.equal([node.requested.at(-1), elsewhere.requested], ['/v1/stop', []])
      } finally {
        delete env.CAIRN_NODE
        node.close()
        elsewhere.close()
      }

      const before = `${await readFile(plist, 'utf8')}<!-- of an earlier version -->`
      await writeFile(plist, before)
      await writeFile(join(folder, 'launchctl'), '#!/bin/sh\nexit 5\n')
      assert.is((await install('one')).exit, 1)
      assert.is(await readFile(plist, 'utf8'), before)
      assert.is((await install('two', '--as', 'two')).exit, 1) // attempted, not refused
    } finally {
      env.PATH = PATH
      os.userInfo = userInfo
      Object.defineProperty(process, 'platform', { value: platform })
      syncBuiltinESMExports()
    }
  })
})

boot.run()
