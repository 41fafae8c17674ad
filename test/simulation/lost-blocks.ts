// limit: 300 s
// beside others
/** A put over a state that has lost some of its blocks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { formFriendsNetwork, untilOffline } from './scenario/network.ts'
import { MINUTE, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
/** The stat cache leaves out files that are younger. */
const SETTLING_MS = MINUTE + SECOND
/** Each has its blocks on one of three nodes, so the loss of a node always damages some and spares some. */
const FILES = 40
const NAMES = { plain: '--no-encrypt', encrypted: '--encrypt' }

test('it reads only the files that have lost blocks, and heals them', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = [sim.host('a'), sim.host('b'), sim.host('c')]
    const sizes = [2_500_000, ...Array.from({ length: FILES - 1 }, () => 600)]
    const files = Object.fromEntries(sizes.map((size, i) => [`folder${i}/file`, sim.random.bytes(size)]))
    a.writeFiles('/files', files)
    await sim.sleep(SETTLING_MS)
    await formFriendsNetwork(
      sim,
      [a, b, c].map((host) => [host, '--capacity 64MiB'])
    )
    const put = async (name: string, flag: string) => {
      const line = `put /files --name ${name} ${flag} --replicas 1 --chunker cdc --preserve --json`
      const { stdout, stderr } = await a.cairn(line)
      return { unchanged: JSON.parse(stdout).unchanged.files, hasLoss: /has lost blocks/.test(stderr) }
    }
    for (const [name, flag] of Object.entries(NAMES)) await put(name, flag)

    c.cutPower()
    await untilOffline(sim, a, [c])
    await a.cairn('forget c')
    for (const [name, flag] of Object.entries(NAMES)) {
      const { unchanged, hasLoss } = await put(name, flag)
      assert.ok(hasLoss && unchanged < FILES, `${name}: the loss is noticed`)
      assert.ok(unchanged > 0, `${name}: intact files are not read`)
      assert.equal(await put(name, flag), { unchanged: FILES, hasLoss: false })
      await a.cairn(`get ${name} -o /${name}`)
      assert.equal(a.readFiles(`/${name}`), files)
    }
  }))

test.run()
