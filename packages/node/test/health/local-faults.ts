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

faults('a local fault that endangers blocks withdraws the report that they are healthy', () => {
  const blocked = { verdict: 'at-risk', reason: '', wanted: 1, areBlocksHealthy: true } as Safety
  const sound = { members: 3, disks: [], exclusion: undefined, lockout: undefined }
  const reportWith = (local: Partial<LocalState>) =>
    withLocalFaults(blocked, { ...sound, ...local }).areBlocksHealthy
  assert.is(reportWith({}), true)
  assert.is(reportWith({ disks: [{ path: '/mnt/a', state: 'missing' }] }), undefined)
  assert.is(reportWith({ exclusion: new CairnError('WRONG_SECRET', 'it was expelled') }), undefined)
})

faults('an excluded node is at risk, and a lockout of others leaves the verdict to the survey', () => {
  assert.is(verdictOf(3, { exclusion: new CairnError('WRONG_SECRET', 'it was expelled') }), 'at-risk')
  assert.is(verdictOf(3, { lockout: 'locked out: d' }), 'healthy')
})

faults.run()
