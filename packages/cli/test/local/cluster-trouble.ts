// limit: 300 s
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readyLimitMs } from '../../src/local/cluster-node.ts'
import { EXIT } from '../../src/output/failure.ts'
import { cairn, inTempFolder, jsonLines } from '../support/run.ts'

const trouble = suite('cluster failures')

trouble('the startup timeout grows with the nodes per core', () => {
  assert.is(readyLimitMs(2, 2), 70_000)
  assert.is(readyLimitMs(30, 2), 210_000)
  assert.ok(readyLimitMs(30, 2) > readyLimitMs(30, 16))
})

trouble('a node that fails to start is reported and the others stay up', async () => {
  await inTempFolder(async (folder) => {
    const home = join(folder, 'home')
    const run = (...args: string[]) => cairn(args, { env: { CAIRN_HOME: home } })
    const broken = join(home, 'cluster', 'n2')
    await mkdir(broken, { recursive: true, mode: 0o700 })
    await writeFile(join(broken, 'identity.key'), 'no key', { mode: 0o600 })
    try {
      const started = await run('cluster', 'start', '3', '-d', '--json')
      assert.is(started.exit, 1, started.stdout + started.stderr)
      assert.match(started.stderr, /node 2 did not start: \S+identity.key does not contain a key/)
      const [ready] = jsonLines(started.stdout)
      const ks = (nodes: unknown) => (nodes as { k: number }[]).map(({ k }) => k)
      assert.equal(ks(ready?.nodes), [1, 3])
      const [status] = jsonLines((await run('cluster', 'status', '--json')).stdout)
      assert.equal(ks(status?.nodes), [1, 3])
    } finally {
      await run('cluster', 'stop', '--wipe')
    }
  })
})

trouble('a folder with unrelated files is refused', async () => {
  await inTempFolder(async (folder) => {
    await writeFile(join(folder, 'letter.txt'), 'dear')
    for (const args of [
      ['cluster', 'start', '1', '-d'],
      ['testnet', '2'],
      ['config', 'init']
    ]) {
      const { exit, stderr } = await cairn([...args, '--home', folder])
      assert.is(exit, EXIT.usage, stderr)
      assert.match(stderr, 'is not empty: letter.txt')
    }
    assert.equal(await readdir(folder), ['letter.txt'])
  })
})

trouble('two clusters that start at once do not compete for a port', async () => {
  await inTempFolder(async (folder) => {
    const homes = ['a', 'b'].map((name) => join(folder, name))
    const each = (...args: string[]) =>
      Promise.all(homes.map((home) => cairn(['cluster', ...args, '--json', '--home', home])))
    try {
      const started = await each('start', '1', '-d')
      for (const { exit, stderr } of started) assert.is(exit, 0, stderr)
      const urls = started.map(({ stdout }) => {
        const [ready] = jsonLines(stdout) as { nodes: { url: string }[] }[]
        return ready?.nodes[0]?.url
      })
      assert.is.not(urls[0], urls[1])
    } finally {
      await each('stop', '--wipe')
    }
  })
})

trouble.run()
