// limit: 300 s
// own process
// beside others
/** Backups that are made while their name has no quorum. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { formThree, randomFiles, untilHealthy, untilOffline } from './scenario/network.ts'
import { MINUTE, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

const pending = suite('backups without a quorum')

for (const flag of ['--no-encrypt', '--encrypt']) {
  pending(`${flag}: they report what they add, and unchanged ones displace no earlier state`, () =>
    simulate(SEED, async (sim) => {
      const [a, b, c] = await formThree(sim)
      const backup = `backup /letters --name letters --keep-last 2 ${flag}`
      const first = randomFiles(sim, 'first', 3, 20_000)
      a.writeFiles('/letters', first)
      const [firstState] = /letters@\S+/.exec((await a.cairn(backup)).stdout) ?? []
      await Promise.all([b.shutDown(), c.shutDown()])
      await untilOffline(sim, a, [b, c])

      const second = { ...first, ...randomFiles(sim, 'second', 1, 200_000) }
      a.writeFiles('/letters', second)
      await a.cairn(backup, { exit: 6, prints: /2\d\d kB added/ })
      for (let run = 0; run < 2; run++)
        await a.cairn(backup, { exit: 6, prints: /nothing has changed since/ })
      await a.cairn('restore letters --target /stale', { prints: /letters has a newer state, letters@/ })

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
      await a.cairn('fsck')
    })
  )
}

pending.run()
