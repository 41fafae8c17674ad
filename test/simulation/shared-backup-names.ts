// limit: 300 s
// beside others
/** Two machines that use one name for their backups. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import { formThree, randomFiles } from './scenario/network.ts'
import { SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

const rowsOf = (stdout: string): { title?: string; root: string }[] =>
  stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))

/** Backs up new files as `docs`. */
async function backUp(sim: Simulation, host: Host, flags = '') {
  const files = randomFiles(sim, 'letter', 2, 2_000)
  host.writeFiles('/docs', files)
  const { stdout } = await host.cairn(`backup /docs --name docs --json ${flags}`.trim())
  const { title, root } = rowsOf(stdout).find((row) => 'title' in row)!
  return { title, root, files }
}

async function listedRoots(host: Host): Promise<string[]> {
  const { stdout } = await host.cairn('backup ls docs --json', { exit: 'any' })
  return rowsOf(stdout).flatMap(({ root }) => root ?? [])
}

const shared = suite('backups of one name')

shared('an encrypted backup removes no state of a plain one', () =>
  simulate(SEED, async (sim) => {
    const [ann, bob] = await formThree(sim)
    await backUp(sim, ann, '--encrypt --keep-last 1')
    const his = [(await backUp(sim, bob, '--keep-last 100')).root]
    const hers = [(await backUp(sim, ann)).root]
    assert.equal(await listedRoots(bob), his, 'after her retention')

    his.unshift((await backUp(sim, bob)).root)
    assert.equal(await listedRoots(ann), hers)
    await ann.cairn('backup rm docs --permanent')
    assert.equal(await listedRoots(bob), his, 'after her removal')
    await bob.cairn('ref get docs')

    // His states outlive his name, which lets her create the encrypted one again.
    await bob.cairn('rm docs --permanent')
    await backUp(sim, ann, '--encrypt --keep-last 1')
    await ann.cairn('rm docs --permanent')
    await ann.cairn('backup rm docs --permanent', { prints: /2 states with an unencrypted title/ })
    assert.equal(await listedRoots(bob), his, 'without his name')
  })
)

shared('simultaneous runs both succeed, and their states get different titles', () =>
  simulate(SEED, async (sim) => {
    const [a, b] = await formThree(sim)
    await backUp(sim, a, '--keep-last 2')
    await backUp(sim, a)
    // A clock that is behind makes a run take the second after the latest state.
    for (const host of sim.hosts) host.setClock(-20 * SECOND)
    for (let round = 0; round < 2; round++) {
      const saved = await Promise.all([backUp(sim, a), backUp(sim, b)])
      for (const { title, files } of saved) {
        await a.cairn(`get ${title} --output /${title}`)
        assert.equal(a.readFiles(`/${title}`), files)
      }
    }

    // The two sides of a partition can still choose one label, which stays the title of the first state.
    const [first, second] = [await backUp(sim, a), await backUp(sim, a)]
    await a.cairn(`pin add ${second.root} --title ${first.title}`)
    await b.cairn(`get ${first.title} --output /first`)
    await b.cairn(`get ${first.title}~${second.root.slice(-8)} --output /second`)
    assert.equal([b.readFiles('/first'), b.readFiles('/second')], [first.files, second.files])
  })
)

shared.run()
