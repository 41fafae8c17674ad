/**
 * NAT-PMP against a stand-in router on loopback.
 * `test/network/upnp.ts` covers a real one, with miniupnpd.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mock } from 'node:test'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Gateway, mapPortsByNatPmp } from '../../src/net/nat-pmp.ts'
import { defaultGatewaysIn } from '../../src/net/port-mapping.ts'

const PORT = 4001

function responseOf({ result = 0, internal = PORT, external = 5001, lifetimeS = 120 } = {}): Buffer {
  const response = Buffer.alloc(16)
  response.set([0, 130, 0, result])
  response.writeUInt16BE(internal, 8)
  response.writeUInt16BE(external, 10)
  response.writeUInt32BE(lifetimeS, 12)
  return response
}

/** `requests` receives each request in hexadecimal. Time stands still, so nothing is sent twice. */
async function withRouter(
  respond: (count: number) => Buffer[],
  use: (gateway: Gateway, requests: string[]) => Promise<void>
): Promise<void> {
  const requests: string[] = []
  const router = createSocket('udp4', (request, { address, port }) => {
    for (const datagram of respond(requests.push(request.toString('hex'))))
      router.send(datagram, port, address)
  })
  await once(router.bind(0, '127.0.0.1'), 'listening')
  mock.timers.enable({ apis: ['setInterval', 'setTimeout'] })
  try {
    await use({ host: '127.0.0.1', port: router.address().port }, requests)
  } finally {
    mock.timers.reset()
    router.close()
  }
}

const natPmp = suite('NAT-PMP')

natPmp('renews within the granted lifetime, follows a new external port, and releases the mapping', () =>
  withRouter(
    (count) => [responseOf({ external: 5000 + count })],
    async (gateway, requests) => {
      const mappings = await mapPortsByNatPmp(gateway, [PORT])
      assert.equal(mappings?.ports, [5001])
      mock.timers.tick(30_000)
      await mappings?.close()
      assert.equal(mappings?.ports, [5002])
      assert.equal(requests, [
        '000200000fa10fa100000e10',
        '000200000fa1138900000e10',
        '000200000fa1000000000000'
      ])
    }
  )
)

natPmp('ignores every datagram that is not the answer', () => {
  const cut = Array.from({ length: 16 }, (_, bytes) => responseOf({ external: 1 }).subarray(0, bytes))
  const others = [Buffer.alloc(16, 255), Buffer.alloc(1_400), responseOf({ internal: 80, external: 1 })]
  return withRouter(
    () => [...cut, ...others, responseOf()],
    async (gateway) => {
      const mappings = await mapPortsByNatPmp(gateway, [PORT])
      await mappings?.close()
      assert.equal(mappings?.ports, [5001])
    }
  )
})

natPmp('a refusal, or a grant without a port or a lifetime, is no mapping', async () => {
  for (const fault of [{ result: 2 }, { external: 0 }, { lifetimeS: 0 }]) {
    await withRouter(
      () => [responseOf(fault)],
      async (gateway) => assert.is(await mapPortsByNatPmp(gateway, [PORT]), undefined)
    )
  }
})

natPmp('asks a silent router three times', () => {
  const letTimePass = (): Buffer[] => {
    mock.timers.tick(1_000)
    return []
  }
  return withRouter(letTimePass, async (gateway, requests) => {
    assert.is(await mapPortsByNatPmp(gateway, [PORT]), undefined)
    assert.is(requests.length, 3)
  })
})

natPmp('finds the gateways of the default routes', () => {
  const routes = [
    'Iface\tDestination\tGateway \tFlags',
    'eth0\t00000000\tFE01A8C0\t0003',
    'eth0\t0001A8C0\t00000000\t0001',
    'eth0\t0000000A\t0201A8C0\t0003'
  ]
  assert.equal(defaultGatewaysIn(routes.join('\n')), ['192.168.1.254'])
})

natPmp.run()
