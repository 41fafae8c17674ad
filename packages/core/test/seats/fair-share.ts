import type { PeerId } from '@cairn/core'
import { fairShares, linkSiblings, overFairShare, type Persons, shareOf } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const GB = 1e9
const id = (name: string) => name as PeerId

function sharesOf(offers: Record<string, number>, persons: Persons = new Map()) {
  return fairShares(new Map(Object.entries(offers).map(([name, gb]) => [id(name), gb * GB])), persons, 3)
}

function quotas(offers: Record<string, number>, persons?: Persons): number[] {
  const shares = sharesOf(offers, persons)
  return Object.keys(offers).map((name) => shareOf(shares, id(name)).quotaBytes / GB)
}

test('all copies may take what their owner offers, however much the server has', () => {
  assert.equal(quotas({ ann: 90, bob: 90, cat: 90, server: 30 }), [30, 30, 30, 10])
  assert.equal(quotas({ ann: 90, bob: 90, cat: 0, server: 900 }), [30, 30, 0, 30])
  assert.equal(quotas({ ann: 90 }), [30])
  assert.equal(quotas({ relay: 0 }), [0])
})

test('a large offer buys only what the other disks can hold beside their own quotas', () => {
  assert.equal(quotas({ ann: 3_000, bob: 60, cat: 60, server: 60 }), [30, 20, 20, 20])
})

test('the machines of one person have one quota and one account', () => {
  const persons: Persons = new Map()
  linkSiblings(persons, id('laptop'), [id('nas')])
  const offers = { laptop: 0, nas: 90, bob: 90, cat: 90 }
  assert.equal(quotas(offers, persons), [30, 30, 30, 30])
  const share = shareOf(sharesOf(offers, persons), id('laptop'))
  const holder = { share: 1, charged: new Map([[id('nas'), 20 * GB]]) }
  assert.is(overFairShare(holder, share, 10 * GB), undefined)
  assert.match(overFairShare(holder, share, 12 * GB)!, 'quota of 30000 MB')
})

test.run()
