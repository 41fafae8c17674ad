/** Port mapping against a stand-in router on loopback. `test/upnp.ts` covers discovery with miniupnpd. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { mapPortsOn, RENEW_MS } from '../../src/net/upnp.ts'
import { type WanConnection, wanConnections } from '../../src/net/upnp-discovery.ts'

const SERVICE = 'urn:schemas-upnp-org:service:WANIPConnection'
/** An external port that the router has given to another host. */
const TAKEN = '4001'

/** `calls` receives the action, external port and protocol of each request. */
async function withRouter(version: 1 | 2, use: (router: WanConnection, calls: string[]) => Promise<void>) {
  const calls: string[] = []
  const server = createServer(async (req, res) => {
    const body = await text(req)
    const field = (name: string) => new RegExp(`<${name}>(.*?)<`).exec(body)?.[1]
    const action = /#(\w+)/.exec(`${req.headers.soapaction}`)?.[1]
    calls.push(`${action} ${field('NewExternalPort')} ${field('NewProtocol')}`)
    res.setHeader('connection', 'close')
    if (action === 'AddAnyPortMapping') res.end('<NewReservedPort>5001</NewReservedPort>')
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
      mock.timers.tick(12 * RENEW_MS)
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

upnp('finds services of both versions in embedded devices, on the router itself only', () => {
  const service = [
    { serviceType: `${SERVICE}:1`, controlURL: '/one' },
    { serviceType: `${SERVICE}:2`, controlURL: 'two' },
    { serviceType: `${SERVICE}:2`, controlURL: 'http://elsewhere.invalid/' },
    { serviceType: 'urn:schemas-upnp-org:service:Layer3Forwarding:1', controlURL: '/other' }
  ]
  const device = { deviceList: { device: { serviceList: { service } } } }
  const found = wanConnections(device, new URL('http://router.invalid/root.xml'))
  assert.equal(
    found.map(({ controlUrl }) => controlUrl.pathname),
    ['/one', '/two']
  )
})

upnp.run()
