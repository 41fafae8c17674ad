// limit: 120 s
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newNetwork } from '../../src/home/network.ts'
import { keyOf, openPeer, type TestPeer, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

/** A TCP proxy to a peer. A reset on the inside does not reach the outside. */
async function openRouter({ transport }: TestPeer) {
  const links: { inside: Socket; outside: Socket }[] = []
  const proxy = createServer((inside) => {
    const outside = connect(transport.ports()[0] as number, '127.0.0.1')
    links.push({ inside, outside })
    inside.on('error', () => outside.destroy()).pipe(outside)
    outside.on('error', () => inside.destroy()).pipe(inside)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return {
    addresses: [`/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`],
    dropFirstConnection: () => links[0]?.inside.resetAndDestroy(),
    async [Symbol.asyncDispose]() {
      proxy.close()
      for (const link of links) for (const socket of Object.values(link)) socket.destroy()
    }
  }
}

test(
  'behind NAT, an idle bulk connection ends with the control connection',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const server = use(await openPeer(network, { bulkPort: false }))
    const home = use(await openPeer(network, { bulkPort: false, isBehindNat: () => true }))
    const router = use(await openRouter(server))
    await home.transport.dial(router.addresses)
    await home.transport.fetchBlocks(server.id, [keyOf(Uint8Array.of(1))], { onBlock() {} })
    router.dropFirstConnection()
    await until(() => home.log.length > 1, 'the loss is reported')
    assert.equal(
      home.log.map((line) => line.split(' ')[0]),
      ['connected', 'disconnected']
    )
  })
)

test(
  'after the loss of the control connection, a transfer does not rely on an earlier TLS channel',
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const [server, home] = [use(await openPeer(network)), use(await openPeer(network))]
    const router = use(await openRouter(server))
    const channelsAfterFetch = async () => {
      await home.transport.dial(router.addresses)
      await home.transport.fetchBlocks(server.id, [keyOf(Uint8Array.of(1))], { onBlock() {} })
      return home.transport.tlsChannels().dialled
    }
    assert.is(await channelsAfterFetch(), 1)
    assert.is(await channelsAfterFetch(), 1)
    router.dropFirstConnection()
    await until(() => home.transport.connectedPeers().length === 0, 'the home notices')
    assert.is(await channelsAfterFetch(), 2)
  })
)

/** Breaks a new connection so that only the home notices, and expects frames on the next one. */
const expectRecovery = (isHidden: boolean) =>
  scoped(async (use) => {
    const network = newNetwork({ open: false })
    const [server, home] = [use(await openPeer(network)), use(await openPeer(network))]
    const router = use(await openRouter(server))
    const delivered = (text: string) =>
      until(() => {
        server.transport.send(home.id, Buffer.from(text))
        return home.messages.at(-1)?.text === text
      }, `a frame arrives ${text}`)
    await home.transport.dial(router.addresses)
    server.transport.setAddresses(home.id, home.transport.addresses(), isHidden)
    await delivered('before')
    router.dropFirstConnection()
    await until(() => home.transport.connectedPeers().length === 0, 'the home notices')
    await home.transport.dial(router.addresses)
    await delivered('after')
    assert.equal(server.transport.connectedPeers(), [home.id])
  })()

test('frames follow a peer that has connected again, behind NAT or a forwarded port', async () => {
  await Promise.all([expectRecovery(true), expectRecovery(false)])
})

test.run()
