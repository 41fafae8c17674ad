// limit: 600 s
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { lstat, mkdir, readFile, readlink, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { runningNodes } from '../../src/local/cluster.ts'
import { until } from '../../src/local/processes.ts'
import { isAlive } from '../../src/session/home.ts'
import { cairn, cleanEnv, type Exit, inTempFolder, jsonLines, LAUNCHER } from '../support/run.ts'

const cluster = suite('cluster')

/** Timeout for steps that take a second or two on an idle machine. */
const LIMIT_MS = 60_000
/** For checks that start a process. */
const POLLING = { limitMs: LIMIT_MS, everyMs: 1_000 }

interface Node {
  k: number
  pid: number
  url: string
  s3?: string
}

type Run = (...args: string[]) => Promise<Exit>

/** Runs a test with a detached cluster, and always stops its processes. */
async function withCluster(
  n: number,
  use: (run: Run, nodes: Node[], home: string) => Promise<void>,
  flags: readonly string[] = []
): Promise<void> {
  await inTempFolder(async (folder) => {
    const home = join(folder, 'home')
    const run: Run = (...args) => cairn(args, { env: { CAIRN_HOME: home } })
    try {
      const started = await run(
        'cluster',
        'start',
        String(n),
        '-d',
        '--repair-delay',
        '1s',
        '--json',
        ...flags
      )
      assert.is(started.exit, 0, started.stdout + started.stderr)
      const [ready] = jsonLines(started.stdout)
      await use(run, ready?.nodes as Node[], home)
    } finally {
      await run('cluster', 'stop', '--wipe')
    }
  })
}

function ok(finished: Exit, exit = 0): Exit {
  assert.is(finished.exit, exit, finished.stdout + finished.stderr)
  return finished
}

async function makeTree(folder: string): Promise<string> {
  const tree = join(folder, 'tree')
  await mkdir(join(tree, 'sub', 'empty'), { recursive: true })
  await writeFile(join(tree, 'a.txt'), 'hello')
  await writeFile(join(tree, 'sub', 'large'), Buffer.alloc(2_500_000, 'cairn'))
  await writeFile(join(tree, 'sub', '\u001b[2J'), '')
  await writeFile(join(tree, '.hidden'), 'h')
  await symlink('sub/large', join(tree, 'link'))
  return tree
}

cluster('a directory is stored, inspected and restored', async () => {
  await withCluster(3, async (run, nodes, home) => {
    const tree = await makeTree(join(home, '..'))
    const put = ok(await run('put', tree, '--verbose'))
    const [, cid = ''] =
      /^(bafy\w+) {2}tree\/ {2}2\.5 MB {2}3\/3 replicas \(.+, .+, .+\)\n$/.exec(put.stdout) ?? []
    assert.is.not(cid, '', put.stdout)
    assert.match(put.stderr, /left out 1 entry; --hidden includes hidden files/)
    assert.match(put.stderr, new RegExp(`Restore with: cairn .*get ${cid} -o restored-tree`))
    assert.is(ok(await run('cid', '-q', tree)).stdout, `${cid}\n`)
    assert.is(ok(await run('put', '-Q', '-q', tree)).stdout, `${cid}\n`)

    const ls = ok(await run('ls', cid)).stdout
    assert.match(ls, /^NAME +SIZE +CID\na\.txt +5 B +bafkrei/)
    assert.match(ls, /^sub\/ +- /m)
    const below = ok(await run('ls', `${cid}/sub`)).stdout
    assert.match(below, /\\u\{1b\}\[2J/)
    assert.not.match(below, '\u001b')
    assert.is(ok(await run('cat', `${cid}/a.txt`)).stdout, 'hello')
    assert.is(ok(await run('get', `${cid}/a.txt`, '--range', '1-3')).stdout, 'ell')
    ok(await run('cat', `${cid}/none`), 4)
    ok(await run('ls', 'notacid'), 4) // it could be a name, so it is not found

    const back = join(home, '..', 'back')
    ok(await run('get', cid, '-o', back))
    assert.is(await readFile(join(back, 'a.txt'), 'utf8'), 'hello')
    assert.ok((await readFile(join(back, 'sub', 'large'))).equals(await readFile(join(tree, 'sub', 'large'))))
    assert.is(await readlink(join(back, 'link')), 'sub/large')
    assert.ok((await lstat(join(back, 'sub', 'empty'))).isDirectory())
    assert.match(ok(await run('get', cid, '-o', back)).stderr, /2\.5 MB already present/)
    await writeFile(join(back, 'a.txt'), 'other')
    assert.match(ok(await run('get', cid, '-o', back), 1).stderr, /FILE_EXISTS/)
    assert.is(await readFile(join(back, 'a.txt'), 'utf8'), 'other')
    ok(await run('get', cid, '-o', back, '--force'))
    assert.is(await readFile(join(back, 'a.txt'), 'utf8'), 'hello')

    const pins = jsonLines(ok(await run('pin', 'ls', '--json')).stdout)
    assert.ok(pins.some(({ root, name }) => root === cid && name === 'tree/'))
    // A node that does not respond within a second is not counted.
    const status = await until(
      async () => /^HEALTHY /.exec((await run('status', cid)).stdout) ?? undefined,
      POLLING
    )
    assert.ok(status, 'three copies of all')
    const alive = await until(async () => {
      const peers = jsonLines(ok(await run('peers', '--json')).stdout)
      return peers.filter(({ state }) => state === 'alive').length === 3 ? peers : undefined
    }, POLLING)
    assert.is(alive?.length, 3)
    assert.is(nodes.length, 3)

    const car = join(home, '..', 'tree.car')
    ok(await run('car', 'export', cid, '-o', car))
    assert.match(ok(await run('car', 'import', car)).stdout, `${cid}  2.5 MB  3/3 replicas`)
    ok(await run('rm', cid))
  })
})

cluster('a killed node is detected and repaired, and a new one joins', async () => {
  await withCluster(4, async (run, nodes) => {
    ok(await cairnPut(run))
    const second = nodes[1] as Node
    assert.match(
      ok(await run('cluster', 'kill', '2')).stdout,
      new RegExp(`^killed n2 .*process ${second.pid}`)
    )
    assert.not.ok(isAlive(second.pid))
    ok(await run('cluster', 'kill', '2'), 4)
    const seen = await until(async () => {
      const [status] = jsonLines((await run('status', '--json')).stdout)
      return status?.alive === 3 && status.verdict === 'healthy' ? status : undefined
    }, POLLING)
    assert.ok(seen, 'three alive and healthy again')
    const added = jsonLines(ok(await run('cluster', 'add', '--json')).stdout)
    assert.is(added[0]?.k, 5)
    assert.is(ok(await run('cluster', 'status', '--json')).stdout.match(/"k":/g)?.length, 4)
    assert.match(ok(await run('cluster', 'start')).stdout, /^NODE .*\nn2 .*\n$/)
    assert.is(ok(await run('cluster', 'status', '--json')).stdout.match(/"k":/g)?.length, 5)
  })
})

async function cairnPut(run: Run): Promise<Exit> {
  return run('put', new URL('../../package.json', import.meta.url).pathname)
}

cluster('with fewer nodes than N a put is stored, warns, and exits with 6', async () => {
  await withCluster(2, async (run) => {
    const put = ok(await cairnPut(run), 6)
    assert.match(put.stdout, /2\/3 replicas/)
    assert.match(put.stderr, /stored with only 2 of 3 copies/)
    const cid = put.stdout.split(' ')[0] as string
    assert.match(ok(await run('status', cid), 6).stdout, /^UNDER-REPLICATED/)
    ok(await run('cluster', 'add'))
    const healed = await until(
      async () => ((await run('status', cid)).exit === 0 ? true : undefined),
      POLLING
    )
    assert.ok(healed, 'three copies once there are three members')
  })
})

cluster('a stopped cluster restarts with its data, also if a port was taken; --wipe deletes it', async () => {
  await withCluster(3, async (run, nodes, home) => {
    const cid = ok(
      await run('put', '-Q', '-q', new URL('../../package.json', import.meta.url).pathname)
    ).stdout.trim()
    ok(await run('cluster', 'start', '3', '-d'), 1)
    const running = await readFile(join(home, 'cluster', 'n2', 'running.json'), 'utf8')
    assert.is(ok(await run('cluster', 'stop')).stdout, 'stopped 3 nodes\n')
    const squatter = createServer((socket) => socket.destroy())
    try {
      await once(squatter.listen(Number(/\/tcp\/(\d+)/.exec(running)?.[1]), '127.0.0.1'), 'listening')
      for (const { pid } of nodes) assert.not.ok(isAlive(pid))
      ok(await run('cat', cid), 3)
      ok(await run('cluster', 'start', '-d'))
    } finally {
      squatter.close()
    }
    assert.match(ok(await run('cat', cid)).stdout, '"@cairn/cli"')
    assert.is(ok(await run('cluster', 'stop')).stdout, 'stopped 3 nodes\n')
    assert.match(ok(await run('cluster', 'stop', '--wipe')).stderr, 'deleted the data of an earlier cluster')
    assert.is(await lstat(join(home, 'cluster')).catch(() => 'gone'), 'gone')
    const { stdout, stderr } = ok(await run('cluster', 'stop', '--wipe'))
    assert.equal([stdout, stderr], ['no cluster was running\n', ''])
  })
})

/** Runs a cluster in the foreground until `end` stops it. */
async function inForeground(end: (pids: { command: number; main: number }) => void): Promise<void> {
  await inTempFolder(async (home) => {
    const command = spawn(process.execPath, [LAUNCHER, 'cluster', 'start', '2', '--home', home], {
      env: cleanEnv(),
      stdio: 'ignore'
    })
    try {
      const running = await until(
        async () => {
          const nodes = await runningNodes(home)
          return nodes.length === 2 ? nodes : undefined
        },
        { limitMs: LIMIT_MS }
      )
      assert.ok(running, 'two nodes')
      const { whilePid } = JSON.parse(await readFile(join(home, 'cluster', 'n1.json'), 'utf8'))
      end({ command: command.pid as number, main: whilePid })
      const pids = [whilePid, ...running.map(({ pid }) => pid)]
      const gone = await until(() => (pids.some(isAlive) ? undefined : true), { limitMs: LIMIT_MS })
      assert.ok(gone, 'no process is left')
      assert.equal(await runningNodes(home), [])
    } finally {
      await cairn(['cluster', 'stop', '--wipe', '--home', home])
      command.kill('SIGKILL')
    }
  })
}

cluster('in the foreground, a signal stops the whole cluster', async () => {
  await inForeground(({ command }) => process.kill(command, 'SIGTERM'))
})

cluster('in the foreground, no process outlives a killed CLI', async () => {
  await inForeground(({ main }) => process.kill(main, 'SIGKILL'))
})

cluster(
  'a restarted node or cluster keeps its ports, and with --s3 every node reports its endpoint',
  async () => {
    const use = async (run: Run, nodes: Node[]): Promise<void> => {
      ok(await run('cluster', 'kill', '2'))
      const back = jsonLines(ok(await run('cluster', 'start', '--json')).stdout)[0]?.nodes as Node[]
      const ports = [nodes[1], back[0]].map((node) =>
        [node?.url, node?.s3].map((url) => new URL(url ?? '').port)
      )
      assert.equal(ports, [
        ['17402', '17481'],
        ['17402', '17481']
      ])
      ok(await run('cluster', 'kill', '2'))
      assert.match(ok(await run('cluster', 'start')).stdout, / S3\n/)
      ok(await run('cluster', 'add'))
      const now = jsonLines(ok(await run('cluster', 'status', '--json')).stdout)[0]?.nodes as Node[]
      assert.is(now.length, 3)
      for (const { s3 } of now) assert.match(await (await fetch(`${s3}/photos`)).text(), 'AccessDenied')
      ok(await run('cluster', 'stop'))
      const [ready] = jsonLines(ok(await run('cluster', 'start', '1', '-d', '--json')).stdout)
      const [again] = (ready?.nodes ?? []) as Node[]
      assert.equal([again?.url, again?.s3], [nodes[0]?.url, nodes[0]?.s3])
    }
    await withCluster(2, use, ['--s3', '--port', '17401', '--s3-port', '17480'])
  }
)

cluster.run()
