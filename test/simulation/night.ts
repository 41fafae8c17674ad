// limit: 600 s
// beside others
/** The manual's three homes and a relay, in a night in which two homes are switched off. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Files, Host } from './scenario/host.ts'
import {
  formNetwork,
  join,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const HOME = '--capacity 64MiB'
/** More than the 16 earlier states in a name's history. */
const COMMITS = 18
const LETTERS = 50
/** The work of an unchanged backup on a healthy network, which depends on no number of files. */
const UNCHANGED_BACKUP_MAX = { cairn_blocks_read_total: 10, cairn_peer_requests_total: 40 }
const CORS = `<CORSConfiguration><CORSRule><AllowedOrigin>https://example.org</AllowedOrigin>
  <AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>`

async function expectFolder(host: Host, name: string, files: Files): Promise<void> {
  await host.cairn(`get ${name} --output /restored-${name}`)
  const restored = host.readFiles(`/restored-${name}`)
  for (const [path, content] of Object.entries(files)) assert.ok(restored[path]?.equals(content), path)
}

async function expectCheapRepeat(host: Host, backup: string): Promise<void> {
  const limits = Object.entries(UNCHANGED_BACKUP_MAX)
  const before = await Promise.all(limits.map(([metric]) => host.metric(metric)))
  await host.cairn(backup, { prints: /nothing has changed/ })
  for (const [i, [metric, max]] of limits.entries()) {
    const cost = (await host.metric(metric)) - before[i]!
    assert.ok(cost <= max, `${metric} rose by ${cost}`)
  }
}

const night = suite('a night')

night('what had three copies survives the loss of the only home that was on', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [relay, a, b, c] = [sim.host('relay'), home('a'), home('b'), home('c')]
    await formNetwork(sim, [
      [relay, '--capacity 0'],
      [a, HOME],
      [b, HOME],
      [c, HOME]
    ])

    // The day: a bucket with settings, a folder and a backup get their three copies.
    const objects = { ...randomFiles(sim, 'small', 6, 2_000), ...randomFiles(sim, 'large', 6, 140_000) }
    const photos = randomFiles(sim, 'trip/photo', 4, 20_000)
    const letters = randomFiles(sim, 'letter', LETTERS, 100)
    await a.s3('PUT', '/bkt')
    await a.s3('PUT', '/bkt?cors', { body: CORS })
    for (const [key, body] of Object.entries(objects)) await a.s3('PUT', `/bkt/${key}`, { body })
    a.writeFiles('/photos', photos)
    await a.cairn('put /photos --name photos')
    a.writeFiles('/letters', letters)
    await a.cairn('backup /letters --name letters')
    await sim.sleep(10 * SECOND)
    await untilHealthy(sim, b)
    await expectCheapRepeat(a, 'backup /letters --name letters')

    // The evening. The relay takes over the votes of the first home that is missing.
    for (const host of [b, c]) {
      await host.shutDown()
      await untilOffline(sim, a, [host])
      await sim.sleep(30 * SECOND)
    }

    // The night: everything that is written has one copy.
    await a.s3('PUT', '/bkt/refused', { body: 'one copy is no majority', status: 503 })
    a.writeFiles('/letters', { ...letters, letter0: sim.random.bytes(20_000) })
    await a.cairn('backup /letters --name letters', { exit: 6 })
    const overwritten = ['small0', 'large0']
    await a.withClient(`${COMMITS} commits to the bucket and the folder`, async (client) => {
      for (let i = 0; i < COMMITS; i++) {
        await client.bucket('bkt').put(overwritten[i] ?? `night${i}`, sim.random.bytes(20_000))
        await client.putDir([{ path: 'photo', content: sim.random.bytes(2_000) }], { ref: 'photos' })
        await client.refs.get('bkt', { latest: true }) // folds the bucket's log into a new root
      }
    })
    await a.cairn('gc --now')
    a.replaceDisk()

    // The morning. The homes learn of the night's commits from the relay, and one collects.
    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [relay, b, c])
    await untilOffline(sim, b, [a])
    await b.cairn('forget a')
    const d = home('d')
    await join(d, relay, HOME)
    await untilConnected(sim, [relay, b, c, d])
    await sim.sleep(10 * SECOND)
    await b.cairn('gc --now')
    await b.cairn('status', { exit: [6, 7] })

    await b.cairn('recover --yes', { exit: [0, 7] })
    for (const [key, body] of Object.entries(objects))
      assert.ok((await c.s3('GET', `/bkt/${key}`)).body.equals(body), key)
    assert.match(`${(await c.s3('GET', '/bkt?cors')).body}`, 'example.org')
    await expectFolder(c, 'photos', photos)
    await expectFolder(c, 'letters', letters)
    await d.s3('PUT', '/bkt/morning', { body: 'the bucket takes writes again' })
  })
)

night.run()
