// limit: 600 s
// own process
// beside others
// campaign
/** Random runs in which nothing fails (`everyday/play.ts`). `CAIRN_SEED` plays one seed. */
import { test } from 'uvu'
import { sampleOf } from '../support/campaign.ts'
import { playEverydayUse, useOf } from './everyday/play.ts'

const { CAIRN_SEED } = process.env
const SEEDS = CAIRN_SEED ? [Number(CAIRN_SEED)] : Array.from({ length: sampleOf(5, 24) }, (_, i) => i + 1)

for (const seed of SEEDS) {
  const { tool, network } = useOf(seed)
  test(`seed ${seed}: ${tool}, ${network}`, () => playEverydayUse(seed))
}

test.run()
