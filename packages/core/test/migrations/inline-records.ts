import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isInline } from '../../src/migrations/inline-records.ts'
import { record } from '../support/refs.ts'

test('only the record that set the mark is inline, and not a later one that has copied it', () => {
  const metadata = [{ key: 'inline', value: '2' }]
  const first = record([], {})
  const flagged = record([first], { metadata })
  assert.equal([first, flagged, record([flagged], { metadata })].map(isInline), [false, true, false])
})

test.run()
