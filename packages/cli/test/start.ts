// limit: 180 s
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createNode } from '../src/library.ts'
import { until } from '../src/local/processes.ts'
import { EXIT } from '../src/output/failure.ts'
import { isAlive, readRunning } from '../src/session/home.ts'
import { COMMAND, cairn, cleanEnv, type Exit, inTempFolder, jsonLines } from './support/run.ts'

const start = suite('start')

const LIMIT_MS = 60_000

interface Started {
  home: string
  /** The node's process id, from its running.json. */
  pid: number
  exited: Promise<Exit>
}

interface Scope {
  folder: string
  /** Runs `start` or `join` and waits until the node answers. */
  begin(home: string, args: string[], stdin?: string): Promise<Started>
  run(home: string, ...args: string[]): Promise<Exit>
}

/** Data directories in one temporary folder. All their nodes are stopped at the end. */
async function inScope(use: (scope: Scope) => Promise<void>): Promise<void> {
  await inTempFolder(async (folder) => {
    const children: ChildProcess[] = []
    const at = (home: string): string => join(folder, home)
    const scope: Scope = {
      folder,
      run: (home, ...args) => cairn([...args, '--home', at(home)]),
      async begin(home, args, stdin) {
        const child = spawn(process.execPath, [COMMAND, ...args, '--home', at(home)], { env: cleanEnv() })
        children.push(child)
        child.stdin.end(stdin)
        const finished = collect(child)
        let over: Exit | undefined
        finished.then((result) => {
          over = result
        })
        const running = await until(
          async () => {
            if (over !== undefined) throw new Error(`it ended: ${JSON.stringify(over)}`)
            return readRunning(at(home))
          },
          { limitMs: LIMIT_MS }
        )
        assert.ok(running, `${home} answers`)
        return { home: at(home), pid: running.pid, exited: finished }
      }
    }
    try {
      await use(scope)
    } finally {
      for (const child of children) child.kill('SIGTERM')
      await Promise.all(
        children.map((child) => until(() => (isOver(child) ? true : undefined), { limitMs: LIMIT_MS }))
      )
    }
  })
}

const isOver = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null

function collect(child: ChildProcess): Promise<Exit> {
  let stdout = ''
  let stderr = ''
  child.stdout?.on('data', (chunk) => {
    stdout += chunk
  })
  child.stderr?.on('data', (chunk) => {
    stderr += chunk
  })
  return new Promise((resolve) => {
    child.once('close', (exit) => resolve({ exit, stdout, stderr }))
  })
}

start('two nodes connect by invite, one leaves, the other stops', async () => {
  await inScope(async ({ begin, run }) => {
    const one = await begin('one', ['start', '--replicas', '2', '--port', '0'])
    const invite = (await run('one', 'invite', '-q')).stdout.trim()
    assert.is.not(invite, '')
    const two = await begin('two', ['join', '-', '--port', '0', '--name', 'second'], `${invite}\n`)
    const met = await until(
      async () => {
        const peers = jsonLines((await run('one', 'peers', '--json')).stdout)
        return peers.filter(({ state }) => state === 'alive').length === 2 ? peers : undefined
      },
      { limitMs: LIMIT_MS }
    )
    assert.ok(met?.some(({ name }) => name === 'second'))

    const put = await cairn(['put', '-', '--home', one.home], { stdin: 'hello' })
    assert.is(put.exit, 0, put.stderr)
    assert.match(put.stdout, /2\/2 replicas/)
    assert.is(put.stderr, '')
    const cid = put.stdout.split(' ')[0] as string
    assert.is((await run('two', 'cat', cid)).stdout, 'hello')

    const again = await run('one', 'start', '--port', '0')
    assert.is(again.exit, 1)
    assert.match(again.stderr, /LOCKED[\s\S]*try: /)

    const stays = await run('two', 'leave')
    assert.is(stays.exit, 11, stays.stderr)
    assert.is(stays.stdout, '')
    assert.match(stays.stderr, /\d+ blocks? would have only 1 copy left without it/)
    const left = await run('two', 'leave', '--force')
    assert.is(left.exit, 6, left.stderr)
    assert.match(left.stdout, /^second has left, and of \d+ blocks?: \d+ have 1/)
    assert.is((await two.exited).exit, 0)
    assert.not.ok(isAlive(two.pid))
    const known = async () => (await run('one', 'peers', '--json')).stdout.includes('"state":"left"')
    assert.ok(await until(async () => (await known()) || undefined, { limitMs: LIMIT_MS }), 'it is known')
    const restarted = await run('two', 'start', '--port', '0')
    assert.is(restarted.exit, 2, restarted.stderr)
    assert.match(restarted.stderr, /has left its network[\s\S]*cairn --home \S+ join INVITE/)

    const last = await run('one', 'leave')
    assert.is(last.exit, 7, last.stderr)
    assert.match(last.stderr, /\d+ blocks? would have no copy left/)
    const stopped = await run('one', 'stop')
    assert.is(stopped.exit, 0, stopped.stderr)
    const finished = await one.exited
    assert.is(finished.exit, 0, finished.stderr)
    assert.match(finished.stderr, /^\d{4}-\S+Z second has left/m)
    assert.is(await readRunning(one.home), undefined)
  })
})

