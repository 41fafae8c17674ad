import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Safety } from '../../src/api/node.ts'
import { type LocalState, withLocalFaults } from '../../src/health/local-faults.ts'

const faults = suite('local faults')

function verdictOf(wanted: number, attributes: Partial<LocalState>): string {
  const healthy = { verdict: 'healthy', reason: '', wanted } as Safety
  return withLocalFaults(healthy, {
    members: 3,
    disks: [],
    exclusion: undefined,
    lockout: undefined,
    ...attributes
  }).verdict
}

faults('an offline disk puts data at risk if its blocks have no other copy', () => {
  const disks = [{ path: '/mnt/a', state: 'missing' } as const]
  assert.is(verdictOf(1, { disks }), 'at-risk')
  assert.is(verdictOf(3, { disks, members: 1 }), 'at-risk')
  assert.is(verdictOf(3, { disks }), 'healthy')
  assert.is(verdictOf(1, { disks: [{ path: '/mnt/a', state: 'drained' }] }), 'healthy')
})

faults('an excluded node is at risk, and a lockout of others leaves the verdict to the survey', () => {
  assert.is(verdictOf(3, { exclusion: new CairnError('WRONG_SECRET', 'it was expelled') }), 'at-risk')
  assert.is(verdictOf(3, { lockout: 'locked out: d' }), 'healthy')
})

faults.run()
