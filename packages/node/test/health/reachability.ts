/** When a node behind NAT requests a port mapping. `test/network/upnp.ts` has a real router. */
import { encode, list, optional, struct, text, u16 } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createExternalAddresses } from '../../src/health/reachability.ts'
import type { PendingRequest } from '../../src/shell/runtime.ts'

const PORT = 4001
const HOST = '/ip4/203.0.113.7'
const HOUR_MS = 3_600_000
const DIAL_BACK = struct({ host: optional(text(100)), reached: list(u16, 4) })

/** A node with one peer, which reaches it only while the router forwards the port. */
function behindRouter(router: { isGranting: boolean; isForwarding?: boolean }) {
  const seen = { requests: 0, external: [] as readonly string[] }
  let timer: { ms: number; run(): void } | undefined
  let checking: Promise<unknown> | undefined
  const coreRequests = new Map<number, PendingRequest>()
  const shell = {
    coreRequests,
    core: { membership: { table: { known: new Map() } } },
    network: {},
    usable() {},
    log() {},
    during: (work: Promise<unknown>) => (checking = work),
    async dispatch({ request, nodes }: { request: number; nodes: never[] }) {
      const { call, resolve } = coreRequests.get(request) as PendingRequest
      for (const peer of nodes) await call?.(peer)
      resolve({ silent: [] } as never)
    },
    transport: {
      ports: () => [PORT],
      addresses: () => [],
      lacksAddress: () => true,
      connectedPeers: () => ['peer'],
      hostOf: () => HOST,
      setExternal: (addresses: readonly string[]) => (seen.external = addresses),
      ask: async () => encode(DIAL_BACK, { host: HOST, reached: router.isForwarding ? [PORT] : [] })
    }
  }
  const addresses = createExternalAddresses(shell as never, true, {
    async mapPorts(ports) {
      seen.requests++
      router.isForwarding = router.isGranting
      return router.isGranting ? { ports, close: async () => {} } : undefined
    },
    after(ms, run) {
      timer = { ms, run }
      return () => (timer = undefined)
    }
  })
  return {
    seen,
    close: addresses.close,
    retryMs: () => timer?.ms,
    async seek() {
      addresses.seek()
      await checking
    },
    async awaitRetry() {
      timer?.run()
      await checking
    }
  }
}

const mapping = suite('port mapping requests')

mapping('a mapping that the router has forgotten is restored by the next check', async () => {
  const router = { isGranting: true, isForwarding: false }
  const node = behindRouter(router)
  await node.seek()
  await node.seek()
  assert.is(node.seen.requests, 1, 'a working mapping is left alone')
  router.isForwarding = false
  await node.seek()
  assert.equal(node.seen, { requests: 2, external: [`${HOST}/tcp/${PORT}`] })
})

mapping('a router that is still starting is asked again, with exponential backoff', async () => {
  const router = { isGranting: true, isForwarding: false }
  const node = behindRouter(router)
  await node.seek()
  Object.assign(router, { isGranting: false, isForwarding: false })
  await node.seek()
  assert.equal([node.seen.external, node.retryMs()], [[], 15_000])
  await node.awaitRetry()
  assert.is(node.retryMs(), 30_000)
  router.isGranting = true
  await node.awaitRetry()
  assert.equal([node.seen.external, node.retryMs()], [[`${HOST}/tcp/${PORT}`], undefined])
})

mapping('a router that has always refused is asked once an hour, until the node stops', async () => {
  const node = behindRouter({ isGranting: false })
  await node.seek()
  await node.seek()
  assert.equal([node.seen.requests, node.retryMs()], [1, HOUR_MS])
  await node.awaitRetry()
  assert.equal([node.seen.requests, node.retryMs()], [2, HOUR_MS])
  await node.close()
  assert.is(node.retryMs(), undefined)
})

mapping.run()
