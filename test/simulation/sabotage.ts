// limit: 600 s
// own process
// beside others
// campaign
/**
 * The runs of `everyday-use.ts`, on nodes that write wrong tombstones and drop claims at random. The mark
 * must keep every retained state, and the same seed must lose one without it. `CAIRN_SEEDS=7-9` plays other
 * seeds.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { playSabotagedUse, useOf } from './everyday/play.ts'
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
  })
}

test.run()
