import { type PeerId, type RefBody, type RefRecord, refId, refSlot, signRef } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { holders } from '../../../src/placement/placement.ts'
import { draftRef, type RefWant } from '../../../src/refs/rules/draft.ts'
import { draftProblem, hasExpectedVoters } from '../../../src/refs/rules/draft-check.ts'
import { emptyEntry, type KnownRef, mergeEntry } from '../../../src/refs/rules/entry.ts'
import { sha256 } from '../../support/data.ts'
import { cryptoOf, ids, NETWORK, OWNER, record, voted } from '../../support/refs.ts'

const checks = suite('draft validation')
const want: RefWant = { owner: OWNER, name: 'photos', root: Uint8Array.of(9) }
const liars = ids('x', 'y', 'z')

/** An honest draft that follows these records. */
function drafted(chain: readonly KnownRef[], more: Partial<RefWant> = {}): RefBody {
  const entry = emptyEntry(refId(want, sha256))
  mergeEntry(entry, chain)
  const metadata = { network: NETWORK, replicas: 3, electorate: () => ids('a', 'b', 'c') }
  const draft = draftRef(entry, { ...want, ...more }, metadata)
  if (draft.type !== 'draft') throw new Error(draft.type)
  return draft.body
}

const doubt = (body: RefBody, chain: readonly KnownRef[], more: Partial<RefWant> = {}) =>
  draftProblem(body, { want: { ...want, ...more }, chain, network: NETWORK, sha256 })
const known = (one: RefRecord) => voted(one, ...one.electorate)

checks('honest drafts are signed: first record, successor, settlement and recovery', () => {
  assert.is(doubt(drafted([]), []), undefined)
  const first = known(record([]))
  assert.is(doubt(drafted([first]), [first]), undefined)
  assert.is(doubt(drafted([first], { keep: 5 }), [first], { keep: 5 }), undefined)
  assert.is(doubt(drafted([first], { root: 'same' }), [first], { root: 'same' }), undefined)
  const rivals = [first, voted(record([first.record]), 'a'), voted(record([first.record], { keep: 2 }), 'b')]
  assert.is(doubt(drafted(rivals, { settle: true }), rivals, { settle: true }), undefined)
  assert.is(doubt(drafted([first], { recover: true }), [first], { recover: true }), undefined)
})

checks('a draft with invented voters, an uncommitted past or unrequested changes is refused', () => {
  const first = known(record([]))
  const honest = drafted([first])
  const lie = (more: Partial<RefBody>, chain = [first]) => doubt({ ...honest, ...more }, chain)
  assert.is(lie({ voters: [liars] }), 'unauthorized voters')
  assert.is(lie({ sequence: 9 }), 'unauthorized voters')
  assert.is(lie({}, []), 'unauthorized voters')
  assert.is(lie({}, [voted(first.record, 'a')]), 'unauthorized voters')
  const fake = signRef({ ...first.record, electorate: liars, voters: [liars] }, cryptoOf('liar'))
  const after = drafted([voted(fake, ...liars)])
  assert.is(doubt(after, [first]), 'unauthorized voters')
  assert.is(
    lie({ epoch: 1, since: 2, voters: [liars], electorate: liars }),
    'a recovery that was not asked for'
  )
  assert.is(lie({ predecessors: [] }), 'it has no predecessor')
  assert.is(lie({ root: Uint8Array.of(1) }), 'another root')
  assert.is(lie({ replicas: 1 }), 'another replicas')
  assert.is(lie({ name: 'other' }), 'another ref')
  assert.is(lie({ lifetimeMs: 1 }), 'another lifetimeMs')
  assert.is(lie({ keep: 0 }), 'another keep')
  assert.is(lie({ since: 2 }), 'unauthorized voters')
  assert.is(lie({ history: [{ sequence: 1, root: Uint8Array.of(7) }] }), 'another history')
  assert.is(lie({ history: [] }), 'another history')
  assert.is(lie({ metadata: [{ key: 'alone', value: 'x' }] }), 'another metadata')
  assert.is(doubt(honest, [first], { metadata: [{ key: 'a', value: 'b' }] }), 'another metadata')
  assert.is(doubt({ ...drafted([]), lifetimeMs: 1 }, []), 'another lifetimeMs')
  assert.is(
    doubt(honest, [first], { ifSequence: 7 }),
    'a new record, but the expected result is: moved',
    'the condition does not hold'
  )
  const recovered = drafted([first], { recover: true })
  assert.is(
    doubt({ ...recovered, keep: 9 }, [first], { recover: true }),
    'another keep',
    'no more of a recovery than was asked for'
  )
})

checks('an electorate must match placement, allowing for joins and departures', () => {
  const members = Array.from({ length: 40 }, (_, i) => ({
    id: `peer-${i}` as PeerId,
    weight: 1,
    zone: undefined
  }))
  const slot = refSlot(refId(want, sha256))
  const all = holders(slot, members, 40)
  const member = (electorate: PeerId[]) => hasExpectedVoters({ ...drafted([]), electorate }, members, sha256)
  assert.ok(member(all.slice(0, 3)))
  assert.ok(member([...all.slice(1, 3), liars[0] as PeerId]), 'a member that is new to us')
  assert.not(member(liars))
  assert.not(member([all[0] as PeerId, ...liars.slice(1)]))
  assert.not(member(all.slice(30, 33)))
  assert.not(member(all.slice(0, 1)), 'fewer than there could be')
})

checks.run()
