// limit: 300 s
// beside others
/** Backups that are made while their name has no quorum. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fileCallsOf } from './machine/file-calls.ts'
import type { Files } from './scenario/host.ts'
import { formThree, randomFiles, untilConnected, untilHealthy, untilOffline } from './scenario/network.ts'
import { MINUTE, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** The stat cache leaves out files that are younger. */
const SETTLING_MS = MINUTE + SECOND

const pending = suite('backups without a quorum')

for (const flag of ['--no-encrypt', '--encrypt']) {
  pending(`${flag}: they read only changes, are restored, and displace no earlier state`, () =>
    simulate(SEED, async (sim) => {
      const [a, b, c] = await formThree(sim)
      const backup = `backup /letters --name letters --keep-last 2 ${flag}`
      const first = randomFiles(sim, 'first', 3, 20_000)
      a.writeFiles('/letters', first)
      await sim.sleep(SETTLING_MS)
      const [firstState] = /letters@\S+/.exec((await a.cairn(backup)).stdout) ?? []
      await Promise.all([b.shutDown(), c.shutDown()])
      await untilOffline(sim, a, [b, c])

      const added = sim.random.bytes(200_000)
      const second = { ...first, added }
      fileCallsOf(a).writeFile('/letters/added', added, { flush: true })
      await sim.sleep(SETTLING_MS)
      await a.cairn(`${backup} --json`, {
        exit: 6,
        prints: /"unchanged":\{"files":3,.*"addedBytes":2\d{5}\b/s
      })
      await a.cairn(`${backup} --json`, { exit: 6, prints: /"unchanged":\{"files":4,/ })
      await a.cairn(backup, { exit: 6, prints: /nothing has changed since/ })
      await a.cairn('get letters -o /stale', { prints: /letters has a newer state, letters@/ })
      const stale = await a.cairn('verify /letters letters', { exit: 7, prints: /not at the latest state/ })
      await a.cairn(stale.stderr.split('run: cairn ')[1]?.split('\n')[0] ?? '', { prints: /identical/ })
      await a.cairn('restore letters --target /pending', { prints: /restoring letters@.*has no quorum/s })
      assert.equal(a.readFiles('/pending'), second)

      await Promise.all([b.start('start'), c.start('start')])
      await untilHealthy(sim, a)
      await sim.sleep(MINUTE)
      const { stderr } = await a.cairn('restore letters --target /second')
      assert.not.match(stderr, 'newer state')
      assert.equal(a.readFiles('/second'), second)
      await a.cairn(backup, { prints: /nothing has changed since/ })
      for (const host of [a, b, c]) await host.cairn('gc --now')
      await a.cairn(`restore ${firstState} --target /first`)
      assert.equal(a.readFiles('/first'), first)
      await a.cairn(`ref set letters ${firstState}`)
      await a.cairn('restore letters --target /chosen')
      assert.equal(a.readFiles('/chosen'), first, 'a name that was set back is not behind')
      await a.cairn('fsck')
    })
  )
}

pending('one that returns to the content of a pruned state is restored, also after a rollback', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const version = () => randomFiles(sim, 'letter', 1, 2_000)
    const [first, second, third] = [version(), version(), version()]
    const backUp = async (name: string, files: Files, exit = 0) => {
      a.writeFiles(`/${name}`, files)
      await sim.sleep(2 * SECOND)
      await a.cairn(`backup /${name} --name ${name} --keep-last 2 --no-preserve`, { exit })
    }
    for (const name of ['kept', 'undone'])
      for (const files of [first, second, third]) await backUp(name, files)
    await a.cairn('ref rollback undone')
    await Promise.all([b.shutDown(), c.shutDown()])
    await untilOffline(sim, a, [b, c])
    await a.cairn('restore undone --target /chosen')
    assert.equal(a.readFiles('/chosen'), second)

    for (const [name, files] of [
      ['kept', first],
      ['undone', third]
    ] as const) {
      await backUp(name, files, 6)
      await a.cairn(`restore ${name} --target /${name}-restored`)
      assert.equal(a.readFiles(`/${name}-restored`), files, name)
    }
  })
)

pending('a name that does not exist yet gets the files of its pending state without reading them', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const backup = 'backup /letters --name letters --no-encrypt'
    await Promise.all([b.shutDown(), c.shutDown()])
    await untilOffline(sim, a, [b, c])
    const files = randomFiles(sim, 'letter', 3, 2_000)
    a.writeFiles('/letters', files)
    await sim.sleep(SETTLING_MS)
    await a.cairn(backup, { exit: 6, prints: /has no quorum/ })
    await a.cairn(`${backup} --json`, { exit: 6, prints: /"unchanged":\{"files":3,/ })

    await Promise.all([b.start('start'), c.start('start')])
    await untilConnected(sim, [a, b, c])
    await a.cairn(`${backup} --json`, { exit: [0, 6], prints: /"unchanged":\{"files":3,/ })
    await untilHealthy(sim, a)
    await a.cairn('get letters -o /restored')
    assert.equal(a.readFiles('/restored'), files)
    await a.cairn('fsck')
  })
)

pending.run()
