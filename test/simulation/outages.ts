// limit: 600 s
// own process
// beside others
// campaign
/** The promised times around an outage. The seed draws routers, lines, requests and pauses. */
import type { Client } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import type { Host } from './scenario/host.ts'
import { formNetwork, randomFiles, untilConnected, untilHealthy } from './scenario/network.ts'
import { MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const { CAIRN_SEED } = process.env
const SEEDS = CAIRN_SEED ? [Number(CAIRN_SEED)] : sampleOf([3], [1, 2, 3, 4, 5, 6, 7, 8, 9, 10])

/** Limits for the first request after a silent cut, and for later ones, ms. */
const FIRST_FAILURE_MS = 15 * SECOND
const LATER_FAILURE_MS = 5 * SECOND
/** Limits for a new connection after a cut, and after a relay's restart, ms. */
const RECONNECT_MS = MINUTE
const AFTER_RESTART_MS = 10 * SECOND

/** Requests that need a quorum, and their outcome without one. */
const FAILING_REQUESTS: ((host: Host) => Promise<unknown>)[] = [
  (host) => host.s3('PUT', '/bkt/small', { body: 'new', status: 503 }),
  (host) => host.s3('PUT', '/bkt/large', { body: Buffer.alloc(200_000, host.name), status: 503 }),
  (host) => host.s3('GET', '/bkt/small', { status: 503 }),
  (host) => host.cairn('put /new --name docs --no-encrypt', { exit: 11, prints: /no quorum/ }),
  (host) => host.cairn('ref get docs --latest', { exit: 11, prints: /no quorum/ }),
  async (host) => {
    const read = (client: Client) => client.bucket('bkt').info('small').then(String, String)
    assert.match(await host.withClient('a read of the bucket', read), 'no quorum')
  }
]

async function within(sim: Simulation, limitMs: number, work: () => Promise<unknown>): Promise<void> {
  const startMs = sim.world.scheduler.nowMs
  await work()
  const tookMs = Math.round(sim.world.scheduler.nowMs - startMs)
  sim.record(`that took ${tookMs} ms`)
  assert.ok(tookMs <= limitMs, `it took ${tookMs} ms instead of at most ${limitMs}`)
}

/** A relay and two to four homes, with a bucket and a name. */
async function formHomes(sim: Simulation): Promise<{ relay: Host; homes: Host[] }> {
  const { random } = sim
  const relay = sim.host('relay')
  const homes = ['a', 'b', 'c', 'd'].slice(0, 2 + random.below(3)).map((name) => {
    const router = sim.router({ kind: random.pick(['cone', 'symmetric'] as const) })
    return sim.host(name, { router, line: { latencyMs: 2 + random.below(40) } })
  })
  await formNetwork(
    sim,
    [relay, ...homes].map((host) => [host, '--capacity 256MiB'])
  )
  await untilHealthy(sim, relay)
  const writer = random.pick(homes)
  writer.writeFiles('/docs', randomFiles(sim, 'doc', 2, 2_000))
  await writer.cairn('put /docs --name docs')
  await writer.s3('PUT', '/bkt')
  await writer.s3('PUT', '/bkt/small', { body: 'old' })
  await untilHealthy(sim, writer)
  return { relay, homes }
}

async function cutSilently(sim: Simulation, host: Host, all: readonly Host[]): Promise<void> {
  const { random } = sim
  await sim.sleep(random.pick([0, 70 * SECOND]) + random.below(5 * SECOND)) // after a minute, nodes are idle
  host.writeFiles('/new', randomFiles(sim, 'new', 2, 2_000))
  host.setLine({ isCut: true })
  await within(sim, FIRST_FAILURE_MS, () => random.pick(FAILING_REQUESTS)(host))
  await host.cairn('status', { exit: [6, 7], prints: /no quorum/ })
  for (const request of FAILING_REQUESTS) await within(sim, LATER_FAILURE_MS, () => request(host))
  await sim.sleep(random.below(40 * SECOND))
  host.setLine({ isCut: false })
  await within(sim, RECONNECT_MS, () => untilConnected(sim, all))
  await host.s3('PUT', '/bkt/small', { body: 'after the cut' })
}

async function restartRelay(sim: Simulation, relay: Host, all: readonly Host[]): Promise<void> {
  if (sim.random.pick([true, false])) relay.kill()
  else await relay.shutDown()
  await sim.sleep(SECOND + sim.random.below(60 * SECOND))
  await relay.start('start')
  await within(sim, AFTER_RESTART_MS, () => untilConnected(sim, all))
  for (const host of all) await host.s3('GET', '/bkt/small')
}

/** A slow line is not a silent one. */
async function fillSlowLine(sim: Simulation, home: Host): Promise<void> {
  home.setLine({ bitsPerSecond: 256_000 })
  home.writeFiles('/video', randomFiles(sim, 'part', 3, 200_000))
  let isUploading = true
  const upload = home.cairn('put /video --name video').finally(() => {
    isUploading = false
  })
  const writeAndRead = async (): Promise<void> => {
    while (isUploading) {
      await home.s3('PUT', '/bkt/small', { body: sim.random.bytes(1_000) })
      await home.s3('GET', '/bkt/small')
      await sim.sleep(2 * SECOND)
    }
  }
  await Promise.all([upload, writeAndRead()])
}

const outages = suite('outages')

for (const seed of SEEDS) {
  outages(`seed ${seed}: requests fail in time only without a quorum, and nodes reconnect in time`, () =>
    simulate(seed, async (sim) => {
      const { relay, homes } = await formHomes(sim)
      const all = [relay, ...homes]
      await cutSilently(sim, sim.random.pick(all), all)
      await restartRelay(sim, relay, all)
      await untilHealthy(sim, relay)
      await fillSlowLine(sim, sim.random.pick(homes))
    })
  )
}

outages.run()
