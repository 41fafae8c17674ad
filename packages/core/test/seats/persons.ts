import type { PeerId } from '@cairn/core'
import { linkSiblings, nodesOfPerson, type Persons, payersAmong } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const [LOST, NEW, THIRD, OTHER] = ['lost', 'new', 'third', 'other'] as [PeerId, PeerId, PeerId, PeerId]
const payers = (persons: Persons, ...owners: PeerId[]) => [...payersAmong(persons, new Set(owners))]

test('a replacement pays only for what it adds, and other persons pay as before', () => {
  const persons: Persons = new Map()
  assert.ok(linkSiblings(persons, NEW, [LOST]))
  assert.equal(payers(persons, NEW, LOST, OTHER), [LOST, OTHER])
  assert.equal(payers(persons, NEW, OTHER), [NEW, OTHER])
})

test('siblings that name each other keep their order, so one of them always pays', () => {
  const persons: Persons = new Map()
  linkSiblings(persons, NEW, [LOST])
  assert.not(linkSiblings(persons, LOST, [NEW]))
  assert.ok(linkSiblings(persons, THIRD, [NEW, LOST]))
  assert.not(linkSiblings(persons, NEW, [LOST]), 'it has not heard of the third yet')
  assert.equal(nodesOfPerson(persons, LOST), [LOST, NEW, THIRD])
  assert.equal(payers(persons, THIRD, NEW), [NEW])
})

test('a node is linked only to those whose keys it has proven', () => {
  const persons: Persons = new Map()
  assert.not(linkSiblings(persons, OTHER, []))
  linkSiblings(persons, NEW, [LOST])
  linkSiblings(persons, OTHER, [LOST])
  assert.equal(nodesOfPerson(persons, OTHER), [LOST, OTHER])
})

test.run()
