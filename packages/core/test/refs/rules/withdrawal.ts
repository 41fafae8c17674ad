import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { RefWant } from '../../../src/refs/rules/draft.ts'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { unwantedChanges, withoutUncommitted } from '../../../src/refs/rules/withdrawal.ts'
import { ids, OWNER, record, voted } from '../../support/refs.ts'

const first = record([])
const committed = voted(first, 'a', 'b')
const update = record([first], { root: Uint8Array.of(9) })
const removal = record([first], { root: undefined })
const withdrawal = record([first], { root: first.root })
const settlement = record([update, withdrawal], { root: update.root })
const ALL = ids('a', 'b', 'c')

/** The rivals on which the draft of this update is based. */
function basisOf(rivals: KnownRef[], want: Partial<RefWant>, responders = ALL): string[] {
  const entry = emptyEntry(first.id)
  mergeEntry(entry, [committed, ...rivals])
  const unwanted = unwantedChanges(entry, { owner: OWNER, name: 'photos', root: 'same', ...want })
  return withoutUncommitted(entry, unwanted, new Set(responders)).rivals.map(({ record }) => record.hash)
}

test('an update that keeps the root competes with a change that has too few votes', () => {
  assert.equal(basisOf([voted(update, 'a')], {}), [])
  assert.equal(basisOf([voted(removal, 'a')], {}), [])
  assert.equal(basisOf([voted(update, 'a'), voted(withdrawal, 'b')], {}), [withdrawal.hash])
})

test('it finishes a change that a silent voter may have committed', () => {
  assert.equal(basisOf([voted(update, 'a')], {}, ids('a', 'b')), [update.hash])
})

test('a removal competes with an update, and finishes a removal', () => {
  assert.equal(basisOf([voted(update, 'a')], { root: undefined }), [])
  assert.equal(basisOf([voted(removal, 'a')], { root: undefined }), [removal.hash])
})

test('a new root, a recovery and a settlement build on the open change', () => {
  for (const want of [{ root: Uint8Array.of(5) }, { recover: true }, { settle: true }])
    assert.equal(basisOf([voted(update, 'a')], want), [update.hash])
})

test('an open settlement is withdrawn too, and one that may be committed keeps its predecessors', () => {
  const rivals = [voted(update), voted(withdrawal), voted(settlement, 'a')]
  assert.equal(basisOf(rivals, {}), [withdrawal.hash])
  assert.equal(basisOf(rivals, { settle: true }).toSorted(), [update.hash, withdrawal.hash].toSorted())
  assert.is(basisOf(rivals, {}, ids('a', 'b')).length, 3)
})

test('the proposal of a pin is never withdrawn', () => {
  const pin = record([first], { root: undefined, metadata: [{ key: 'pin', value: '1' }] })
  assert.equal(basisOf([voted(pin, 'a')], {}), [pin.hash])
})

test.run()
