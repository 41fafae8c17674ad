// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expulsion } from '../../src/experiments/expulsion.ts'

const expelling = suite('expulsion')
const SEEDS = Number(process.env.CAIRN_SEEDS ?? 6)

expelling('members that were offline or cut off exclude the stolen node, and repair its blocks', () => {
  for (let seed = 1; seed <= SEEDS; seed++) assert.is(expulsion(seed), undefined, `seed ${seed}`)
})

expelling.run()
