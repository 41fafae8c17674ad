import { chmod, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openHome, readHome } from '../../src/home/home.ts'
import { newNetwork } from '../../src/home/network.ts'
import { temporary } from '../support/home.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const SETTINGS = { listen: ['/ip4/127.0.0.1/tcp/0'], capacity: 1_000_000, name: 'amber-fox', incarnation: 3 }

async function modeOf(path: string): Promise<number> {
  return (await stat(path)).mode & 0o777
}

const home = suite('home')

home(
  'the first start creates the directory, key and token, readable only by the owner',
  scoped(async (use) => {
    if (process.platform === 'win32') return console.log('SKIPPED: Windows has no file modes')
    const tmp = use(await temporary())
    const path = join(tmp.path, 'a', 'home')
    const opened = await openHome(path)
    assert.is(await modeOf(path), 0o700)
    for (const file of ['identity.key', 'token']) assert.is(await modeOf(join(path, file)), 0o600, file)
    assert.is(Buffer.from(opened.token, 'base64url').length, 32)
    assert.match(opened.identity.id, /^12D3KooW/)
    assert.is(await opened.network(), undefined)
    await opened.release()
  })
)

home(
  'an unrelated folder is refused and left unchanged',
  scoped(async (use) => {
    if (process.platform === 'win32') return console.log('SKIPPED: Windows has no file modes')
    const tmp = use(await temporary())
    await chmod(tmp.path, 0o755)
    await writeFile(join(tmp.path, 'letter.txt'), 'dear')
    assert.is(await codeOf(openHome(tmp.path)), 'BAD_CONFIG')
    assert.equal(await readdir(tmp.path), ['letter.txt'])
    assert.is(await modeOf(tmp.path), 0o755)
    await rename(join(tmp.path, 'letter.txt'), join(tmp.path, 'cairn.toml'))
    await (await openHome(tmp.path)).release()
    await writeFile(join(tmp.path, 'letter.txt'), 'in a home there may be others')
    await (await openHome(tmp.path)).release()
  })
)

home(
  'all state survives a restart, and secrets have mode 0600',
  scoped(async (use) => {
    if (process.platform === 'win32') return console.log('SKIPPED: Windows has no file modes')
    const tmp = use(await temporary())
    const network = newNetwork({ open: false, replicas: 2 })
    const first = await openHome(tmp.path)
    await first.saveNetwork(network)
    await first.saveSettings(SETTINGS)
    await first.saveMembers([{ id: first.identity.id, addresses: ['/ip4/127.0.0.1/tcp/1'] }])
    await first.release()
    assert.is(await modeOf(join(tmp.path, 'network.json')), 0o600)

    const second = await openHome(tmp.path)
    assert.is(second.identity.id, first.identity.id)
    assert.is(second.token, first.token)
    assert.equal(await second.network(), network)
    const { version: _, ...settings } = (await second.settings()) as typeof SETTINGS & { version: number }
    assert.equal(settings, SETTINGS)
    assert.equal(await second.members(), [{ id: first.identity.id, addresses: ['/ip4/127.0.0.1/tcp/1'] }])
    await second.release()
  })
)

home(
  'wrong modes are corrected',
  scoped(async (use) => {
    if (process.platform === 'win32') return console.log('SKIPPED: Windows has no file modes')
    const tmp = use(await temporary())
    const first = await openHome(tmp.path)
    await first.saveNetwork(newNetwork({ open: false }))
    await first.release()
    await chmod(tmp.path, 0o755)
    for (const file of ['identity.key', 'token', 'network.json']) await chmod(join(tmp.path, file), 0o644)
    const second = await openHome(tmp.path)
    await second.network()
    assert.is(await modeOf(tmp.path), 0o700)
    for (const file of ['identity.key', 'token', 'network.json']) {
      assert.is(await modeOf(join(tmp.path, file)), 0o600, file)
    }
    await second.release()
  })
)

home(
  'a data directory of a newer version is refused and unlocked again',
  scoped(async (use) => {
    const tmp = use(await temporary())
    const first = await openHome(tmp.path)
    await first.saveSettings(SETTINGS)
    await first.release()
    const path = join(tmp.path, 'node.json')
    const kept = await readFile(path, 'utf8')
    await writeFile(path, kept.replace('"version": 1', '"version": 2'))
    assert.is(await codeOf(openHome(tmp.path)), 'NEWER_VERSION')
    await writeFile(path, '{"version": 1, "listen"')
    assert.is(await codeOf(openHome(tmp.path)), 'BAD_CONFIG')
    await writeFile(path, kept)
    await (await openHome(tmp.path)).release()
  })
)

home(
  'a damaged key is refused, never replaced',
  scoped(async (use) => {
    const tmp = use(await temporary())
    await writeFile(join(tmp.path, 'identity.key'), 'nonsense', { mode: 0o600 })
    assert.is(await codeOf(openHome(tmp.path)), 'BAD_CONFIG')
    assert.is(await readFile(join(tmp.path, 'identity.key'), 'utf8'), 'nonsense')
  })
)

home(
  'only one of two concurrent opens succeeds',
  scoped(async (use) => {
    const tmp = use(await temporary())
    const first = await openHome(tmp.path)
    assert.is(await codeOf(openHome(tmp.path)), 'LOCKED')
    await first.release()
  })
)

home(
  'readHome describes a data directory, running or not',
  scoped(async (use) => {
    const tmp = use(await temporary())
    assert.is(await readHome(join(tmp.path, 'nothing')), undefined)
    const network = newNetwork({ open: false })
    const opened = await openHome(tmp.path)
    await opened.saveNetwork(network)
    await opened.saveSettings(SETTINGS)
    const attributes = {
      id: opened.identity.id,
      name: 'amber-fox',
      network: { id: network.id, open: false, replicas: 3 },
      token: opened.token
    }
    assert.equal(await readHome(tmp.path), attributes)
    await opened.release()
    assert.equal(await readHome(tmp.path), attributes)
  })
)

home(
  'a token that may add survives a restart, and its scope is stored where 0.4.0 ignores it',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const first = await openHome(path)
    const { token } = await first.access.tokens.add({ may: ['read', 'add:album'] })
    await first.release()
    assert.equal(JSON.parse(await readFile(join(path, 'access.json'), 'utf8')).tokens[0].may, ['read'])
    const second = await openHome(path)
    await second.release()
    assert.equal(second.access.tokens.find(token)?.may, ['read', 'add:album'])
  })
)

home.run()
