/** The link emulator of the sites benchmark. Only lower bounds of real times are asserted. */
// beside others
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { run } from '../../scripts/bench/daemons.ts'
import { type Site, withSites } from '../../scripts/bench/sites/emulator.ts'
import { createLink } from '../../scripts/bench/sites/link-model.ts'
import { WHY_NO_SPACES } from '../support/netns.ts'

test('a link has a delay, a rate, a bounded queue and random loss', () => {
  let draw = 0.5
  const arrivalOf = createLink({ mbit: 1, delayMs: 25, queueMs: 20, loss: 0.01 }, () => draw)
  assert.equal(
    [0, 0, 0, 0, 10, 100].map((nowMs) => arrivalOf(1_250, nowMs)),
    [35, 45, 55, undefined, 65, 135]
  )
  draw = 0.005
  assert.is(arrivalOf(1_250, 200), undefined)
})

test('TCP between two sites is no faster than the uplink', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  const line = { upMbit: 2, downMbit: 100, rttMs: 100, queueMs: 200, loss: 0 }
  await withSites([line, line], async (sites) => {
    const [from, to] = sites as [Site, Site]
    const serve = 'net.createServer((socket) => socket.end(Buffer.alloc(250_000))).listen(80, console.log)'
    const read = `const since = performance.now(), socket = net.connect(80, '${from.address}').resume()
      socket.on('end', () => console.log(JSON.stringify([socket.bytesRead, performance.now() - since])))`
    const server = spawn(...from.command(process.execPath, ['-e', serve]))
    const exited = once(server, 'exit')
    try {
      await once(server.stdout, 'data')
      const [bytes, ms] = JSON.parse(await run(...to.command(process.execPath, ['-e', read])))
      assert.is(bytes, 250_000)
      assert.ok(ms >= 1_200, `${ms} ms`)
      assert.ok(from.sentBytes() > bytes && to.sentBytes() < bytes)
    } finally {
      server.kill()
      await exited
    }
  })
})

test.run()
