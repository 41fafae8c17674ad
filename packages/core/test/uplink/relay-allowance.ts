import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { PeerId } from '../../src/base/block.ts'
import { createRelayAllowance, judgeRelayed, recordLimit } from '../../src/uplink/relay-allowance.ts'

const [A, B] = ['a', 'b'] as [PeerId, PeerId]

test('gossip is exempt, and a transfer is counted until the limit and then refused', () => {
  const allowance = createRelayAllowance()
  for (let s = 0; s < 3_600; s++) assert.is(judgeRelayed(allowance, A, 1_000, s * 1_000), 'exempt')
  const send = (to: PeerId) => judgeRelayed(allowance, to, 100_000, 3_600_000)
  assert.equal([send(A), send(A)], ['exempt', 'counted'])
  assert.equal([recordLimit(allowance, true), recordLimit(allowance, true)], [true, false])
  assert.equal([send(A), send(A), send(B)], ['exempt', 'refused', 'exempt'])
  assert.not(recordLimit(allowance, false))
  assert.is(send(A), 'counted')
})

test('many receivers share one allowance', () => {
  const allowance = createRelayAllowance()
  const verdicts = Array.from({ length: 100 }, (_, i) =>
    judgeRelayed(allowance, `${i}` as PeerId, 100_000, 0)
  )
  assert.is(verdicts.filter((verdict) => verdict === 'exempt').length, 10)
})

test.run()
