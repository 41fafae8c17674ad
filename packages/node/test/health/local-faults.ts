import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Safety } from '../../src/api/node.ts'
import { type LocalFacts, withLocalFaults } from '../../src/health/local-faults.ts'

const faults = suite('local faults')

function verdictOf(wanted: number, facts: Partial<LocalFacts>): string {
  const healthy = { verdict: 'healthy', reason: '', wanted } as Safety
  return withLocalFaults(healthy, { members: 3, alive: 3, disks: [], expulsion: undefined, ...facts }).verdict
}

faults('an offline disk puts data at risk if its blocks have no other copy', () => {
  const disks = [{ path: '/mnt/a', state: 'missing' } as const]
  assert.is(verdictOf(1, { disks }), 'at-risk')
  assert.is(verdictOf(3, { disks, members: 1, alive: 1 }), 'at-risk')
  assert.is(verdictOf(3, { disks }), 'healthy')
  assert.is(verdictOf(1, { disks: [{ path: '/mnt/a', state: 'drained' }] }), 'healthy')
})

faults('a reported expulsion counts only while no node admits this one', () => {
  const expulsion = new CairnError('WRONG_SECRET', 'it was expelled')
  assert.is(verdictOf(3, { expulsion, alive: 1 }), 'at-risk')
  assert.is(verdictOf(3, { expulsion, alive: 2 }), 'healthy')
})

faults.run()
