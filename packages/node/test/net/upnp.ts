/**
 * Port mapping against a stand-in router on loopback.
 * `test/network/upnp.ts` covers discovery with miniupnpd.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mapPortsOn } from '../../src/net/upnp.ts'
import { discoverRouters, type WanConnection } from '../../src/net/upnp-discovery.ts'

const SERVICE = 'urn:schemas-upnp-org:service:WANIPConnection'
/** An external port that the router has given to another host. */
const TAKEN = '4001'

/** `calls` receives the action, external port and protocol of each request. */
async function withRouter(
  version: 1 | 2,
  use: (router: WanConnection, calls: string[]) => Promise<void>,
  { isPermanent = false } = {}
) {
  const calls: string[] = []
  const server = createServer(async (req, res) => {
    const body = await text(req)
    const field = (name: string) => new RegExp(`<${name}>(.*?)<`).exec(body)?.[1]
    const action = /#(\w+)/.exec(`${req.headers.soapaction}`)?.[1]
    calls.push(`${action} ${field('NewExternalPort')} ${field('NewProtocol')}`)
    res.setHeader('connection', 'close')
    if (isPermanent && Number(field('NewLeaseDuration')) > 0)
      res.writeHead(500).end('<errorCode>725</errorCode>')
    else if (action === 'AddAnyPortMapping') res.end('<NewReservedPort>5001</NewReservedPort>')
    else if (field('NewExternalPort') === TAKEN) res.writeHead(500).end('<errorCode>718</errorCode>')
    else res.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const controlUrl = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/control`)
    await use({ type: `${SERVICE}:${version}`, controlUrl }, calls)
  } finally {
    server.close()
  }
}

const upnp = suite('upnp')

upnp('renews once per round, and deletes by external port and protocol', () =>
  withRouter(2, async (router, calls) => {
    mock.timers.enable({ apis: ['setInterval'] })
    try {
      const mappings = await mapPortsOn(router, [4001])
      assert.equal(mappings?.ports, [5001])
      mock.timers.tick(3 * 3_600_000)
      await mappings?.close()
      const renewals = Array.from({ length: 12 }, () => 'AddPortMapping 5001 TCP')
      assert.equal(calls, ['AddAnyPortMapping 4001 TCP', ...renewals, 'DeletePortMapping 5001 TCP'])
    } finally {
      mock.timers.reset()
    }
  })
)

upnp('picks another external port when a version 1 router reports a conflict', () =>
  withRouter(1, async (router, calls) => {
    const mappings = await mapPortsOn(router, [4001])
    await mappings?.close()
    const port = mappings?.ports[0]
    assert.equal(calls, [
      'AddPortMapping 4001 TCP',
      `AddPortMapping ${port} TCP`,
      `DeletePortMapping ${port} TCP`
    ])
  })
)

upnp('takes a permanent lease from a router that grants no other, and deletes it', async () => {
  for (const version of [1, 2] as const) {
    const use = async (router: WanConnection, calls: string[]) => {
      const mappings = await mapPortsOn(router, [4001])
      assert.is(mappings?.ports.length, 1)
      await mappings?.close()
      assert.is(calls.at(-1), `DeletePortMapping ${mappings?.ports[0]} TCP`)
    }
    await withRouter(version, use, { isPermanent: true })
  }
})

const serviceOf = (type: string, url: string) =>
  `<service><serviceType>${type}</serviceType>\n<controlURL> ${url} </controlURL></service>`
const DESCRIPTION = `<root><device><deviceList><device><serviceList>
  ${serviceOf('urn:schemas-upnp-org:service:Layer3Forwarding:1', '/other')}
  ${serviceOf(`${SERVICE}:1`, '/one?a&amp;b')}
  ${serviceOf(`${SERVICE}:2`, 'http://elsewhere.invalid/')}
  ${serviceOf(`${SERVICE}:2`, 'two')}
</serviceList></device></deviceList></device></root>`

upnp('finds the services on the router itself, whatever other devices answer', async () => {
  const requested: string[] = []
  const endlessClosed = Promise.withResolvers<void>()
  const server = createServer((req, res) => {
    requested.push(`${req.url}`)
    if (req.url === '/router') void endlessClosed.promise.then(() => res.end(DESCRIPTION))
    if (req.url === '/endless') res.on('close', endlessClosed.resolve).write(Buffer.alloc(100_000))
  })
  const devices = createSocket('udp4', (_search, { address, port }) => {
    const http = (server.address() as AddressInfo).port
    const locations = [
      'nonsense',
      `http://localhost:${http}/another-host`,
      ...['silent', 'endless', 'router', 'router'].map((path) => `http://127.0.0.1:${http}/${path}`)
    ]
    const answers = locations.map((location) => `HTTP/1.1 200 OK\r\nLocation: ${location}\r\n\r\n`)
    for (const answer of ['', 'UNKNOWN * HTTP/1.1', ...answers]) devices.send(answer, port, address)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await once(devices.bind(0, '127.0.0.1'), 'listening')
  const done = new AbortController()
  try {
    // The first address is not one of this machine.
    const search = { from: ['192.0.2.1', '127.0.0.1'], host: '127.0.0.1', port: devices.address().port }
    const found: string[] = []
    for await (const { controlUrl } of discoverRouters(done.signal, search))
      if (found.push(controlUrl.pathname + controlUrl.search) === 2) done.abort()
    assert.equal(found, ['/one?a&b', '/two'])
    assert.equal(requested.filter((path) => path !== '/silent').sort(), ['/endless', '/router'])
  } finally {
    devices.close()
    server.close().closeAllConnections()
  }
})

upnp.run()
