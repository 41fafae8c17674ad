/** Who remains after a revocation, when it needs consent, and which refusals a node believes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  admissionOf,
  credibleRefusal,
  EMPTY_LEDGER,
  type Exclusion,
  isLockedOut,
  mergeRosters,
  type PeerId,
  revoke
} from '../../src/index.ts'
import { createNodeRoster, removeFromRoster } from '../../src/refs/roster.ts'
import { cryptoOf, ids } from '../support/refs.ts'

const lockout = suite('lockout')

const [self, x] = ids('a', 'x') as [PeerId, PeerId]
const crypto = cryptoOf(self)
const founding = admissionOf(EMPTY_LEDGER, crypto.sha256)
const context = { self, network: 'ab', crypto, nowMs: 1, newSecret: () => '00'.repeat(32) }
const withoutX = revoke(founding, { target: x, members: ids(...'abc') }, context)

function rosterOf(names: string) {
  const roster = createNodeRoster()
  for (const id of ids(...names)) roster.nodes.set(id, { id, weight: 1, zone: undefined })
  return roster
}

/** Node a expels x, and has forgotten z. */
function poll(planned: string, answers: Record<string, string>): [string, boolean] {
  const roster = rosterOf(planned)
  removeFromRoster(roster, 'z' as PeerId)
  const rosters = new Map(Object.entries(answers).map(([id, known]) => [id as PeerId, ids(...known)]))
  const merged = mergeRosters(ids(...planned), rosters, { self, target: x, roster, admission: founding })
  return [merged.members.join(''), merged.hasMajority]
}

lockout('a majority is more than half of the nodes that stay', () => {
  assert.equal(poll('a', {}), ['a', true])
  assert.equal(poll('abc', {}), ['abc', false])
  assert.equal(poll('abc', { b: '' }), ['abc', true])
  assert.equal(poll('abcd', { b: '', x: 'abcd' }), ['abcd', false])
})

lockout('nodes that only another member knows stay, and count towards the majority', () => {
  assert.equal(poll('abc', { b: 'abcd', c: 'abc' }), ['abcd', true])
  assert.equal(poll('abc', { b: 'abcde' }), ['abcde', false])
})

lockout('no answer brings in the target, its accomplices or a forgotten node', () => {
  assert.equal(poll('ab', { b: 'abxz', x: 'xy' }), ['ab', true])
})

lockout('a node that a revocation did not list is locked out, unless it was expelled', () => {
  assert.equal(
    ids(...'bdx').map((id) => isLockedOut(withoutX, id)),
    [false, true, false]
  )
  assert.not.ok(isLockedOut(founding, x))
})

lockout('a refusal counts only from a member, and an expulsion only without a majority', () => {
  const believed = (by: string, reason: Exclusion, online: string, admission = founding) =>
    credibleRefusal(new Map([[by as PeerId, reason]]), {
      admission,
      roster: rosterOf('abcdx'),
      isOnline: (id) => online.includes(id)
    })?.reason
  assert.is(believed('b', 'expelled', 'ax'), 'expelled')
  assert.is(believed('b', 'expelled', 'acd'), undefined)
  assert.is(believed('b', 'revoked', 'acd'), 'revoked')
  assert.is(believed('s', 'revoked', 'a'), undefined)
  assert.is(believed('x', 'expelled', 'a', withoutX), undefined)
})

lockout.run()
