// limit: 120 s
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { configure } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { listenOf, scaledTimeouts, TESTNET_NODES_MAX } from '../../src/local/testnet.ts'
import { cairn, cleanEnv, inTempFolder, LAUNCHER } from '../support/run.ts'

const testnet = suite('testnet')

interface NodeOutput {
  event?: string
  seconds?: number
  each?: { cpuS: number; bytes: number }
}

/** Joins from an unrelated data directory, and stops again. Returns the id of the network. */
async function joinTestnet(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  let id: string | undefined
  await inTempFolder(async (home) => {
    const args = ['join', 'testnet', '--port', '0', '--capacity', '64MiB', '--json', '--home', home]
    const child = spawn(process.execPath, [LAUNCHER, ...args], { env, stdio: ['ignore', 'pipe', 'inherit'] })
    const exitError = once(child, 'exit')
    try {
      for await (const line of createInterface({ input: child.stdout })) {
        id = (JSON.parse(line) as { network?: { id: string } }).network?.id
        if (id !== undefined) break
      }
    } finally {
      child.kill('SIGTERM')
      await exitError
    }
  })
  return id
}

testnet('each node has an address of its own, in a range of its own', () => {
  const hosts = Array.from({ length: TESTNET_NODES_MAX }, (_, i) => listenOf(i + 1).split('/')[2] ?? '')
  const ranges = new Set(hosts.map((host) => host.split('.').slice(0, 3).join('.')))
  assert.is(ranges.size, TESTNET_NODES_MAX)
  for (const host of hosts) {
    assert.match(host, /^127\./)
    assert.ok(
      host.split('.').every((part) => Number(part) < 255),
      host
    )
  }
})

testnet('intervals are stretched only when many nodes share a CPU', () => {
  assert.equal(configure(scaledTimeouts(10, 2)), configure())
  assert.is(configure(scaledTimeouts(100, 64)).probeIntervalMs, configure().probeIntervalMs)
  for (const count of [100, 300, TESTNET_NODES_MAX]) {
    const { probeIntervalMs, newsIntervalMs, compareIdleMs } = configure(scaledTimeouts(count, 2))
    const messages = (2 * count) / probeIntervalMs + (2 * count) / compareIdleMs
    assert.ok(1_000 * messages < 100, `${1_000 * messages} probes and comparisons a second in all`)
    assert.ok(newsIntervalMs < probeIntervalMs)
  }
})

testnet(
  'nodes connect, one stops and restarts, another joins by name, and all shut down together',
  async () => {
    if (process.platform !== 'linux') return console.log('SKIPPED: only Linux has all of 127.0.0.0/8')
    await inTempFolder(async (folder) => {
      const args = ['testnet', '4', '--churn', '1s', '--capacity', '64MiB', '--json', '--home', folder]
      const env = { ...cleanEnv(), CAIRN_TESTNET: randomUUID() }
      const child = spawn(process.execPath, [LAUNCHER, ...args], {
        env,
        stdio: ['ignore', 'pipe', 'ignore']
      })
      const exitError = once(child, 'exit')
      try {
        const away: number[] = []
        for await (const line of createInterface({ input: child.stdout })) {
          const output = JSON.parse(line) as { event?: string; nodes?: number; met?: boolean; away?: number }
          if (output.event === 'ready' && output.nodes !== undefined)
            assert.equal([output.nodes, output.met], [4, true])
          if (output.event === 'churn') away.push(output.away ?? -1)
          if (away.length === 2) break
        }
        assert.equal(away, [1, 0])
        const peers = await cairn(['peers', '--home', folder, '--json'])
        assert.is(peers.stdout.trim().split('\n').length, 4, peers.stderr)
        const { stdout } = await cairn(['network', '--home', folder, '--json'])
        assert.is(await joinTestnet(env), (JSON.parse(stdout) as { id: string }).id)
      } finally {
        child.kill('SIGTERM')
        await exitError
      }
      assert.is((await cairn(['cluster', 'status', '--home', folder])).exit, 3, 'nothing runs any more')
    })
  }
)

testnet('--for ends the testnet and reports the cost per node', async () => {
  if (process.platform !== 'linux') return console.log('SKIPPED: only Linux has all of 127.0.0.0/8')
  await inTempFolder(async (folder) => {
    const args = ['testnet', '3', '--for', '2s', '--capacity', '64MiB', '--json', '--home', folder]
    const { exit, stdout, stderr } = await cairn(args)
    assert.is(exit, 0, stderr)
    const output = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as NodeOutput)
    const cost = output.find(({ event }) => event === 'cost')
    assert.ok(cost?.each !== undefined && cost.seconds !== undefined, stdout)
    assert.ok(cost.seconds >= 2 && cost.each.cpuS > 0 && cost.each.bytes > 1e6, stdout)
    assert.is((await cairn(['cluster', 'status', '--home', folder])).exit, 3, 'nothing runs any more')
  })
})

testnet.run()
