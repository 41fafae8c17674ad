import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { actingHolders } from '../../src/placement/holders.ts'
import { copyShortage, minimumCopies, payloadHolders } from '../../src/transfer/min-copies.ts'
import { become, holdersOf } from '../support/data.ts'

const minimum = suite('minimum copies')

minimum('the minimum is a majority, unless the setting, the factor or the network is smaller', () => {
  assert.equal(
    [1, 2, 3, 4, 5].map((replicas) => minimumCopies('majority', replicas, 9)),
    [1, 2, 2, 3, 3]
  )
  assert.equal(
    [0, 1, 2, 3].map((storing) => minimumCopies('majority', 5, storing)),
    [1, 1, 2, 3]
  )
  assert.equal([minimumCopies(1, 3, 9), minimumCopies(3, 2, 9)], [1, 2])
})

minimum('a shortage is one of space only if the return of all members would not end it', () => {
  const holders = holdersOf(4)
  become(holders, 3, { capacity: 0, full: true })
  become(holders, 2, { state: 'dead' })
  assert.is(copyShortage(holders, 2, 3), undefined)
  become(holders, 1, { full: true })
  assert.equal(copyShortage(holders, 2, 3), { cause: 'offline', writable: 1, full: 1 })
  become(holders, 2, { full: true })
  assert.equal(copyShortage(holders, 2, 3), { cause: 'space', writable: 1, full: 2 })
  assert.is(copyShortage(holders, 1, 3), undefined)
})

minimum('an inlined payload has its minimum of holders while dead ones keep their places', () => {
  const holders = holdersOf(7)
  for (const id of actingHolders(holders, 7, 5).slice(0, 3))
    become(holders, Number(id.slice(5)), { state: 'dead' })
  assert.is(actingHolders(holders, 7, 5).length, 2)
  assert.is(payloadHolders(holders, 7, { replicas: 5, minimum: 3 }).length, 3)
})

minimum.run()
