import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { workLine } from '../../src/output/work-progress.ts'

const work = suite("a node's work")

work('the line shows progress, the total if known, and the elapsed time', () => {
  assert.is(workLine({}, 12_000), 'working · 12 s')
  assert.is(workLine({ blocks: 1 }, 2_000), 'working: 1 block · 2.0 s')
  assert.is(workLine({ blocks: 1_200, of: 34_000 }, 9_000), 'working: 1,200 of 34,000 blocks · 9.0 s')
  assert.is(workLine({ names: 3, of: 9 }, 12_000), 'working: 3 of 9 names · 12 s')
})

work.run()
