/** A node of a release that this client no longer supports. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inTempFolder } from './support/run.ts'
import { inProcess } from './support/scope.ts'

/** Runs a command against a node of this version. Also returns the requests that the node has received. */
function runAgainst(version: string, ...args: string[]) {
  const requests: string[] = []
  const node = { id: 'id', name: 'cellar', version, network: { id: 'network', open: false, replicas: 3 } }
  const server = createServer((req, res) => {
    requests.push(`${req.method} ${req.url}`)
    res.writeHead(200, { connection: 'close' }).end(JSON.stringify(req.url === '/v1/node' ? node : {}))
  })
  return inTempFolder(async (home) => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    try {
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
      return { ...(await inProcess(['--home', home, '--node', url, ...args], 'token')), requests }
    } finally {
      await once(server.close(), 'close')
    }
  })
}

test('a command refuses a node before 0.6.0, and gives the upgrade step', async () => {
  const { exit, stderr, requests } = await runAgainst('0.5.1', 'ref', 'rm', 'docs')
  assert.is(exit, 1)
  assert.match(stderr, 'node cellar runs Cairn 0.5.1, but this client needs 0.6.0 or later')
  assert.match(stderr, 'install this version')
  assert.not.match(requests.join(), /POST|DELETE/)
})

test('such a node can still be stopped', async () => {
  const { exit, stdout, requests } = await runAgainst('0.5.1', 'stop')
  assert.equal([exit, stdout, requests.at(-1)], [0, 'stopped the node\n', 'POST /v1/stop'])
})

test('nodes of 0.6.0 and later are accepted', async () => {
  for (const version of ['0.6.0', '0.10.0', '1.0.0'])
    assert.is((await runAgainst(version, 'stop')).stdout, 'stopped cellar\n', version)
})

test.run()
