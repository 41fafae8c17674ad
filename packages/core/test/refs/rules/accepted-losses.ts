import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BlockKey } from '../../../src/base/block.ts'
import { areLossesAccepted, NO_LOST_BLOCKS, withLostBlock } from '../../../src/refs/rules/accepted-losses.ts'
import { encodeField } from '../../../src/refs/rules/metadata.ts'

const test = suite('accepted losses')

/** Blocks whose keys end with these digits. */
const lost = (...ends: string[]) =>
  ends.map((end) => `1220${end.padStart(64, '0')}` as BlockKey).reduce(withLostBlock, NO_LOST_BLOCKS)
const recordWith = (fields: Record<string, string>) => ({
  metadata: Object.entries(fields).map(([key, value]) => ({ key, value }))
})

test('an acceptance covers its blocks and fewer, but no other block and no greater number', () => {
  const losses = encodeField('acceptedLosses', lost('00', 'ff'))
  const record = recordWith({ damaged: 'accepted', 'damaged.accepted': losses })
  assert.ok(areLossesAccepted(record, lost('00', 'ff')))
  assert.ok(areLossesAccepted(record, lost('ff')))
  assert.not.ok(areLossesAccepted(record, lost('01')))
  assert.not.ok(areLossesAccepted(record, lost('00', 'ff', '1ff')))
})

test('an acceptance without a list covers every loss, and mere damage none', () => {
  assert.ok(areLossesAccepted(recordWith({ damaged: 'accepted' }), lost('01')))
  assert.not.ok(areLossesAccepted(recordWith({ damaged: '1' }), lost('01')))
})

test.run()
