import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs, { mkdir, readFile, writeFile } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { type AddressInfo, createServer } from 'node:net'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { homePath } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../src/local/processes.ts'
import {
  clusterHomes,
  findTargets,
  isAlive,
  nodeUrl,
  readRunning,
  removeRunning,
  writeRunning
} from '../../src/session/home.ts'
import { inTempFolder } from '../support/run.ts'

const home = suite('home')

/** Above the largest process id that Linux gives. */
const NOBODY = 2 ** 22 + 1

home('a node is named by URL or by HOST:PORT', () => {
  assert.is(nodeUrl('127.0.0.1:7401'), 'http://127.0.0.1:7401')
  assert.is(nodeUrl('http://127.0.0.1:7401/'), 'http://127.0.0.1:7401')
  assert.is(nodeUrl('https://node.example/x'), 'https://node.example')
  for (const text of ['http://[', '', 'a b']) {
    assert.throws(
      () => nodeUrl(text),
      (error: unknown) => CairnError.is(error, 'BAD_REQUEST')
    )
  }
})

home('a killed node is not running, although its parent has not reaped it', async () => {
  if (process.platform !== 'linux') return console.log('SKIPPED: needs /proc')
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec cat'])
  const pid = Number(String(await once(parent.stdout, 'data')))
  try {
    const untilStat = async (of: number | undefined, text: string) => {
      const check = async () => (await readFile(`/proc/${of}/stat`, 'utf8')).includes(text) || undefined
      assert.ok(await until(check, { limitMs: 30_000 }), text)
    }
    await untilStat(parent.pid, '(cat)')
    process.kill(pid, 'SIGKILL')
    await untilStat(pid, ') Z ')
    assert.not.ok(isAlive(pid))
    await inTempFolder(async (folder) => {
      await writeRunning(folder, { pid, url: 'http://127.0.0.1:1', addresses: [] })
      assert.is(await readRunning(folder), undefined)
    })
  } finally {
    parent.kill()
  }
})

home('a node is running only if its process lives and its file is intact', async () => {
  await inTempFolder(async (folder) => {
    assert.is(await readRunning(folder), undefined)
    const running = { pid: process.pid, url: 'http://127.0.0.1:1', addresses: [] }
    await writeRunning(folder, { ...running, pid: NOBODY })
    assert.is(await readRunning(folder), undefined)
    for (const text of ['', '{', '{}', 'null', '{"pid":"1"}', '{"pid":1.5,"url":"x","addresses":[]}']) {
      await writeFile(join(folder, 'running.json'), text)
      assert.is(await readRunning(folder), undefined, text)
    }
    await removeRunning(folder)
    await removeRunning(folder)
  })
})

home('without /proc, a process that has reused the id is no node, because the port is closed', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const localUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const read = fs.readFile
  fs.readFile = ((path: string, encoding: 'utf8') =>
    read(String(path).replace(/^\/proc\//, '/no-proc/'), encoding)) as typeof read
  syncBuiltinESMExports()
  try {
    await inTempFolder(async (folder) => {
      await writeRunning(folder, { pid: process.pid, url: 'https://nas.invalid', localUrl, addresses: [] })
      assert.is((await readRunning(folder))?.pid, process.pid)
      await once(server.close(), 'close')
      assert.is(await readRunning(folder), undefined)
    })
  } finally {
    server.close()
    fs.readFile = read
    syncBuiltinESMExports()
  }
})

home('an empty variable does not select a data directory', () => {
  const before = process.env.CAIRN_HOME
  process.env.CAIRN_HOME = ''
  try {
    assert.is(homePath(undefined), join(homedir(), '.cairn'))
    assert.throws(
      () => homePath(''),
      (error: unknown) => CairnError.is(error, 'BAD_REQUEST')
    )
  } finally {
    if (before === undefined) delete process.env.CAIRN_HOME
    else process.env.CAIRN_HOME = before
  }
})

home('isAlive distinguishes a live process from a missing one', () => {
  assert.ok(isAlive(process.pid))
  assert.not.ok(isAlive(NOBODY))
})

home('cluster directories are sorted by number, and other entries ignored', async () => {
  await inTempFolder(async (folder) => {
    assert.equal(await clusterHomes(folder), [])
    for (const name of ['n10', 'n2', 'n1', 'n0', 'nx', 'n1.log', 'logs']) {
      await mkdir(join(folder, 'cluster', name), { recursive: true })
    }
    assert.equal(
      (await clusterHomes(folder)).map(({ k }) => k),
      [1, 2, 10]
    )
  })
})

home('named nodes are used as given; with none, the error has a hint', async () => {
  await inTempFolder(async (folder) => {
    assert.equal(
      (await findTargets(folder, ['127.0.0.1:1', 'http://127.0.0.1:2'])).map(({ url }) => url),
      ['http://127.0.0.1:1', 'http://127.0.0.1:2']
    )
    const error = await findTargets(folder, []).catch((error) => error)
    assert.ok(CairnError.is(error, 'UNREACHABLE'))
    assert.match(String((error as CairnError).shellHint), /cairn start/)
  })
})

home.run()
