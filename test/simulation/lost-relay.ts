// limit: 600 s
// beside others
/** Two homes lose their only relay for good, and follow the manual. */
import type { NodeStatus } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host, S3Options } from './scenario/host.ts'
import { formNetwork, join, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'

const lostRelay = suite('a lost relay')

lostRelay('a new server reunites the homes, at the old address or at another', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [first, second, a, b] = [sim.host('first'), sim.host('second'), home('a'), home('b')]
    await formNetwork(sim, [
      [first, FLAGS],
      [a, FLAGS],
      [b, FLAGS]
    ])
    const isRelayed = async (host: Host) =>
      (await host.api<NodeStatus>('/v1/status')).connection?.type === 'relayed'
    await sim.until('the homes have a relay', async () => (await isRelayed(a)) && (await isRelayed(b)))
    /** The homes see each other a moment before they have a circuit. */
    const untilServed = async (host: Host, method: string, request: S3Options = {}): Promise<string> => {
      let body = ''
      await sim.until(`${host.name} serves a ${method}`, async () => {
        const answer = await host.s3(method, '/bkt/key', { ...request, status: 'any' })
        body = `${answer.body}`
        return answer.status === 200
      })
      return body
    }
    await a.s3('PUT', '/bkt')
    await a.s3('PUT', '/bkt/key', { body: 'before' })
    await untilHealthy(sim, a)

    first.replaceDisk()
    await untilOffline(sim, a, [first, b])
    const status = await a.cairn('status', { exit: [6, 7], prints: /bkt: no quorum.+Replace a lost relay/ })
    assert.not.match(status.stdout, /cairn (ref )?recover/)
    await a.cairn('ref get bkt --latest', { exit: 11, prints: /try: .+Replace a lost relay/ })
    await join(first, a, FLAGS)
    await untilConnected(sim, [first, a, b])
    assert.is(await untilServed(b, 'GET'), 'before')

    first.replaceDisk()
    await untilOffline(sim, a, [first, b])
    for (const host of [a, b]) {
      await host.shutDown()
      await host.start(`start --seed ${second.machine.address}:4001`)
    }
    await join(second, a, FLAGS)
    await untilConnected(sim, [second, a, b])
    await untilServed(b, 'PUT', { body: 'after' })
    assert.is(await untilServed(a, 'GET'), 'after')
  })
)

lostRelay.run()
