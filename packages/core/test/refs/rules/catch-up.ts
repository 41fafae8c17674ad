import type { PeerId, RefEntry } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LOST_FLOOR } from '../../../src/refs/rules/ballot.ts'
import { floorOf, isCovered, type Sources } from '../../../src/refs/rules/catch-up.ts'
import { ids, record, voted } from '../../support/refs.ts'

const catchUp = suite('rules of a catch-up')

const FIVE = ids('a', 'b', 'c', 'd', 'e')
const sources = (reliable: string, unreliable = ''): Sources => ({
  self: 'a' as PeerId,
  isCopied: (peer) => (reliable + unreliable).includes(peer),
  isReliable: (peer) => reliable.includes(peer)
})

catchUp('the sources must meet every majority in another node', () => {
  const covers = (size: number, from: Sources) => isCovered([FIVE.slice(0, size)], from)
  assert.equal([covers(1, sources('')), covers(2, sources('')), covers(2, sources('b'))], [true, false, true])
  assert.equal([covers(3, sources('b')), covers(3, sources('bc'))], [false, true])
  assert.equal([covers(5, sources('bc')), covers(5, sources('bcd'))], [false, true])
})

catchUp('sources that are behind themselves count only if no other is left', () => {
  assert.not(isCovered([FIVE], sources('bc', 'd')))
  assert.ok(isCovered([FIVE], sources('bc', 'de')))
})

catchUp('the floor bars every sequence at which a forgotten vote may count', () => {
  const first = record([], { electorate: FIVE })
  const idle: RefEntry = { id: first.id, best: voted(first, ...FIVE), rivals: [], forks: [] }
  const busy = { ...idle, rivals: [voted(record([first], { electorate: FIVE }), 'b')] }
  assert.equal([floorOf(idle, sources('bcde'), true), floorOf(busy, sources('bcde'), true)], [0, 3])
  assert.equal([floorOf(idle, sources('bcd'), false), floorOf(busy, sources('bcd'), false)], [3, 4])
  assert.is(floorOf(idle, sources('bc'), false), LOST_FLOOR)
})

catchUp("a rival's next voters must be copied too", () => {
  const first = record([])
  const moving = voted(record([first], { electorate: ids('a', 'd', 'e') }), 'b')
  const entry = { id: first.id, best: voted(first, 'a', 'b', 'c'), rivals: [moving], forks: [] }
  assert.is(floorOf(entry, sources('bcd'), false), LOST_FLOOR)
})

catchUp.run()
