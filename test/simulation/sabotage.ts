// limit: 600 s
// own process
// beside others
// campaign
/**
 * Everyday use, on nodes that write wrong tombstones, drop claims and drop half of their releases. The mark
 * must keep every retained state, and the sweep must free the rest. The same seed must lose a state without
 * the mark. `CAIRN_SEEDS=1-200` plays other seeds.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { useOf } from './everyday/play.ts'
import { playSabotagedUse } from './everyday/sabotaged-use.ts'
import { compile, type Program } from './machine/bundle.ts'
import { SABOTAGE, WITHOUT_MARK } from './scenario/sabotage.ts'
import { SimulationFailure } from './scenario/simulate.ts'

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, i) => first + i)
const [FIRST, LAST] = process.env.CAIRN_SEEDS?.split('-').map(Number) ?? []
const SEEDS = FIRST === undefined ? sampleOf([3], range(1, 12)) : range(FIRST, LAST ?? FIRST)

let withMark: Promise<Program> | undefined
let withoutMark: Promise<Program> | undefined

for (const seed of SEEDS) {
  const { tool, network } = useOf(seed)
  test(`seed ${seed} loses nothing: ${tool}, ${network}`, async () => {
    withMark ??= compile(SABOTAGE)
    await playSabotagedUse(seed, await withMark)
  })

  test(`seed ${seed} fails without the mark`, async () => {
    withoutMark ??= compile([...SABOTAGE, WITHOUT_MARK])
    const failure = await playSabotagedUse(seed, await withoutMark).catch((error: unknown) => error)
    assert.instance(failure, SimulationFailure)
    assert.match(`${failure}`, 'has lost a block')
  })
}

test.run()
