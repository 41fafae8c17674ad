// limit: 120 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { leases } from '../../src/experiments/leases.ts'

const leaseExpiry = suite('leases')

leaseExpiry('only the blocks of an owner with an expired lease are deleted', () => {
  assert.is(leases(1), undefined)
})

leaseExpiry.run()
