// limit: 600 s
// beside others
/** Homes punch their routers, and then need no relay. */
import type { PeerInfo } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formNetwork, peersOf, randomFiles, untilOffline } from './scenario/network.ts'
import { SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const HOME = '--capacity 64MiB'
const PUT_BYTES = 1_800_000

async function peerOf(by: Host, { name }: Host): Promise<PeerInfo | undefined> {
  return (await peersOf(by)).find((peer) => peer.name === name)
}

const directPaths = suite('direct paths')

directPaths('homes punch, also after a new address, and outlive their relay', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router({ kind: 'cone' }) })
    const [relay, a, b, c] = [sim.host('relay'), home('a'), home('b'), home('c')]
    await formNetwork(sim, [
      [relay, '--capacity 0'],
      [a, HOME],
      [b, HOME],
      [c, HOME]
    ])
    const untilPunched = async (): Promise<void> => {
      for (const [by, to] of [[a, b] as const, [b, c] as const, [c, a] as const])
        await sim.until(`${by.name} has punched`, async () => (await peerOf(by, to))?.path === 'punched')
    }
    await untilPunched()
    b.changeAddress()
    await sim.sleep(30 * SECOND)
    await untilPunched()
    await a.cairn('peers', { prints: /^b +alive +punched /m })

    await relay.shutDown()
    await untilOffline(sim, a, [relay])
    a.writeFiles('/photos', randomFiles(sim, 'photo', 6, PUT_BYTES / 6))
    await a.cairn('put /photos', { prints: /3\/3 replicas/ })
    const sentBytes = await a.metric('cairn_sent_bytes_total{way="pushed"}')
    assert.ok(sentBytes >= PUT_BYTES && sentBytes < 1.2 * PUT_BYTES, `${sentBytes}`)
    const punches = [a, b, c].map((host) => host.metric('cairn_hole_punches_total{outcome="succeeded"}'))
    assert.ok(
      (await Promise.all(punches)).reduce((sum, count) => sum + count) >= 5,
      'three pairs, and two again'
    )
  })
)

directPaths.run()
