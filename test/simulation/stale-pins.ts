// limit: 300 s
// beside others
/** Puts and backups of content whose pin was removed on the other side of a partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Files, Host } from './scenario/host.ts'
import { formThree, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

function fill(sim: Simulation, host: Host, folder: string): Files {
  const files = randomFiles(sim, 'page', 2, 2_000)
  host.writeFiles(folder, files)
  return files
}

async function cutOff(sim: Simulation, laptop: Host, others: readonly [Host, Host]): Promise<void> {
  laptop.setLine({ isCut: true })
  await untilOffline(sim, laptop, others)
  for (const host of others) await untilOffline(sim, host, [laptop])
}

async function reconnect(sim: Simulation, laptop: Host): Promise<void> {
  laptop.setLine({ isCut: false })
  await untilConnected(sim, sim.hosts)
  await untilHealthy(sim, laptop)
  await sim.sleep(30 * SECOND) // nothing shows that the nodes have compared all their pins
  for (const host of sim.hosts) await host.cairn('gc --now')
}

async function expectFiles(host: Host, what: string, files: Files): Promise<void> {
  await host.cairn(`get ${what} --output /restored-${what}`)
  assert.equal(host.readFiles(`/restored-${what}`), files)
}

const stale = suite('stale pins')

stale('a removal undoes no put, pin or backup of the other side, and is not undone by them', () =>
  simulate(SEED, async (sim) => {
    const [a, b, laptop] = await formThree(sim)
    const put = async (host: Host, folder: string) =>
      (await host.cairn(`put ${folder} --only-cid`, { exit: host.machine.line.isCut ? 6 : 'any' })).stdout
    const docs = fill(sim, laptop, '/docs')
    const scans = fill(sim, laptop, '/scans')
    const notes = fill(sim, laptop, '/notes')
    const mail = fill(sim, laptop, '/mail')
    const maps = fill(sim, laptop, '/maps')
    const songs = fill(sim, a, '/songs')
    a.writeFiles('/mail', mail)
    laptop.writeFiles('/songs', songs)
    const [removed] = /docs@\S+/.exec((await laptop.cairn('backup /docs --name docs')).stdout)!
    const roots = { scans: await put(laptop, '/scans'), notes: await put(laptop, '/notes') }
    const mailRoot = await put(laptop, '/mail')
    const mapsRoot = await put(laptop, '/maps')

    await cutOff(sim, laptop, [a, b])
    await a.cairn('backup rm docs --permanent')
    for (const root of Object.values(roots)) await a.cairn(`pin rm ${root} --permanent`)
    await laptop.cairn(`pin rm ${mailRoot} --permanent`)
    await laptop.cairn('backup /docs --name docs', { exit: 6, prints: /backup saved/ })
    await put(laptop, '/scans')
    await laptop.cairn(`pin add ${roots.notes}`)
    await put(a, '/mail')
    await laptop.cairn(`pin rm ${mapsRoot} --permanent`)
    await a.cairn(`pin add ${mapsRoot}`)
    // Each side creates this pin, so the removal seems to follow the other side's record.
    await laptop.cairn(`pin rm ${await put(laptop, '/songs')} --permanent`)
    const songsRoot = await put(a, '/songs')
    await reconnect(sim, laptop)

    await expectFiles(b, roots.scans, scans)
    await expectFiles(b, roots.notes, notes)
    await expectFiles(b, mailRoot, mail)
    await expectFiles(b, 'docs@latest', docs)
    const { stdout: listed } = await b.cairn('pin ls')
    const titles = ['scans/', 'notes/', 'mail/', 'maps/', 'songs/']
    assert.equal(
      titles.filter((title) => !listed.includes(title)),
      []
    )
    await expectFiles(b, mapsRoot, maps)
    await expectFiles(b, songsRoot, songs)
    assert.not.match(listed, removed)
    await b.cairn('fsck')
  })
)

stale('unchanged backups without a quorum add one state, which displaces none', () =>
  simulate(SEED, async (sim) => {
    const [a, b, laptop] = await formThree(sim)
    const backup = 'backup /docs --name docs --keep-last 2'
    const first = fill(sim, laptop, '/docs')
    const [oldest] = /docs@\S+/.exec((await laptop.cairn(backup)).stdout)!
    fill(sim, laptop, '/docs')
    const [second] = /docs@\S+/.exec((await laptop.cairn(backup)).stdout)!

    await cutOff(sim, laptop, [a, b])
    for (let run = 0; run < 3; run++) await laptop.cairn(backup, { exit: 6, prints: /nothing has changed/ })
    await reconnect(sim, laptop)
    await laptop.cairn(backup)
    await a.cairn('backup ls docs', { prints: /\b3 states/ })
    await expectFiles(a, oldest, first)
    await a.cairn(`ls ${second}`)
  })
)

stale.run()
