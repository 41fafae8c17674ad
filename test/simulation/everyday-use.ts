// limit: 600 s
// own process
// beside others
// campaign
/** Random runs in which nothing fails (`everyday/play.ts`). `CAIRN_SEED` plays one seed. */
import { test } from 'uvu'
import { sampleOf } from '../support/campaign.ts'
import { playEverydayUse, SAMPLE_SEEDS, useOf } from './everyday/play.ts'

const { CAIRN_SEED } = process.env
const ALL_SEEDS = Array.from({ length: 24 }, (_, i) => i + 1)
const SEEDS = CAIRN_SEED ? [Number(CAIRN_SEED)] : sampleOf(SAMPLE_SEEDS, ALL_SEEDS)

for (const seed of SEEDS) {
  const { tool, network } = useOf(seed)
  test(`seed ${seed}: ${tool}, ${network}`, () => playEverydayUse(seed))
}

test.run()