start('secrets are readable only by their owner and are never printed', async () => {
  await inScope(async ({ begin, run }) => {
    const one = await begin('one', ['start', '--port', '0', '--json'])
    for (const name of ['identity.key', 'network.json', 'token', 'running.json']) {
      assert.is((await stat(join(one.home, name))).mode & 0o077, 0, name)
    }
    const { secret } = JSON.parse(await readFile(join(one.home, 'network.json'), 'utf8'))
    const token = (await readFile(join(one.home, 'token'), 'utf8')).trim()
    assert.is(typeof secret, 'string')
    const reported = [
      (await run('one', 'status', '--json')).stdout,
      (await run('one', 'peers', '--json')).stdout
    ]
    process.kill(one.pid, 'SIGTERM')
    const finished = await one.exited
    assert.is(finished.exit, 0, finished.stderr)
    for (const text of [...reported, finished.stdout, finished.stderr]) {
      assert.not.match(text, secret)
      assert.not.match(text, token)
    }
    assert.is(jsonLines(finished.stdout)[0]?.event, 'ready')
  })
})

start('-d refuses a folder with unrelated files and leaves its log alone', async () => {
  await inScope(async ({ folder, run }) => {
    await mkdir(join(folder, 'share'))
    for (const name of ['letter.txt', 'node.log']) await writeFile(join(folder, 'share', name), 'dear')
    const { exit: code, stderr } = await run('share', 'start', '-d', '--port', '0')
    assert.is(code, EXIT.usage, stderr)
    assert.match(stderr, 'is not a Cairn data directory, and is not empty: letter.txt')
    assert.is(await readFile(join(folder, 'share', 'node.log'), 'utf8'), 'dear')
  })
})

start('cairn.toml is used, and flags override it', async () => {
  await inScope(async ({ begin, run, folder }) => {
    const one = await begin('one', ['start', '--port', '0'])
    await run('one', 'stop')
    await one.exited
    await writeFile(join(folder, 'one', 'cairn.toml'), 'name = "from-file"\ncapacity = "2GB"\nport = 0\n')
    const again = await begin('one', ['start', '--name', 'flag', '--join=']) // as compose restarts a node
    const [status] = jsonLines((await run('one', 'status', '--json')).stdout)
    assert.is(status?.name, 'flag')
    assert.match(JSON.stringify(status), '"capacity":2000000000')
    await run('one', 'stop')
    assert.is((await again.exited).exit, 0)
  })
})

start('HOST:PORT joins an open network', async () => {
  const first = await createNode({ home: ':memory:', create: { open: true, replicas: 1 } })
  try {
    const port = /\/tcp\/(\d+)/.exec(`${first.addresses()[0]}`)?.[1]
    const second = await createNode({ home: ':memory:', join: `127.0.0.1:${port}` })
    await second.stop()
    assert.is(second.network.id, first.network.id)
  } finally {
    await first.stop()
  }
})

start('a failed join reports the cause with a matching exit code', async () => {
  await inScope(async ({ run, folder }) => {
    const nonsense = await run('one', 'join', 'nonsense', '--port', '0')
    assert.is(nonsense.exit, 2, nonsense.stderr)
    assert.match(nonsense.stderr, /BAD_INVITE[\s\S]*try: /)
    const empty = await cairn(['join', '-', '--home', join(folder, 'two')], { stdin: '\n' })
    assert.is(empty.exit, 2)
    const unset = await run('three', 'start', '--join=')
    assert.is(unset.exit, 2)
    assert.match(unset.stderr, 'has not joined a network yet')
    const both = await run('one', 'start', '--open', '--join', 'x')
    assert.is(both.exit, 2)
  })
})

start('on an external address, reads by CID need the token unless --free-reads is given', async () => {
  await inScope(async ({ begin, run }) => {
    for (const free of [false, true]) {
      const flags = ['--port', '0', '--host', '127.0.0.2', ...(free ? ['--free-reads'] : [])]
      const { home, exited } = await begin('one', ['start', ...flags])
      const url = (await readRunning(home))?.url ?? ''
      assert.match(url, /^http:\/\/127\.0\.0\.2:/)
      assert.is((await fetch(`${url}/v1/node`)).status, free ? 200 : 401)
      assert.is((await fetch(`${url}/v1/refs`)).status, 401)
      assert.is((await run('one', 'peers')).exit, 0)
      assert.is((await run('one', 'stop')).exit, 0)
      assert.is((await exited).exit, 0)
    }
    const wrong = await run('one', 'start', '--host', '203.0.113.7')
    assert.match(wrong.stderr, /not an address of this machine/)
  })
})

start('a restart serves the same, with the same certificate, until that is turned off', async () => {
  await inScope(async ({ begin, run }) => {
    const servedWith = async (flags: string[], check?: (home: string) => Promise<void>) => {
      const { home, exited } = await begin('one', ['start', ...flags])
      const { url, s3, files, tls } = (await readRunning(home)) ?? {}
      await check?.(home)
      assert.is((await run('one', 'stop')).exit, 0)
      assert.is((await exited).exit, 0)
      return [...[url, s3, files].map((each) => each?.replace(/:\d+$/, '')), tls?.fingerprint]
    }
    const flags = '--port 0 --s3 --s3-port 0 --files 0 --tls --host 0.0.0.0 --hostname nas.test'.split(' ')
    const first = await servedWith(flags, async (home) => {
      assert.match((await run('one', 'open', '--no-browser')).stdout, /^https:\/\/nas\.test:/)
      await cairn(['s3', 'keys', 'import', 'app', '--no-delete', '--home', home], { stdin: 'old secret\r\n' })
      assert.match(
        (await run('one', 's3', 'keys')).stdout,
        /^app +old secret +read and add to all buckets +until removed +- *$/m
      )
    })
    assert.equal(first.slice(0, 3), ['https://nas.test', 'https://nas.test', 'https://127.0.0.1'])
    assert.equal(await servedWith(['--no-s3']), first.with(1, undefined))
    const plain = await servedWith(['--no-tls', '--no-files', '--host', '127.0.0.1'])
    assert.equal(plain, ['http://127.0.0.1', undefined, undefined, undefined])
  })
})

start.run()
