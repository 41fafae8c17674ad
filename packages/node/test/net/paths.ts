import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { keyOf, openPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

test(
  'behind NAT, an idle bulk connection ends with the control connection',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const server = use(await openPeer(network, { bulkPort: false }))
    const home = use(await openPeer(network, { bulkPort: false, isBehindNat: () => true }))
    const port = Number(server.transport.addresses()[0]?.split('/')[4])
    const sockets: Socket[] = []
    const router = createServer((inside) => {
      const outside = connect(port, '127.0.0.1')
      sockets.push(inside, outside)
      inside.on('error', () => outside.destroy()).pipe(outside)
      outside.on('error', () => inside.destroy()).pipe(inside)
    })
    try {
      await once(router.listen(0, '127.0.0.1'), 'listening')
      await home.transport.dial([`/ip4/127.0.0.1/tcp/${(router.address() as AddressInfo).port}`])
      await home.transport.fetchBlocks(server.id, [keyOf(Uint8Array.of(1))], { onBlock() {} })
      sockets[0]?.resetAndDestroy()
      await until(() => home.log.length > 1, 'the loss is reported')
      assert.equal(
        home.log.map((line) => line.split(' ')[0]),
        ['connected', 'disconnected']
      )
    } finally {
      router.close()
      for (const socket of sockets) socket.destroy()
    }
  })
)

test.run()
