/** The API server under overload and with stalled clients. */
// limit: 120 s
import { connect, type Socket } from 'node:net'
import { type Block, carOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { BULK_MAX } from '../src/routes/bulk.ts'
import { loneNode } from './support/lone.ts'
import {
  ask,
  askBlocks,
  CID_TEXT,
  collect,
  during,
  ID,
  type Served,
  send,
  served,
  someBlocks,
  until,
  withToken
} from './support/served.ts'

const load = suite('a server under load')

load('transfers above the limit get BUSY, and the API stays responsive', async () => {
  const node = loneNode()
  const gate = Promise.withResolvers<void>()
  const get = node.get
  node.get = async (...args) => {
    await gate.promise
    return get(...args)
  }
  await during(
    async (at) => {
      const [block] = someBlocks(1, 1_000) as [Block]
      await send(at, await collect(carOf([], [block])))
      const waiting = Array.from({ length: 65 }, () => askBlocks(at, [block]))
      const busy = await Promise.race(waiting)
      assert.is(busy.status, 503)
      assert.is(((await busy.json()) as { error: { code: string } }).error.code, 'BUSY')
      assert.is((await ask(`${at.url}/healthz`)).status, 200)
      gate.resolve()
      const statuses = (await Promise.all(waiting)).map(({ status }) => status)
      assert.is(statuses.filter((status) => status === 200).length, 64)
      await Promise.all(
        (await Promise.all(waiting)).map((response) =>
          response.bodyUsed ? undefined : response.arrayBuffer()
        )
      )
    },
    {},
    node
  )()
})

/** A request that stalls before the end of its declared body. */
function halfSent(
  at: Served,
  announced: number,
  sent: Uint8Array
): { socket: Socket; received: () => string } {
  const { hostname, port } = new URL(at.url)
  const socket = connect(Number(port), hostname)
  const head = [
    `POST /v1/uploads/${ID}/blocks HTTP/1.1`,
    `host: ${at.host}`,
    `authorization: Bearer ${at.node.token}`,
    'content-type: application/vnd.ipld.car',
    `content-length: ${announced}`
  ]
  socket.write(`${head.join('\r\n')}\r\n\r\n`)
  socket.write(sent)
  let reported = ''
  socket.on('data', (part) => {
    reported += part
  })
  socket.on('error', () => {})
  return { socket, received: () => reported }
}

load(
  'stalled uploads and missing bodies block nobody for long',
  during(
    async (at) => {
      const [large, small] = [someBlocks(1, 1_000_000), someBlocks(1, 1_000)]
      const half = (await collect(carOf([], large))).subarray(0, 500_000)
      const hung = [half, half].map((sent) => halfSent(at, 50_000_000, sent))
      const car = await collect(carOf([], small))
      try {
        await until(() => at.held().sending > 0)
        assert.is((await send(at, car)).status, 200, 'room is held for what arrives')
        while (hung.length < BULK_MAX) hung.push(halfSent(at, 50_000_000, new Uint8Array(0)))
        await until(async () => (await send(at, car)).status === 503)
        await until(async () => (await send(at, car)).status === 200)
        const reported = hung.find((one) => one.received() !== '')?.received() ?? ''
        assert.match(reported, /^HTTP\/1.1 503 /)
        assert.match(reported, /while others waited/)
      } finally {
        for (const { socket } of hung) socket.destroy()
      }
    },
    { direct: true }
  )
)

load('close waits for a running response, but not for idle connections', async () => {
  const node = loneNode()
  const gate = Promise.withResolvers<void>()
  const begun = Promise.withResolvers<void>()
  const statusOf = node.statusOf
  node.statusOf = async (root) => {
    begun.resolve()
    await gate.promise
    return statusOf(root)
  }
  const at = await served({}, node)
  const { hostname, port } = new URL(at.url)
  const silent = connect(Number(port), hostname).on('error', () => {})
  await new Promise((resolve) => silent.once('connect', resolve))
  const answer = fetch(`${at.url}/v1/status/${CID_TEXT}`, { headers: withToken(node) })
  await begun.promise
  await (await fetch(`${at.url}/healthz`)).text() // leaves a connection kept alive
  const closed = at.close()
  await new Promise((resolve) => silent.once('close', resolve))
  gate.resolve()
  assert.is((await answer).status, 200)
  await closed
})

load(
  '1,000 slowloris connections do not block the server',
  during(
    async (at) => {
      const { hostname, port } = new URL(at.url)
      const sockets = await Promise.all(
        Array.from({ length: 1_000 }, async () => {
          const socket = connect(Number(port), hostname).on('error', () => {})
          await new Promise((resolve) => socket.once('connect', resolve))
          socket.write('GET /v1/status HTTP/1.1\r\nHost: loc')
          return socket
        })
      )
      try {
        assert.is((await ask(`${at.url}/healthz`)).status, 200)
      } finally {
        for (const socket of sockets) socket.destroy()
      }
    },
    { direct: true }
  )
)

load.run()
