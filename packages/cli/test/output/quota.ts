import { SEAT_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventualQuota, offerLines } from '../../src/output/quota.ts'

const offer = suite('offer')

offer('the quota is a share of the offered space divided by the replication factor', () => {
  const rules = { ...SEAT_RULES, quotaPercent: 70, newcomerBytes: 256e6 }
  assert.is(eventualQuota({ rules, replicas: 3, capacity: 90e9 }), 21e9)
  assert.equal(offerLines({ rules, replicas: 3, capacity: 90e9 }), [
    '  you offer  up to 90.0 GB of this disk to others (--capacity)',
    '  your quota 256 MB now, 21.0 GB after at least 14 d, in 3 copies'
  ])
  const small = offerLines({ rules, replicas: 1, capacity: 1e8 })
  assert.is(small[1], '  your quota 256 MB, in 1 copy')
})

offer.run()
