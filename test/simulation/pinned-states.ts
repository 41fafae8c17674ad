// limit: 300 s
// beside others
/** `cairn pin add` of content that so far only a backup state retains. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { formThree, randomFiles } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

test('the pin outlives the state, also if its node cannot decrypt the title', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    const cases = [
      { name: 'plain', flag: '--no-encrypt', pinner: a },
      { name: 'encrypted', flag: '--encrypt', pinner: a },
      { name: 'foreign', flag: '--encrypt', pinner: b }
    ]
    const pinned = []
    for (const { name, flag, pinner } of cases) {
      const backup = `backup /${name} --name ${name} --keep-last 1 ${flag}`
      const files = randomFiles(sim, 'letter', 2, 2_000)
      a.writeFiles(`/${name}`, files)
      await a.cairn(backup)
      const { root } = JSON.parse((await a.cairn(`backup ls ${name} --json`)).stdout)
      await pinner.cairn(`pin add ${root}`)
      a.writeFiles(`/${name}`, randomFiles(sim, 'letter', 2, 2_000))
      await a.cairn(backup)
      pinned.push({ root, files })
    }

    const { stdout: listed } = await a.cairn('pin ls')
    for (const host of [a, b, c]) await host.cairn('gc --now')
    for (const { root, files } of pinned) {
      assert.match(listed, new RegExp(`^- .* ${root}$`, 'm'))
      await a.cairn(`get ${root} --output /${root}`)
      assert.equal(a.readFiles(`/${root}`), files)
    }
  }))

test.run()
